/* Tells the drill how an application's calls ended, and which of them it can't test. */
#include "localhsm/client-trial.h"

#include "client/private.h"

/* True if this thread's current call has sent a request that wasn't offered to the drill. */
static thread_local bool has_untested_request;

void trial_note(const struct ports *ports, enum trial_event event, const char *text)
{
	if (ports->trial && ports->trial->event)
		ports->trial->event(event, text);
}

void trial_note_request(const struct ports *ports)
{
	if (ports->trial)
		has_untested_request = true;
}

void trial_offer(const struct ports *ports, struct trial_change *change)
{
	has_untested_request = false;
	ports->trial->begin(change);
}

void trial_note_completed(const struct ports *ports, const char *kind)
{
	trial_note(ports, EVENT_COMPLETED, kind);
}

void trial_end_call(const struct ports *ports, const char *name, const char *failure)
{
	if (!ports->trial)
		return;
	if (failure)
		trial_note(ports, EVENT_FAILED, failure);
	else if (has_untested_request)
		trial_note(ports, EVENT_UNTESTED, name);
	has_untested_request = false;
}
