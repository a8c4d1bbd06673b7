/*
 * Defines the output of older and newer releases of key_mgmt_util. The commands are written with
 * the messages of the older releases, and this file translates those messages for newer releases.
 *
 * The newer messages come from AWS's user guide and from customers' transcripts and scripts. Some
 * messages were seen only at other cloud providers that use the same HSM hardware. Those messages
 * are marked GUESSED.
 */
#include "commands/sdk3/key_mgmt_util/dialect.h"

#include "base/guess.h"

#include <string.h>

enum evidence { SEEN, GUESSED };

/*
 * Maps the messages of older key_mgmt_util releases ('early') to those of newer releases ('late').
 * Older releases always print "returned:" after an API function name. Newer releases sometimes omit
 * that word, so 'late' includes it where needed.
 */
static const struct rewording {
	const char *command, *early, *late;
	enum evidence evidence;
} rewordings[] = {
    {"importPrivateKey", "Cfm3WrapHostKey", "Cfm3ImportWrapKey returned:", SEEN},
    {"importPrivateKey", "Cfm3CreateUnwrapTemplate", "Cfm3CreateUnwrapTemplate2 returned:", SEEN},
    {"importPrivateKey", "Cfm3UnWrapKey", "Cfm3ImportUnWrapKey:", SEEN},
    {"importPrivateKey", "Private Key Unwrapped.  Key Handle", "Private Key Imported.  Key Handle",
	SEEN},
    {"imSymKey", "Cfm3WrapHostKey", "Cfm3ImportWrapKey returned:", GUESSED},
    {"imSymKey", "Cfm3CreateUnwrapTemplate", "Cfm3CreateUnwrapTemplate2 returned:", GUESSED},
    {"imSymKey", "Cfm3UnWrapKey", "Cfm3ImportUnWrapKey:", GUESSED},
    {"imSymKey", "Symmetric Key Unwrapped.  Key Handle", "Symmetric Key Imported.  Key Handle",
	GUESSED},
    {"exportPrivateKey", "Cfm3WrapKey", "Cfm3ExportWrapKeyWithMech returned:", GUESSED},
    {"exportPrivateKey", "Cfm3UnWrapHostKey", "Cfm3ExportUnwrapKeyWithMech returned:", GUESSED},
    {"exSymKey", "Cfm3WrapKey", "Cfm3ExportWrapKeyWithMech returned:", GUESSED},
    {"exSymKey", "Cfm3UnWrapHostKey", "Cfm3ExportUnwrapKeyWithMech returned:", GUESSED},
    {"exSymKey", "Wrapped Symmetric Key", "Exported Symmetric Key", GUESSED},
    {"findSingleKey", "Cfm3FindKey", "Cfm3FindSingleKey returned:", GUESSED},
    {"sign", "Cfm3Sign", "Cfm3Sign: sign returned:", SEEN},
};

/*
 * Lists the return codes that differ between older ('early') and newer ('late') key_mgmt_util
 * releases, according to customers' scripts. Newer releases still print the old code in each HSM's
 * status line.
 */
static const struct {
	const char *command;
	unsigned early, late;
} renumberings[] = {
    {"loginHSM", 0xa3, 0x40000049},
    {"deleteKey", 0xa8, 0x30000080},
};

static bool is_late_in(const struct kmu_app *app, const char *command)
{
	return app->base.dialect == SDK3_LATE && strcmp(app->command->path, command) == 0;
}

/*
 * Given a message that older key_mgmt_util releases print, returns the equivalent message in the
 * release that we are simulating. Returns NULL if the message hasn't changed.
 */
static const char *reword(const struct kmu_app *app, const char *early)
{
	for (size_t i = 0; i < ARRAY_LENGTH(rewordings); i++) {
		const struct rewording *row = &rewordings[i];

		if (!is_late_in(app, row->command) || strcmp(row->early, early) != 0)
			continue;
		if (row->evidence == GUESSED)
			guess_record(GUESS_KMU_LATE_WORDS);
		return row->late;
	}
	return NULL;
}

const char *kmu_dialect_text(const struct kmu_app *app, const char *early)
{
	const char *late = reword(app, early);

	return late ? late : early;
}

static unsigned renumber(const struct kmu_app *app, unsigned number)
{
	for (size_t i = 0; i < ARRAY_LENGTH(renumberings); i++) {
		if (is_late_in(app, renumberings[i].command) && renumberings[i].early == number) {
			guess_record(GUESS_KMU_LATE_CODES);
			return renumberings[i].late;
		}
	}
	return number;
}

void kmu_print_returned(const struct kmu_app *app, struct reply *reply, unsigned number)
{
	const char *late = reword(app, app->call.name);

	reply_print(reply, "%s%s 0x%02x", late ? late : app->call.name,
	    late ? "" : " returned:", renumber(app, number));
}

static void early_found(struct reply *reply, size_t count, const char *handles)
{
	reply_print(reply, "Total number of keys present %zu\n", count);
	if (count > 0)
		reply_print(reply, "\n number of keys matched from start index 0::%zu\n%s\n",
		    count - 1, handles);
}

static void late_found(struct reply *reply, size_t count, const char *handles)
{
	reply_print(reply, "\tTotal number of keys present: %zu\n", count);
	if (count > 0)
		reply_print(reply,
		    "\n\tNumber of matching keys from start index 0::%zu\n\n"
		    "\tHandles of matching keys:\n\t%s\n",
		    count - 1, handles);
}

static void early_attributes(
    struct reply *reply, const struct sdk3_attribute_total *total, const char *path)
{
	if (total)
		reply_print(reply, "got all attributes of size %zu attr cnt %zu\n", total->size,
		    total->count);
	reply_print(reply, "Attributes dumped into %s file\n\n", path);
}

static void late_attributes(
    struct reply *reply, const struct sdk3_attribute_total *total, const char *path)
{
	if (total)
		reply_print(reply, "Attribute size: %zu, count: %zu\n", total->size, total->count);
	reply_print(reply, "Written to: %s file\n\n", path);
}

static void early_signed(struct kmu_app *app, struct reply *reply, const char *path)
{
	kmu_print_success(app, reply);
	reply_print(reply, "\nsignature is written to file %s\n", path);
}

static void late_signed(struct kmu_app *app, struct reply *reply, const char *path)
{
	reply_print(reply,
	    "\tSignature creation successful\n\n\tsignature is written to file %s\n\n", path);
	kmu_print_success(app, reply);
	app->call.layout &= ~(unsigned)KMU_NODES;
}

static const struct kmu_dialect dialects[] = {
    [SDK3_EARLY] =
	{
	    .nodes_heading = "Cluster Error Status",
	    .node_state = "and err state",
	    .missing_key_call = "Cfm3FindKey",
	    .verified_message = "Signature verification successful",
	    .print_found = early_found,
	    .print_attributes = early_attributes,
	    .print_signed = early_signed,
	},
    [SDK3_LATE] =
	{
	    .nodes_heading = "Cluster Status:",
	    .node_state = "status:",
	    .ignored_layout = KMU_NO_INDENT | KMU_NODES_NO_INDENT,
	    .missing_key_call = "Cfm3DeleteKey",
	    .verified_message =
		"\tSignature verifition successful", /* This typo is copied from AWS's tool. */
	    .print_found = late_found,
	    .print_attributes = late_attributes,
	    .print_signed = late_signed,
	},
};

const struct kmu_dialect *kmu_dialect(const struct kmu_app *app)
{
	return &dialects[app->base.dialect];
}
