/* Implements the menu items for sessions, logins, and PIN changes. */
#include "commands/classic/ckdemo/demo.h"

void ask_session(struct demo *demo)
{
	size_t count = 0;

	for (size_t i = 0; i < DEMO_SESSIONS; i++) {
		if (demo->sessions[i].session) {
			demo->selected = i;
			count++;
		}
	}
	if (count > 1) {
		int64_t number;

		reply_print(demo->reply, "Sessions available:\n");
		for (size_t i = 0; i < DEMO_SESSIONS; i++) {
			if (demo->sessions[i].session)
				reply_print(demo->reply, " session#%zu - %s\n", i + 1,
				    demo->sessions[i].slot.label);
		}
		number = ask_number(demo, "Select a session: ", 1, (int64_t)demo->selected + 1);
		demo->selected = number > 0 ? (size_t)number - 1 : 0;
	}
	demo->session = demo->sessions[demo->selected].session;
}

void demo_close_session(struct demo *demo, size_t index)
{
	struct luna_session *session = demo->sessions[index].session;

	demo->sessions[index].session = NULL;
	demo->session = NULL;
	for (size_t i = 0; i < DEMO_SESSIONS; i++) {
		if (demo->sessions[i].session == session)
			return;
	}
	luna_session_close(session);
}

/* Returns an open session that is still connected to the slot, or NULL if there is none. */
static struct luna_session *session_of(const struct demo *demo, const struct luna_slot *slot)
{
	struct luna_session_info info;
	struct error lost = ERROR_INIT;

	for (size_t i = 0; i < DEMO_SESSIONS; i++) {
		const struct demo_session *open = &demo->sessions[i];

		if (open->slot.serial == slot->serial &&
		    luna_session_info(open->session, &info, &lost) == 0)
			return open->session;
	}
	return NULL;
}

static void ask_open(struct demo *demo, struct form *form)
{
	ask_slot(demo, form);
	form->number =
	    (uint64_t)ask_number(demo, "\nSO[0], normal user[1], or audit user[2]? ", 0, 2);
}

static int open_session(struct demo *demo, struct form *form, struct error *err)
{
	static const enum luna_role roles[] = {LUNA_SO, LUNA_CRYPTO_OFFICER, LUNA_AUDITOR};
	struct luna_session *session = session_of(demo, &form->slot);
	size_t index = 0;
	int rc = demo_check_slot(form, err);

	while (index < DEMO_SESSIONS && demo->sessions[index].session)
		index++;
	if (index == DEMO_SESSIONS)
		return luna_refuse(
		    err, LUNA_CKR_SESSION_COUNT, "too many sessions are open; close one first");
	if (rc == 0 && !session)
		rc = luna_session_open(demo->store, host_luna_client(), &form->slot, &session, err);
	if (rc == 0)
		demo->sessions[index] =
		    (struct demo_session){session, form->slot, roles[form->number]};
	return rc;
}

static int close_session(struct demo *demo, struct form *form UNUSED, struct error *err)
{
	if (!demo->session)
		return luna_refuse(err, LUNA_CKR_SESSION_HANDLE_INVALID, "the session is not open");
	demo_close_session(demo, demo->selected);
	return 0;
}

static void ask_login(struct demo *demo, struct form *form)
{
	form->number = (uint64_t)ask_number(demo,
	    "Security Officer[0]\nCrypto-Officer  [1]\nCrypto-User     [2]:\nAudit-User      [3]: ",
	    LUNA_SO, LUNA_AUDITOR);
	ask_pin(demo, "Enter PIN          : ", &form->text);
}

static int login(struct demo *demo, struct form *form, struct error *err)
{
	enum luna_role role = (enum luna_role)form->number;

	if (demo->session && demo->sessions[demo->selected].role !=
				 (role == LUNA_CRYPTO_USER ? LUNA_CRYPTO_OFFICER : role))
		return luna_refuse(err, LUNA_CKR_USER_TYPE_INVALID,
		    "this session was opened for a different user type; open a new session for "
		    "this user type");
	return luna_session_login(demo->session, role, &form->text, err);
}

static int logout(struct demo *demo, struct form *form UNUSED, struct error *err)
{
	return luna_session_logout(demo->session, err);
}

static void ask_pins(struct demo *demo, struct form *form)
{
	ask_pin(demo, "Enter old PIN      : ", &form->text);
	ask_pin(demo, "Enter new PIN      : ", &form->second_text);
}

static int change_pin(struct demo *demo, struct form *form, struct error *err)
{
	return luna_session_change_pin(demo->session, &form->text, &form->second_text, err);
}

const struct entry session_entries[] = {
    {1, "Open Session", ask_open, open_session, .is_sessionless = true},
    {2, "Close Session", NULL, close_session},
    {3, "Login", ask_login, login},
    {4, "Logout", NULL, logout},
    {5, "Change PIN", ask_pins, change_pin},
    {0},
};
