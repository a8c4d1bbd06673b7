/*
 * Tries both behaviors of GUESS_PKCS11_LOGIN_AFTER_OUTAGE. By default, localhsm's PKCS #11 library
 * loses its login in an outage, but AWS's library probably logs in again by itself. An application
 * must not fail the drill on that guess alone, so the drill repeats the trial with the alternative.
 */
#include "lab/drill/private.h"

#include "base/guess.h"

#define LOGIN_GUESS GUESS_PKCS11_LOGIN_AFTER_OUTAGE

static struct drill_trial *find_repetition(struct drill *drill, const struct drill_trial *trial)
{
	return drill_find_trial(
	    drill, pool_format(&drill->pool, "%s+%s", trial->name, guess_name(LOGIN_GUESS)));
}

/* A script's other trials get this repetition from drill_choose_repetitions(). */
static bool depends_on_login(const struct drill_trial *trial)
{
	return trial->lapse.lacks_login || (trial->scenario.kind != SCENARIO_NONE &&
					       trial->guess < 0 && trial->guesses.has[LOGIN_GUESS]);
}

void logins_add_trials(struct drill *drill)
{
	const size_t count = drill->n_trials;

	for (size_t i = 0; i < count; i++) {
		/* Copy the element, because adding trials can reallocate the array. */
		const struct drill_trial trial = drill->trials[i];

		if (depends_on_login(&trial) && !find_repetition(drill, &trial))
			drill_add_repetition(drill, &trial, LOGIN_GUESS, VARIANT_NONE);
	}
}

void logins_compare(struct drill *drill)
{
	for (size_t i = 0; i < drill->n_trials; i++) {
		struct drill_lapse *lapse = &drill->trials[i].lapse;
		struct drill_trial *other;

		if (!lapse->lacks_login)
			continue;
		other = find_repetition(drill, &drill->trials[i]);
		lapse->lacks_login = other && other->was_injected &&
				     other->lapse.reason != REASON_NO_RECOVERY &&
				     !drill_has_timeout(other);
		/* Staying down is so severe that the alternative isn't to blame for a failure. */
		if (other)
			other->original_severity = DRILL_SILENT;
	}
}
