/*
 * Parses the warnings that the journal stores with each command. A warning describes either a
 * guess, or a request that localhsm accepted but AWS might reject.
 *
 * Warnings are stored by name. Older versions stored the full text, which is displayed unchanged.
 */
#include "lab/rehearsal/private.h"

#include "base/array.h"
#include "base/guess.h"
#include "base/leniency.h"

#include <stdio.h>
#include <string.h>

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* The report also lists each leniency as a guess, with this text. */
static const char *const assumption_texts[LENIENCY_COUNT] = {
#define DOUBTFUL(name, what, aws) what " " aws,
#include "base/leniencies.def"
};

/*
 * Older versions recorded these warnings about differences from AWS. The warnings no longer apply,
 * so the report skips them. Don't reword them, because they must match the stored strings.
 */
static const char *const withdrawn[] = {
    GUESS_LENIENCY_MARK "PKCS11_DERIVED_SENSITIVE",
    GUESS_LENIENCY_MARK "CKA_SENSITIVE in the template of C_DeriveKey",
    GUESS_LENIENCY_MARK "KMS_USED_IMPORT_TOKEN",
};

static bool is_withdrawn(const char *line, size_t len)
{
	for (size_t i = 0; i < ARRAY_LENGTH(withdrawn); i++) {
		if (strlen(withdrawn[i]) == len && memcmp(withdrawn[i], line, len) == 0)
			return true;
	}
	return false;
}

/*
 * Looks up a warning by its ID. If 'of_leniencies' is true, searches the warnings about requests
 * that localhsm accepts but AWS may reject. Otherwise, searches the warnings about guesses. If no
 * warning is found, the result's 'text' field is NULL.
 */

static struct journal_line warning_from_id(int id, bool of_leniencies)
{
	const struct leniency *leniency = NULL;
	const char *text = NULL;

	if (of_leniencies && id >= GUESS_COUNT) {
		leniency = leniency_of((enum leniency_id)(id - GUESS_COUNT));
		text = leniency->what;
	} else if (!of_leniencies && id >= GUESS_COUNT) {
		text = assumption_texts[id - GUESS_COUNT];
	} else if (!of_leniencies && !guess_is_standing((enum guess_id)id)) {
		text = guess_text((enum guess_id)id);
	}
	return (struct journal_line){
	    text, text ? strlen(text) : 0, leniency, id == GUESS_API_MESSAGE};
}

/*
 * Parses a warning that isn't a known name. A journal can contain a warning's full text, or the
 * name of a guess or leniency that this version doesn't have.
 */
static void read_stored_text(
    const char *text, size_t len, bool of_leniencies, struct journal_line *line)
{
	const size_t mark = strlen(GUESS_LENIENCY_MARK);
	const bool is_leniency = strncmp(text, GUESS_LENIENCY_MARK, mark) == 0;

	*line = (struct journal_line){.text = NULL};
	if (is_leniency != of_leniencies)
		return;
	line->text = is_leniency ? text + mark : text;
	line->len = is_leniency ? len - mark : len;
	if (line->len == 0 || strspn(line->text, NAME_CHARACTERS) != line->len)
		return;
	(void)snprintf(line->sentence, sizeof(line->sentence),
	    is_leniency
		? "Another version of localhsm accepted a request that AWS rejects or might "
		  "reject, and recorded it as %.*s."
		: "Another version of localhsm relied on a guess about AWS, and recorded "
		  "it as %.*s.",
	    (int)line->len, line->text);
	line->text = line->sentence;
	line->len = strlen(line->sentence);
}

bool rehearsal_next_line(const char **at, bool of_leniencies, struct journal_line *line)
{
	for (line->text = NULL; !line->text && **at != '\0';) {
		const size_t len = strcspn(*at, "\n");
		const int id = guess_find_line(*at, len);

		if (id >= 0)
			*line = warning_from_id(id, of_leniencies);
		else if (!is_withdrawn(*at, len))
			read_stored_text(*at, len, of_leniencies, line);
		*at += len + ((*at)[len] == '\n');
	}
	return line->text != NULL;
}
