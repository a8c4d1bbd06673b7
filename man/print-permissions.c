/* Prints localhsm-permissions(7) in mdoc, from the table of who may do what in an HSM. */
#include "base/bytes.h"
#include "base/error.h"
#include "cli/command.h"
#include "cli/man/man.h"
#include "cli/man/text.h"
#include "commands/programs.h"
#include "partition/rules/permission.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static const char *const subjects[] = {
    [ABOUT_HSM] = "HSM",
    [ABOUT_USER] = "User",
    [ABOUT_KEY] = "Key",
};

/* Describes the operation that a rule covers, where "run this command" would be too vague. */
static const char *const actions[PERMISSIONS] = {
    [PERMIT_KEY_SEE] = "see a key in the list",
    [PERMIT_KEY_EXTRACT] = "copy a key from the source cluster",
    [PERMIT_KEY_INSERT] = "copy a key to the destination cluster",
    [PERMIT_KEY_SET_ATTRIBUTE] = "change a key attribute other than 'trusted'",
    [PERMIT_KEY_SET_TRUSTED] = "change a key's 'trusted' attribute",
    [PERMIT_KEY_UNWRAP] = "create a key by unwrapping it",
    [PERMIT_KEY_UNWRAP_WITH] = "use a key as the unwrapping key",
    [PERMIT_KEY_WRAP] = "export a key in wrapped form",
    [PERMIT_KEY_WRAP_UNDER] = "use a key as the wrapping key",
    [PERMIT_TOKEN_ADMIN] = "generate a token for the 'user', 'quorum', or 'cluster' service",
    [PERMIT_TOKEN_KEY] = "generate a 'key-usage' or 'key-management' token for a key",
    [PERMIT_TOKEN_REGISTRATION] = "generate a token for registering a signing key",
    [PERMIT_USER_EXTRACT] = "copy a user from the source cluster",
    [PERMIT_USER_INSERT] = "copy a user to the destination cluster",
};

/* Each of these phrases completes the words "you must be". */
static const char *const caller_phrases[CALLERS] = {
    [CALLER_ADMIN] = "an admin",
    [CALLER_FIRST_ADMIN] = "logged in as the user named admin",
    [CALLER_CRYPTO_USER] = "a crypto user",
    [CALLER_SELF] = "the user whose account is being changed",
    [CALLER_OWNER] = "the key's owner",
    [CALLER_SHAREE] = "a user with whom the key is shared",
};

static const char *const limits[] = {
    [READS] = "",
    [WRITES] =
	" This operation is blocked while the cluster is being migrated to another HSM type.",
    [WRITES_TOKEN_KEYS] = (" For token keys, this operation is blocked while the cluster is being "
			  "migrated to another HSM type."),
};

static bool includes(unsigned callers, enum caller caller)
{
	return (callers >> caller) & 1U;
}

static bool allows_every_user(const struct permission_rule *rule)
{
	for (enum caller caller = CALLER_ADMIN; caller < CALLERS; caller++) {
		if (caller_is_about(caller, rule->about) && !includes(rule->who, caller))
			return false;
	}
	return true;
}

/* Appends the allowed callers as a list of alternatives, such as "an admin or the key's owner". */
static void put_callers(const struct permission_rule *rule, struct bytes *text)
{
	const char *phrases[CALLERS];
	size_t count = 0;

	for (enum caller caller = 0; caller < CALLERS; caller++) {
		/* "An admin" already covers the user named admin. */
		if (caller == CALLER_FIRST_ADMIN && includes(rule->who, CALLER_ADMIN))
			continue;
		if (caller_phrases[caller] && includes(rule->who, caller) &&
		    caller_is_about(caller, rule->about))
			phrases[count++] = caller_phrases[caller];
	}
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			bytes_append_text(text, count > 2 ? ", " : " ");
		if (i > 0 && i + 1 == count)
			bytes_append_text(text, "or ");
		bytes_append_text(text, phrases[i]);
	}
}

static void put_who(const struct permission_rule *rule, const char *action, struct bytes *text)
{
	if (includes(rule->who, CALLER_NOBODY)) {
		bytes_append_format(text, "You can %s without logging in.", action);
	} else if (includes(rule->who, CALLER_UNACTIVATED_ADMIN)) {
		bytes_append_format(text,
		    "You can %s only on a cluster that hasn't been activated yet. You don't need "
		    "to log in.",
		    action);
	} else if (allows_every_user(rule)) {
		bytes_append_format(text, "Any user who is logged in can %s.", action);
	} else {
		bytes_append_format(text, "To %s, you must be ", action);
		put_callers(rule, text);
		bytes_append_char(text, '.');
		if (rule->about == ABOUT_KEY && includes(rule->who, CALLER_READER))
			bytes_append_text(text, " However, any crypto user can perform this "
						"operation with a public key.");
	}
}

