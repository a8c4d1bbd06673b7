/*
 * Generates the localhsm-fidelity(7) man page in mdoc format from leniencies.def and guesses.def.
 */
#include "base/bytes.h"
#include "base/guess.h"
#include "cli/man/man.h"
#include "cli/man/text.h"

#include <stdio.h>

/* The entries of leniencies.def, in order. Each row is either a program's title or a leniency. */
static const struct {
	const char *title, *text;
} leniencies[] = {
#define PROGRAM_GROUP(title) {title, NULL},
#define DOUBTFUL(name, what, aws) {NULL, what " " aws},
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

static void print_leniencies(struct bytes *out)
{
	for (size_t i = 0; i < ARRAY_LENGTH(leniencies); i++) {
		if (leniencies[i].title) {
			bytes_append_format(out, "%s.Ss %s\n.Bl -bullet\n", i > 0 ? ".El\n" : "",
			    leniencies[i].title);
		} else {
			bytes_append_text(out, ".It\n");
			man_sentences(leniencies[i].text, out);
		}
	}
	bytes_append_text(out, ".El\n");
}

static void print_guess(enum guess_id id, struct bytes *out)
{
	bytes_append_text(out, ".It\n");
	man_sentences(guess_text(id), out);
	if (guess_is_documented(id))
		bytes_append_text(out,
		    "AWS documents this behavior, so reports omit it and the drill\n"
		    "tries no alternative.\n");
	else if (guess_is_standing(id))
		bytes_append_text(out, "[unreported]\n");
	if (guess_alternative(id)) {
		bytes_append_text(out, ".Pp\n");
		man_sentences(guess_alternative(id), out);
		bytes_append_format(
		    out, "To simulate that behavior, use\n.Fl -guess Cm %s .\n", guess_name(id));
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
	    ".Dd " MAN_DATE "\n.Dt LOCALHSM-FIDELITY 7\n" MAN_PROLOGUE_END
	    ".Sh NAME\n.Nm localhsm-fidelity\n"
	    ".Nd what strict mode rejects, and what localhsm guesses about AWS\n.Sh DESCRIPTION\n");
	man_sentences(
	    "This page lists the requests that localhsm accepts but AWS might reject, and the "
	    "guesses that localhsm makes about AWS. For error messages that might be "
	    "worded differently on AWS, see localhsm-errors(7).",
	    &page);
	bytes_append_text(&page, ".Sh LENIENCIES\n");
	man_sentences(
	    "By default, localhsm rejects what AWS is known to reject, and accepts the following "
	    "requests, which AWS might reject. These differences are called leniencies. If you "
	    "make "
	    "such a request, it is noted in the client log, in the output of 'localhsm report', "
	    "and "
	    "by 'localhsm run'. To make localhsm reject these requests, run 'localhsm set strict "
	    "on'.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences("In strict mode, an exception for which AWS sends no message also has an "
		      "empty message.",
	    &page);
	print_leniencies(&page);
	bytes_append_text(&page, ".Sh GUESSES\n");
	man_sentences(
	    "Where AWS's behavior is unknown, localhsm makes an assumption, which is called a "
	    "guess. The 'localhsm report' command lists the guesses that affected your commands, "
	    "API calls, and applications. The report omits guesses that are always in effect. It "
	    "also omits a guess if the journal has too little detail to show whether the guess "
	    "mattered. Both kinds are marked [unreported] below. For many guesses, localhsm can "
	    "also simulate another way that AWS might "
	    "behave. To test a script with one of these alternative behaviors, use 'localhsm run "
	    "--guess NAME -- COMMAND'. To test a script with every relevant alternative behavior, "
	    "use 'localhsm "
	    "drill'.",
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
