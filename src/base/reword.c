/*
 * Replaces error messages whose AWS wording is unconfirmed, to test whether scripts depend on them.
 */
#include "base/reword.h"

#include "base/error.h"
#include "base/guess.h"

#include <stdio.h>

/* Replaces the entire message, because a script might search for any part of it. */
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
 * GUESS_REFUSAL_TEXTS also rewords API exceptions. It isn't recorded here, because 'localhsm drill'
 * would then test the same change twice.
 */
void reword_exception(struct error *err)
{
	if (!guess_holds(GUESS_API_MESSAGE) || guess_is_other(GUESS_REFUSAL_TEXTS))
		reword(err);
}