static void put_quorum(const struct permission_rule *rule, struct bytes *text)
{
	const char *service = quorum_service_name(rule->service);
	unsigned exempt = rule->who & ~rule->guarded;

	if (rule->about == ABOUT_KEY)
		bytes_append_format(text,
		    " This operation requires approval if the key's '%s' quorum value is 2 or "
		    "more.",
		    service);
	else
		bytes_append_format(text,
		    " This operation requires approval if the '%s' service has a quorum value of 2 "
		    "or more.",
		    service);
	if (includes(exempt, CALLER_SELF))
		bytes_append_text(
		    text, " You don't need approval to make this change to your own account.");
	if (includes(exempt, CALLER_READER))
		bytes_append_text(
		    text, " You don't need approval to use another user's public key.");
}

static void put_rule(enum permission permission, struct bytes *out)
{
	const struct permission_rule *rule = permission_rule(permission);
	struct bytes text = BYTES_INIT;

	assert(!rule->what || actions[permission]);
	put_who(rule, actions[permission] ? actions[permission] : "run this command", &text);
	if (rule->guarded)
		put_quorum(rule, &text);
	bytes_append_text(&text, limits[rule->writes]);
	man_sentences(bytes_text(&text), out);
	bytes_done(&text);
}

/* Commands that share a rule, such as those of all mechanisms, are told once. */
static bool is_told(const char *path, size_t before)
{
	enum permission own[PERMISSIONS], other[PERMISSIONS];
	size_t count = permissions_of(path, own);

	for (size_t i = 0; i < before; i++) {
		if (permissions_of(PROGRAM.commands[i]->path, other) == count && count > 0 &&
		    other[0] == own[0])
			return true;
	}
	return false;
}

static void put_command(const char *path, struct bytes *out)
{
	enum permission rules[PERMISSIONS];
	size_t count = permissions_of(path, rules);
	const char *command = permission_rule(rules[0])->command;

	bytes_append_text(out, ".It Ic ");
	/* "key generate-" stands for more than one command. */
	man_argument(command, out);
	if (command[strlen(command) - 1] == '-')
		bytes_append_text(out, " Ns ...");
	bytes_append_char(out, '\n');
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			bytes_append_text(out, ".Pp\n");
		put_rule(rules[i], out);
	}
}

static void print_about(enum permission_subject about, struct bytes *out)
{
	bytes_append_format(out,
	    ".Ss %s commands\n"
	    ".Bl -tag -width Ds\n",
	    subjects[about]);
	for (size_t i = 0; i < PROGRAM.n_commands; i++) {
		const char *path = PROGRAM.commands[i]->path;
		enum permission rules[PERMISSIONS];

		if (permissions_of(path, rules) > 0 && !is_told(path, i) &&
		    permission_rule(rules[0])->about == about)
			put_command(path, out);
	}
	bytes_append_text(out, ".El\n");
}

int main(void)
{
	struct bytes page = BYTES_INIT;
	int rc;

	bytes_append_text(&page, ".Dd " MAN_DATE "\n"
				 ".Dt LOCALHSM-PERMISSIONS 7\n"
				 MAN_PROLOGUE_END
				 ".Sh NAME\n"
				 ".Nm localhsm-permissions\n"
				 ".Nd which HSM users can run each command\n"
				 ".Sh DESCRIPTION\n");
	man_sentences("Each HSM checks whether the caller is allowed to run a command, regardless "
		      "of which program sent it. To provide a clearer error message, cloudhsm-cli "
		      "also checks the user's role before it sends the command.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "This page says who can run each command. An admin is any user who has the admin role. "
	    "The first admin is named admin, and is created when the cluster is activated. All "
	    "crypto users can see every public key. A crypto user can see a secret or private key "
	    "only if the user owns the key or the key is shared with that user. For other crypto "
	    "users, the HSM behaves as if the key didn't exist.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "Some operations can require approval from several users. The number of required "
	    "approvals is called the quorum value. To see the quorum values for the 'user', "
	    "'quorum', "
	    "and 'cluster' services, run 'cloudhsm-cli quorum token-sign list-quorum-values'. To "
	    "see the quorum values for a key, run 'cloudhsm-cli key list --verbose'. Admin "
	    "operations are "
	    "approved by admins, and key operations are approved by the key's owner and shared "
	    "users. Each approver counts once, and must have registered a signing key.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences("While a cluster is being migrated to another HSM type, its HSMs are in "
		      "limited-write mode. In this mode, they reject all changes to users, token "
		      "keys, quorum settings, and trust anchors. You can still log in, list users "
		      "and keys, use keys, and create session keys. A caller who isn't allowed to "
		      "run the command at all gets the usual permission error instead.",
	    &page);
	for (enum permission_subject about = ABOUT_HSM; about <= ABOUT_KEY; about++)
		print_about(about, &page);
	bytes_append_text(&page, ".Sh SEE ALSO\n");
	man_reference("cloudhsm-cli", &page);
	bytes_append_text(
	    &page, " ,\n.No localhsm\\-errors Ns (7) ,\n.No localhsm\\-policy Ns (7)\n");
	rc = bytes_failed(&page) || fwrite(page.data, 1, page.len, stdout) != page.len;
	bytes_done(&page);
	return rc || fflush(stdout) != 0;
}
