/*
 * Replaces error messages whose exact wording on AWS is unknown, so that users can test whether
 * their scripts depend on the wording.
 */
#include "base/reword.h"

#include "base/error.h"
#include "base/guess.h"

#include <stdio.h>

/*
 * Replaces an error message with a generic one, to test whether a script depends on its wording.
 * None of the original text is kept, because the script might match any part of it.
 */
static void reword(struct error *err)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "Declined (E%d)", (int)err->code);
	error_replace_text(err, text);
}

void reword_refusal(struct error *err)
{
	if (error_is_guess(err->code) && !guess_holds(GUESS_REFUSAL_TEXTS))
		reword(err);
}

void reword_answer(struct error *err)
{
	if (err->code == ERR_KEY_NOT_SINGLE && err->number == 0 &&
	    guess_is_other(GUESS_NO_KEY_MATCHES))
		reword(err);
	reword_refusal(err);
}

/*
 * Replaces an API error message if the user is testing whether a script depends on AWS's wording.
 * The user turns on this test by setting LOCALHSM_GUESS to API_MESSAGE or REFUSAL_TEXTS.
 *
 * Only API_MESSAGE is recorded in the journal. 'localhsm drill' runs a trial for each recorded
 * name, so recording both would run the same trial twice.
 */
void reword_exception(struct error *err)
{
	if (!guess_holds(GUESS_API_MESSAGE) || guess_is_other(GUESS_REFUSAL_TEXTS))
		reword(err);
}
