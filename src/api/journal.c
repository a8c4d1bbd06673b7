/*
 * Records API calls in the journal. For KMS and CloudHSM Classic calls, the journal shows which
 * resource was changed. Each call that arrives over HTTP gets its own journal entry, formatted as
 * the equivalent AWS CLI command.
 */
#include "api/private.h"

#include "base/bytes.h"
#include "base/quoted.h"
#include "base/redact.h"
#include "json/json.h"
#include "localhsm/estate.h"
#include "localhsm/journal.h"

#include <ctype.h>

#define ANSWER_MAX 65536
#define ANSWER_INDENT 4
/* The AWS CLI's exit status for failures other than service exceptions. */
#define STATUS_FAILURE 255

/*
 * Request and response fields that can identify the resource affected by an API call. The most
 * specific fields come first.
 */
static const char *const resource_members[] = {"AliasName", "KeyId", "CustomKeyStoreId", "HsmArn",
    "HapgArn", "ClientArn", "ResourceArn", "GrantId"};

static const char *resource_of(const struct trail_call *call)
{
	const struct json *metadata = json_member(call->answer, "KeyMetadata");
	const struct json *const sources[] = {metadata, call->answer, call->input};

	for (size_t i = 0; i < ARRAY_LENGTH(resource_members); i++) {
		for (size_t j = 0; j < ARRAY_LENGTH(sources); j++) {
			/*
			 * Ignore request fields that the operation doesn't define, because they
			 * weren't validated.
			 */
			bool is_known =
			    sources[j] != call->input ||
			    api_member_shape(&call->operation->input, resource_members[i]);
			const char *name =
			    is_known ? input_text(sources[j], resource_members[i]) : NULL;

			if (name)
				return name;
		}
	}
	return "";
}

int journal_note_call(struct estate *estate, const struct trail_call *call, struct error *err)
{
	/*
	 * Skip failed and read-only calls, which change nothing. Also skip cloudhsmv2 calls, which
	 * add their own changes to the journal.
	 */
	if (!call->answer || call->operation->is_read_only || call->service == &api_cloudhsmv2)
		return 0;
	return estate_journal_note_call(estate, call->operation->name, resource_of(call), err);
}

/* Appends a name in kebab case. For example, "ClusterId" becomes "cluster-id". */
static void append_kebab_case(struct bytes *out, const char *name)
{
	for (const char *c = name; *c != '\0'; c++) {
		if (isupper((unsigned char)*c) && c > name)
			bytes_append_char(out, '-');
		bytes_append_char(out, (char)tolower((unsigned char)*c));
	}
}

static void append_option(struct bytes *line, const struct json *member)
{
	enum json_type type = json_type_of(member);
	struct bytes value = BYTES_INIT;

	bytes_append_text(line, type == JSON_BOOL && !json_bool(member) ? " --no-" : " --");
	append_kebab_case(line, json_name(member));
	if (type == JSON_BOOL)
		return;
	if (type == JSON_STRING)
		bytes_append_text(&value, json_string(member));
	else
		json_print(member, 0, &value);
	quoted_append_words(line, bytes_text(&value));
	line->failed = line->failed || bytes_failed(&value);
	bytes_done(&value);
}

static void append_line(const struct estate *estate, const struct trail_call *call,
    struct redaction *redaction, struct bytes *line)
{
	const char *region =
	    call->caller->region ? call->caller->region : estate_chosen_region(estate);
	struct json *input = trail_input(call, redaction);

	append_kebab_case(line, call->operation->name);
	for (const struct json *at = input ? json_first(input) : NULL; at; at = json_next(at))
		append_option(line, at);
	quoted_append_words(line, "--region",
	    redaction_admit(redaction, VALUE_UNNAMED, region) ? region : REDACTED);
	line->failed = line->failed || !input;
	json_free(input);
}

/*
 * Appends the response as JSON, truncated to ANSWER_MAX bytes. Responses that can contain secrets
 * are omitted.
 */
static void append_answer(const struct trail_call *call, struct bytes *out)
{
	struct bytes whole = BYTES_INIT;

	if (!call->answer || json_count(call->answer) == 0 || api_is_private(call->operation))
		return;
	json_print(call->answer, ANSWER_INDENT, &whole);
	bytes_append_char(&whole, '\n');
	bytes_append(out, whole.data, whole.len < ANSWER_MAX ? whole.len : ANSWER_MAX);
	bytes_done(&whole);
}

static int status_of(enum error_code code)
{
	return code == ERR_OK || error_class_of(code) == CLASS_API ? error_exit_status(code)
								   : STATUS_FAILURE;
}

struct entry_texts {
	struct bytes line, refusal, answer;
};

static void describe(
    const struct estate *estate, const struct trail_call *call, struct entry_texts *texts)
{
	struct redaction redaction = {.refusal = NULL};

	bytes_append_format(&texts->line, "%s ", call->service->name);
	if (!call->operation) {
		bytes_append_text(&texts->line, REDACTED);
		bytes_append_text(&texts->refusal, "The service has no operation '" REDACTED "'.");
		return;
	}
	append_line(estate, call, &redaction, &texts->line);
	if (!call->answer)
		redaction_append_refusal(&redaction, &texts->refusal);
	append_answer(call, &texts->answer);
	redaction_done(&redaction);
}

int journal_add_call(struct estate *estate, const struct trail_call *call, struct error *err)
{
	enum error_code code = call->answer ? ERR_OK : call->error->code;
	struct entry_texts texts = {BYTES_INIT, BYTES_INIT, BYTES_INIT};
	int rc;

	if (!estate_journal_is_on(estate))
		return 0;
	describe(estate, call, &texts);
	if (bytes_failed(&texts.line) || bytes_failed(&texts.refusal))
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = estate_journal_add(estate,
		    &(struct journal_entry){.program = JOURNAL_ENDPOINT,
			.line = bytes_text(&texts.line),
			.status = status_of(code),
			.error = code,
			.refusal = bytes_text(&texts.refusal),
			.answer = bytes_text(&texts.answer)},
		    err);
	bytes_done(&texts.line);
	bytes_done(&texts.refusal);
	bytes_done(&texts.answer);
	return rc;
}
