/* Writes the command that fixes a difference between two clusters. */
#include "lab/compare.h"

#include "base/bytes.h"
#include "base/quoted.h"

static void put_user(struct bytes *line, const char *command, const struct difference *difference)
{
	quoted_append_words(line, "user", command, "--username", difference->name, "--role",
	    user_role_name(difference->role));
}

static void put_deregistration(
    struct bytes *line, const struct difference *difference, bool mfa, bool quorum)
{
	put_user(line, "change-password", difference);
	if (mfa)
		quoted_append_words(line, "--deregister-mfa", "true");
	if (quorum)
		quoted_append_words(line, "--deregister-quorum", "true");
}

static void put_key(struct bytes *line, const char *command, const struct difference *difference)
{
	struct bytes filter = BYTES_INIT;

	bytes_append_format(&filter, "key-reference=%s",
	    difference->destination_reference ? difference->destination_reference
					      : difference->name);
	quoted_append_words(line, "key", command, "--filter", bytes_text(&filter));
	bytes_done(&filter);
}

static void put_sharing(
    struct bytes *line, const char *command, const struct difference *difference)
{
	put_key(line, command, difference);
	quoted_append_words(
	    line, "--username", difference->member, "--role", user_role_name(ROLE_CRYPTO_USER));
}

static void put_setting(struct bytes *line, const struct difference *difference)
{
	put_key(line, "set-attribute", difference);
	quoted_append_words(line, "--name", difference->member);
	quoted_append_option(line, "--value", difference->source);
}

/* Appends the command and its options, except for the cluster IDs. */
static void put_command(struct bytes *line, const struct difference *difference)
{
	switch (difference->fix) {
	case FIX_NONE:
		break;
	case FIX_SET_QUORUM_VALUE:
		quoted_append_words(line, "quorum", "token-sign", "set-quorum-value", "--service",
		    difference->name, "--value", difference->source);
		break;
	case FIX_USER_CREATE:
		put_user(line, "create", difference);
		break;
	case FIX_USER_REPLICATE:
		put_user(line, "replicate", difference);
		break;
	case FIX_USER_DELETE:
		put_user(line, "delete", difference);
		break;
	case FIX_CHANGE_PASSWORD:
		put_user(line, "change-password", difference);
		break;
	case FIX_DEREGISTER_MFA:
		put_deregistration(line, difference, true, false);
		break;
	case FIX_DEREGISTER_QUORUM:
		put_deregistration(line, difference, false, true);
		break;
	case FIX_DEREGISTER_BOTH:
		put_deregistration(line, difference, true, true);
		break;
	case FIX_KEY_REPLICATE:
		put_key(line, "replicate", difference);
		break;
	case FIX_KEY_DELETE:
		put_key(line, "delete", difference);
		break;
	case FIX_KEY_SET_ATTRIBUTE:
		put_setting(line, difference);
		break;
	case FIX_KEY_SHARE:
		put_sharing(line, "share", difference);
		break;
	case FIX_KEY_UNSHARE:
		put_sharing(line, "unshare", difference);
		break;
	}
}

void compare_fix_line(const struct difference *difference, const char *source_id,
    const char *destination_id, struct bytes *line)
{
	const char *changed = difference->changes_source ? source_id : destination_id;
	const char *other = difference->changes_source ? destination_id : source_id;

	if (difference->fix == FIX_NONE)
		return;
	put_command(line, difference);
	if (difference->fix == FIX_USER_REPLICATE || difference->fix == FIX_KEY_REPLICATE)
		quoted_append_words(
		    line, "--source-cluster-id", other, "--destination-cluster-id", changed);
	else if (changed)
		quoted_append_words(line, "--cluster-id", changed);
}

void compare_later_line(const struct difference *difference, const struct later_fix *later,
    const struct compare_request *request, struct bytes *line)
{
	struct difference step = *difference;

	step.fix = later->fix;
	step.changes_source = later->changes_source;
	step.role = later->role;
	compare_fix_line(&step, request->source_id, request->destination_id, line);
}
