/*
 * Generates the localhsm-fidelity(7) man page in mdoc format from leniencies.def and guesses.def.
 */
#include "base/bytes.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "cli/man/man.h"
#include "cli/man/text.h"

#include <stdbool.h>
#include <stdio.h>

static const bool is_doubtful[LENIENCY_COUNT] = {
#define KNOWN(name, what, aws) false,
#define DOUBTFUL(name, what, aws) true,
#include "base/leniencies.def"
};

/* The entries of guesses.def, in order. Each row is either an area's title or a guess. */
static const struct {
	const char *title;
	enum guess_id guess;
} rows[] = {
#define AREA(name, page, title) {title, GUESS_COUNT},
#define RECORDED(name, area, ...) {NULL, GUESS_##name},
#define STANDING RECORDED
#include "base/guesses.def"
};

static void print_leniencies(bool doubtful, const char *title, struct bytes *out)
{
	bytes_append_format(out, ".Ss %s\n.Bl -bullet\n", title);
	for (size_t i = 0; i < LENIENCY_COUNT; i++) {
		const struct leniency *leniency = leniency_of((enum leniency_id)i);
		struct bytes text = BYTES_INIT;

		if (is_doubtful[i] != doubtful)
			continue;
		bytes_append_format(&text, "%s %s", leniency->what, leniency->aws);
		bytes_append_text(out, ".It\n");
		man_sentences(bytes_text(&text), out);
		bytes_done(&text);
	}
	bytes_append_text(out, ".El\n");
}

static void print_guess(enum guess_id id, struct bytes *out)
{
	bytes_append_text(out, ".It\n");
	man_sentences(guess_text(id), out);
	if (guess_is_standing(id))
		bytes_append_text(out, "Reports don't list this guess.\n");
	if (guess_alternative(id)) {
		bytes_append_text(out, ".Pp\n");
		man_sentences(guess_alternative(id), out);
		bytes_append_format(
		    out, "To simulate this, use\n.Fl -guess Cm %s .\n", guess_name(id));
	}
}

static void print_guesses(struct bytes *out)
{
	for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
		if (rows[i].title)
			bytes_append_format(
			    out, "%s.Ss %s\n.Bl -bullet\n", i > 0 ? ".El\n" : "", rows[i].title);
		else
			print_guess(rows[i].guess, out);
	}
	bytes_append_text(out, ".El\n");
}

int main(void)
{
	struct bytes page = BYTES_INIT;
	int rc;

	bytes_append_text(&page,
	    ".Dd " MAN_DATE "\n.Dt LOCALHSM-FIDELITY 7\n.Os\n.Sh NAME\n.Nm localhsm-fidelity\n"
	    ".Nd what strict mode rejects, and what localhsm guesses about AWS\n.Sh DESCRIPTION\n");
	man_sentences("This page lists the requests that localhsm accepts but AWS rejects, and the "
		      "unconfirmed assumptions (guesses) that localhsm makes about AWS. For error "
		      "messages whose wording is guessed, see localhsm-errors(7).",
	    &page);
	bytes_append_text(&page, ".Sh LENIENCIES\n");
	man_sentences(
	    "A leniency is something that localhsm accepts by default, although AWS rejects "
	    "it or might reject it. The client log and 'localhsm report' name each "
	    "leniency that you relied on. To reject them all, run 'localhsm set strict "
	    "on'. A leniency is confirmed if AWS's documentation or a measurement shows "
	    "that it fails on AWS. Reports also list unconfirmed leniencies as guesses.",
	    &page);
	print_leniencies(false, "Confirmed", &page);
	print_leniencies(true, "Not confirmed", &page);
	bytes_append_text(&page, ".Sh GUESSES\n");
	man_sentences("'localhsm report' lists the guesses that your commands, API calls, and "
		      "applications relied on. It omits guesses that apply all the time, and "
		      "guesses about details that the command history (the journal) doesn't "
		      "record. Many guesses have a plausible alternative. To test a script against "
		      "one alternative, use 'localhsm run --guess'. To test it against every "
		      "alternative that affects it, use 'localhsm drill'.",
	    &page);
	print_guesses(&page);
	bytes_append_text(&page, ".Sh SEE ALSO\n");
	man_reference("localhsm-run", &page);
	bytes_append_text(&page, " ,\n");
	man_reference("localhsm-set-strict-on", &page);
	bytes_append_text(&page, "\n");
	rc = bytes_failed(&page) || fwrite(page.data, 1, page.len, stdout) != page.len;
	bytes_done(&page);
	return rc || fflush(stdout) != 0;
}
