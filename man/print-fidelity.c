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
	man_sentences("This page lists the requests that localhsm accepts but AWS rejects, and the "
		      "guesses that localhsm makes about AWS. For error messages that might be "
		      "worded differently on AWS, see localhsm-errors(7).",
	    &page);
	bytes_append_text(&page, ".Sh LENIENCIES\n");
	man_sentences(
	    "By default, localhsm accepts some requests that AWS rejects or might reject. These "
	    "differences are called leniencies. If you make such a request, it is noted in the "
	    "client log and in the output of 'localhsm report'. To make localhsm reject these "
	    "requests, run 'localhsm set strict on'. The requests in the first list below are "
	    "known to fail on AWS, according to AWS's documentation or to a public report by one "
	    "of its users. The requests "
	    "in the second list might fail on AWS. For those requests, 'localhsm report' also "
	    "notes that AWS's behavior is unconfirmed.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "Strict mode also changes some responses. CreateHsm chooses a random address. As on "
	    "AWS, CreateHsm doesn't return that address (EniIp), EniIpV6, or EniId. CreateCluster "
	    "doesn't return SecurityGroup or TagList, and DeleteCluster doesn't return TagList. By "
	    "default, localhsm returns all of these fields, but a script for AWS must read them "
	    "from DescribeClusters. KMS sorts keys, aliases, tags, and grants by ID or name, and "
	    "lists the aliases of AWS managed keys even before those keys exist. Each GetKeyPolicy "
	    "call reorders the principals. Strict mode also delays an on-demand key rotation, as "
	    "localhsm-kms-api(7) describes.",
	    &page);
	print_leniencies(false, "Confirmed", &page);
	print_leniencies(true, "Not confirmed", &page);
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
