/*
 * Parses the output of scripts/probe. Each record is a JSON object that starts at the beginning of
 * a line. A record can span several lines if the file was reformatted with jq. Other lines, such as
 * messages captured with 2>&1, are skipped.
 */
#include "lab/parity/private.h"

#include "base/encoding.h"
#include "base/files.h"
#include "json/json-object.h"
#include "localhsm/hsm-rules.h"

#include <fnmatch.h>
#include <string.h>

#define FORMAT 1
/* Limits on the probe script's output. Both are more than ten times what the script produces. */
#define RECORDING_MAX ((size_t)16 << 20)
#define STEPS_MAX 4000

#define INVALID_RECORDING(what)                                                                    \
	"%s, line %zu: " what ". Run the probe script again, and don't edit its output"

struct recording_reader {
	struct recording *recording;
	const char *path;
	size_t line;
	struct error *err;
};

static const char *const hsm_types[] = {"hsm1.medium", "hsm2m.medium", NULL};
static const char *const modes[] = {"FIPS", "NON_FIPS", NULL};

static const struct json_field header_fields[] = {
    {"probe", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"date", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"client", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"simulated", JSON_BOOL, JSON_REQUIRED, JSON_NOWHERE},
    {"level", JSON_NUMBER, JSON_REQUIRED, JSON_NOWHERE, .min = 1, .max = 2},
    {"hsm-type", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE, .words = hsm_types},
    {"mode", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE, .words = modes},
    {"hsms", JSON_NUMBER, JSON_REQUIRED, JSON_NOWHERE, .min = 1, .max = CLUSTER_HSMS_MAX},
    {"availability-check", JSON_BOOL, 0, JSON_NOWHERE},
    {"wait", JSON_BOOL, 0, JSON_NOWHERE},
};

static const struct json_field step_fields[] = {
    {"step", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"words", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"blocked", JSON_BOOL, 0, JSON_NOWHERE},
    {"timeout", JSON_BOOL, 0, JSON_NOWHERE},
    {"status", JSON_NUMBER, 0, JSON_NOWHERE, .max = UINT8_MAX},
    {"out", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"err", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"file", JSON_STRING, 0, JSON_NOWHERE},
};

static int raise_invalid(const struct recording_reader *reader, const char *what)
{
	return error_raisef(
	    reader->err, ERR_LAB, INVALID_RECORDING("%s"), reader->path, reader->line, what);
}

static int raise_invalid_field(void *context, const struct json_fault *fault)
{
	const struct recording_reader *reader = context;

	if (fault->kind == JSON_FAULT_MISSING)
		return error_raisef(reader->err, ERR_LAB,
		    INVALID_RECORDING("The JSON record is missing the required field '%s'"),
		    reader->path, reader->line, fault->name);
	return error_raisef(reader->err, ERR_LAB,
	    INVALID_RECORDING("The field '%s' has an invalid value"), reader->path, reader->line,
	    fault->name);
}

static int check_header(struct recording_reader *reader, const struct json *header)
{
	const struct json_reader members = {raise_invalid_field, reader, JSON_NULL_IS_NONE};
	const struct json *format = json_member(header, "format");
	const char *date = json_string(json_member(header, "date"));

	if (json_type_of(format) != JSON_NUMBER)
		return raise_invalid(
		    reader, "The file doesn't start with the header that the probe script writes");
	if (json_number(format) != FORMAT)
		return error_raisef(reader->err, ERR_LAB,
		    "File %s uses format version %g, but this release of localhsm can read only "
		    "version %d. Use localhsm and the probe script from the same release",
		    reader->path, json_number(format), FORMAT);
	if (date && fnmatch("[0-9][0-9][0-9][0-9]-[01][0-9]-[0-3][0-9]", date, 0) != 0)
		return raise_invalid_field(reader, &(struct json_fault){JSON_FAULT_VALUE, "date"});
	return json_read_object(&members, header, header_fields, ARRAY_LENGTH(header_fields), NULL);
}

