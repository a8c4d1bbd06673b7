/* Prints localhsm-permissions(7) in mdoc, from the table of who may do what in an HSM. */
#include "base/bytes.h"
#include "base/error.h"
#include "cli/command.h"
#include "cli/man/man.h"
#include "cli/man/text.h"
#include "commands/programs.h"
#include "partition/rules/permission.h"

#include <stdio.h>
#include <string.h>

static const char *const subjects[] = {
    [ABOUT_HSM] = "HSM",
    [ABOUT_USER] = "User",
    [ABOUT_KEY] = "Key",
};

static const char *const limits[] = {
    [READS] = "",
    [WRITES] = ";\n"
	       "not allowed in limited\\-write mode",
    [WRITES_TOKEN_KEYS] = ";\n"
			  "not allowed for token keys in limited\\-write mode",
};

/* Callers whom the predicate holds for, divided by commas; "nobody else" is left to the reader. */
static void put_callers(const struct permission_rule *rule, unsigned bits, struct bytes *out)
{
	const char *comma = "";

	for (enum caller caller = 0; caller < CALLERS; caller++) {
		if (!((bits >> caller) & 1U) || !caller_is_about(caller, rule->about))
			continue;
		bytes_append_text(out, comma);
		man_escape(caller_name(caller), out);
		comma = ", ";
	}
}

static bool allows_everybody(const struct permission_rule *rule)
{
	for (enum caller caller = 0; caller < CALLERS; caller++) {
		if (caller_is_about(caller, rule->about) && !((rule->who >> caller) & 1U))
			return false;
	}
	return true;
}

static void put_rule(const struct permission_rule *rule, struct bytes *out)
{
	if (rule->what) {
		bytes_append_text(out, ".Em ");
		man_argument(rule->what, out);
		bytes_append_text(out, " :\n");
	}
	if (allows_everybody(rule))
		bytes_append_text(out, "anyone");
	else
		put_callers(rule, rule->who, out);
	if (rule->guarded) {
		bytes_append_text(out, ";\n"
				       "subject to the quorum for ");
		man_escape(quorum_service_name(rule->service), out);
		if ((rule->guarded & rule->who) != rule->who) {
			bytes_append_text(out, " for ");
			put_callers(rule, rule->guarded, out);
		}
	}
	bytes_append_text(out, limits[rule->writes]);
	bytes_append_char(out, '\n');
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
			bytes_append_text(out, ".br\n");
		put_rule(permission_rule(rules[i]), out);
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
				 ".Os\n"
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
	    "This page lists the callers who can run each command. In the lists, 'nobody' is a "
	    "caller who isn't logged in, and 'unactivated admin' is such a caller on a cluster "
	    "that hasn't been activated yet. The term 'admin' means any user with the admin role, "
	    "while 'the user admin' means the user named admin that is created when the cluster is "
	    "activated. For user commands, 'the affected user' is the user whose account the "
	    "command changes. For key commands, a crypto user can be the key's 'owner', a 'shared "
	    "user' with whom the owner has shared the key, or a 'reader of a public key', because "
	    "public keys are visible to all crypto users. To any 'other crypto user', the key "
	    "appears not to exist.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "If an entry names a quorum service whose quorum value is greater than 1, the command "
	    "requires approval from that many users. To see the values for the 'user', 'quorum', "
	    "and 'cluster' services, run 'cloudhsm-cli quorum token-sign list-quorum-values'. To "
	    "see the values for a key, run 'cloudhsm-cli key list --verbose'. Admin operations are "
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
