/* Implements the cmu commands list, getattribute, setattribute, and delete. */
#include "commands/classic/cmu/app.h"

#include "base/bytes.h"
#include "base/guess.h"

struct listing {
	struct cmu_columns columns;
	char separator;
	struct bytes text;
};

static void add_object(void *context, uint64_t handle, const struct luna_template *object)
{
	struct listing *listing = context;

	for (size_t i = 0; i < listing->columns.count; i++) {
		if (i > 0)
			bytes_append_char(&listing->text, listing->separator);
		cmu_format(handle, object, listing->columns.at[i], &listing->text);
	}
	bytes_append_char(&listing->text, '\n');
}

static int end_listing(struct cmu_call *call, int rc, struct listing *listing)
{
	const char *path = args_text_by_name(call->args, "outputFile");

	if (rc == 0 && bytes_failed(&listing->text))
		rc = error_raise(call->err, ERR_MEMORY);
	if (rc == 0 && path)
		rc = file_write(path, listing->text.data, listing->text.len,
		    0666 | FILE_ALLOW_IN_PLACE, NULL, call->err);
	else if (rc == 0)
		reply_print_lines(call->reply, bytes_text(&listing->text));
	bytes_done(&listing->text);
	return rc;
}

static int list(struct cmu_call *call)
{
	const char *names = args_text_by_name(call->args, "display");
	struct listing listing = {.separator = ' '};
	int rc = cmu_read_columns(names ? names : "handle,label", &listing.columns, call->err);

	if (rc == 0)
		rc = cmu_log_in(call);
	if (rc == 0)
		rc = luna_object_find(call->session, &call->given, add_object, &listing, call->err);
	return end_listing(call, rc, &listing);
}

static int get_attribute(struct cmu_call *call)
{
	const char *names = args_text_by_name(call->args, "attributes");
	struct listing listing = {.separator = '\n'};
	struct cmu_columns *columns = &listing.columns;
	int rc = names ? cmu_read_columns(names, columns, call->err) : 0;

	if (rc == 0)
		rc = cmu_get_object(call);
	for (size_t i = 0; i < columns->count && rc == 0; i++) {
		if (columns->at[i] != CMU_HANDLE)
			rc = luna_check_readable(&call->object, columns->at[i], call->err);
	}
	for (enum luna_attribute which = 0; !names && which < LUNA_ATTRIBUTES; which++) {
		if (luna_has(&call->object, which))
			columns->at[columns->count++] = which;
	}
	if (rc == 0) {
		guess_record(GUESS_LUNA_ATTRIBUTE_LIST);
		add_object(&listing, cmu_number(call, "handle", 0), &call->object);
	}
	return end_listing(call, rc, &listing);
}

static int set_attribute(struct cmu_call *call)
{
	int rc;

	if (call->given.present == 0)
		return error_raisef(
		    call->err, ERR_USAGE, "specify an attribute to set, such as -wrap=true");
	rc = cmu_log_in(call);
	if (rc != 0)
		return rc;
	return luna_object_set(
	    call->session, cmu_number(call, "handle", 0), &call->given, call->err);
}

static int destroy(struct cmu_call *call)
{
	static const struct question sure = {"Are you sure you want to delete this object (y/n)? ",
	    "y n yes no", "Answer y or n.\n"};
	size_t choice = 0;
	int rc = cmu_get_object(call);

	if (rc == 0 && !args_has_by_name(call->args, "force")) {
		guess_record(GUESS_LUNA_DELETE_QUESTION);
		rc = reply_choose(call->reply, &sure, &choice, call->err);
	}
	if (rc != 0)
		return rc;
	if (choice % 2 == 1)
		return error_raise(
		    call->err, ERR_CLASSIC_TOOL, "Canceled. The object was not deleted.");
	return luna_object_destroy(call->session, cmu_number(call, "handle", 0), call->err);
}

static const struct option_spec list_options[] = {
    TEXT("display", "names", "attributes to show, separated by commas; handle,label if omitted"),
    CHOICE("class", "class", "the class", cmu_classes, ARRAY_LENGTH(cmu_classes)),
    CHOICE("keyType", "type", "the type of key", cmu_key_types, ARRAY_LENGTH(cmu_key_types)),
    KEY_ATTRIBUTES,
    LOGIN,
};
const struct command cmu_list = {
    .path = "list",
    .summary = "List the objects of a token",
    .description = "Prints one line for each object. If you specify attributes, only objects that "
		   "match all of them are listed.",
    COMMAND_BODY(list, list_options, "Find the handle of a key", "list -label classic_wrap"),
};

static const struct option_spec get_options[] = {
    HANDLE,
    TEXT("attributes", "names", "attributes to show, separated by commas; all if omitted"),
    VALUE("outputFile", OPTION_PATH, "file", "file to write them to", OPTION_WRITTEN),
    LOGIN,
};
const struct command cmu_get_attribute = {
    .path = "getattribute",
    .summary = "Show the attributes of an object",
    .description = "Prints one line for each attribute of an object. You can't read the value of a "
		   "private or secret key.",
    COMMAND_BODY(get_attribute, get_options, "Check whether a key can wrap other keys",
	"getattribute -handle=7 -attributes=wrap"),
};

static const struct option_spec set_options[] = {HANDLE, KEY_ATTRIBUTES, LOGIN};
const struct command cmu_set_attribute = {
    .path = "setattribute",
    .summary = "Change attributes of an object",
    .description =
	"Changes attributes of an object. If any change is rejected, the object is left unchanged. "
	"The 'extractable' and 'modifiable' attributes can be changed only from true to false.",
    COMMAND_BODY(set_attribute, set_options, "Allow a public key to wrap other keys",
	"setattribute -handle=7 -wrap=true"),
};

static const struct option_spec delete_options[] = {
    HANDLE, FLAG("force", "does not ask for confirmation"), LOGIN};
const struct command cmu_delete = {
    .path = "delete",
    .summary = "Delete an object",
    .description = "Deletes a key, certificate, or data object. Deleting one key of a key pair "
		   "doesn't delete the other key.",
    COMMAND_BODY(destroy, delete_options, "Delete object 7", "delete -handle=7 -force"),
};