static int add_step(struct recording_reader *reader, const struct json *record)
{
	const struct json_reader members = {raise_invalid_field, reader, JSON_NULL_IS_NONE};
	struct json *steps = reader->recording->steps;
	const char *name = json_text(record, "step");
	int rc;

	if (json_member(record, "format"))
		return raise_invalid(
		    reader, "The file contains output from more than one run of the probe script");
	if (json_count(steps) == STEPS_MAX)
		return error_raisef(reader->err, ERR_LAB,
		    INVALID_RECORDING("The file contains the results of more than %d commands"),
		    reader->path, reader->line, STEPS_MAX);
	if (json_member(steps, name))
		return raise_invalid(reader, "The file contains two results for the same step");
	rc = json_read_object(&members, record, step_fields, ARRAY_LENGTH(step_fields), NULL);
	if (rc == 0 && !json_set(steps, name, json_copy(record)))
		rc = error_raise(reader->err, ERR_MEMORY);
	return rc;
}

static int read_record(struct recording_reader *reader, const char *text, size_t len)
{
	struct recording *recording = reader->recording;
	char reason[ERROR_TEXT_MAX / 4];
	struct json *record = json_parse(text, len, reason, sizeof(reason));
	int rc;

	if (!record)
		return error_raisef(reader->err, ERR_LAB,
		    INVALID_RECORDING("A record in the file isn't valid JSON. Within the record, "
				      "the syntax error is at %s"),
		    reader->path, reader->line, reason);
	if (!recording->header) {
		recording->header = record;
		return check_header(reader, record);
	}
	if (json_bool(json_member(record, "end"))) {
		/*
		 * Running the probe script with --clean can append a second "end" record. Keep only
		 * the last one.
		 */
		json_free(recording->end);
		recording->end = record;
		return 0;
	}
	rc = add_step(reader, record);
	json_free(record);
	return rc;
}

static const char *advance(struct recording_reader *reader, const char *text, size_t len)
{
	for (; len > 0; len--, text++)
		reader->line += *text == '\n' || (*text == '\r' && text[1] != '\n');
	return text;
}

static int read_records(struct recording_reader *reader, const char *text)
{
	struct recording *recording = reader->recording;
	int rc = 0;

	while (rc == 0 && *(text = advance(reader, text, strspn(text, " \t\r\n"))) != '\0') {
		size_t len = *text == '{' ? parity_object_length(text) : strcspn(text, "\r\n");

		if (len == 0 && strstr(text, "\n{"))
			return raise_invalid(reader, "The JSON record on this line is incomplete");
		if (len == 0) {
			recording->cut_line = reader->line;
			break;
		}
		if (*text == '{')
			rc = read_record(reader, text, len);
		else if (recording->n_skipped++ == 0)
			recording->first_skipped = reader->line;
		text = advance(reader, text, len);
	}
	if (rc == 0 && json_count(recording->steps) == 0)
		return error_raisef(reader->err, ERR_LAB,
		    recording->header
			? "File %s contains no results, because the probe script stopped before it "
			  "ran any commands. Run the probe script again"
			: "File %s doesn't contain output from localhsm's probe script. To create "
			  "the file, run 'bash probe >FILE' on a CloudHSM client host",
		    reader->path);
	return rc;
}

int recording_read(const char *path, struct recording *recording, struct error *err)
{
	struct bytes data = BYTES_INIT;
	struct decoded text = {.copy = SECRET_INIT};
	int rc = file_read(path, RECORDING_MAX, &data, err);

	*recording = (struct recording){.steps = json_new_object()};
	if (!recording->steps)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = decoded_open_file(&text, path, bytes_text(&data), data.len, err);
	if (rc == 0)
		rc = read_records(&(struct recording_reader){recording, path, 1, err}, text.start);
	decoded_done(&text);
	bytes_done(&data);
	return rc;
}

void recording_done(struct recording *recording)
{
	json_free(recording->header);
	json_free(recording->steps);
	json_free(recording->end);
}
