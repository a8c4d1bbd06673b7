/* Declares the types and functions that the source files of 'localhsm parity' share. */
#ifndef LOCALHSM_LAB_PARITY_PRIVATE_H
#define LOCALHSM_LAB_PARITY_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "json/json.h"
#include "json/writer.h"
#include "lab/parity.h"

/*
 * The maximum number of key references to track. This is more than ten times the number of keys
 * that the test script, scripts/probe, creates.
 */
#define REFERENCES_MAX 1024

enum parity_side { LOCAL, RECORDED, SIDES };

enum verdict { NOT_COMPARED, LENIENT, TOO_STRICT, FIELDS, WORDING, SAME, VERDICTS };
extern const struct verdict_strings {
	const char *name; /* The name of this comparison result in JSON output. */
	/* The heading of the report section that lists the steps with this result. */
	const char *heading;
	const char *introduction; /* The paragraph that follows the heading in the report. */
	/* A sentence that describes one test step that had this comparison result. */
	const char *step_sentence;
} parity_verdicts[VERDICTS];

/* The reasons why a step's results from localhsm and from a real cluster can't be compared. */
enum skip_reason {
	SKIP_NONE,
	SKIP_NOT_RECORDED,
	SKIP_UNKNOWN,
	SKIP_CHANGED,
	SKIP_TIMED_OUT,
	SKIP_DIVERGED,
	SKIP_BLOCKED,
	SKIP_BLOCKED_BOTH,
	SKIP_REASONS
};
extern const struct skip_strings {
	const char *name; /* The name of this skip reason in JSON output. */
	/*
	 * The sentence that the report prints above the list of test steps that were skipped for
	 * this reason.
	 */
	const char *explanation;
} parity_skip_reasons[SKIP_REASONS];

/*
 * Classifies a command's response. KIND_STARTUP_ERROR means that the client failed before it could
 * run the command. KIND_SILENT means that the command failed without a message.
 */
enum response_kind { KIND_SUCCESS, KIND_ERROR, KIND_USAGE, KIND_STARTUP_ERROR, KIND_SILENT, KINDS };

struct response {
	enum response_kind kind;
	int status; /* The exit status, or -1 if the command ran in an interactive session. */
	struct json *tree; /* The parsed response, or NULL if the response is not JSON. */
	struct bytes text; /* The error message, if the command failed. */
	/* The command's output other than its response, such as prompts and log lines. */
	struct bytes other_output;
};

struct step {
	const char *name;
	/*
	 * The step's recorded output from localhsm and from the real cluster. An entry is NULL if
	 * the step wasn't recorded on that side.
	 */
	const struct json *records[SIDES];
	struct response responses[SIDES];
	enum verdict verdict;
	enum skip_reason reason;
	/*
	 * True if localhsm and the real cluster disagree on whether this step, or a step that it
	 * depends on, succeeded.
	 */
	bool has_diverged;
	/*
	 * True if the exit statuses from localhsm and the real cluster can be compared. Both must
	 * be known, and both responses must be of the same type.
	 */
	bool has_statuses;
	struct json *differences;
	/* The first prompt or log line that the real cluster printed but localhsm didn't. */
	struct bytes extra_output;
	/*
	 * The known ways in which localhsm might differ from AWS in this test step, one per line,
	 * or NULL. Each line names either a guess, or a request that localhsm allows but AWS may
	 * reject.
	 */
	const char *guesses;
	enum error_code error; /* The error code that the step's command returned on localhsm. */
};

struct parity_comparison {
	struct step *steps;
	size_t n_steps;
	/*
	 * The key references that localhsm and the real cluster returned. Entries at the same index
	 * refer to corresponding keys.
	 */
	uint64_t references[SIDES][REFERENCES_MAX];
	size_t n_references;
	bool failed; /* True if a memory allocation failed. */
};

/* answer.c */

/*
 * Returns the length of the JSON object at the start of 'text', or 0 if the object is unterminated.
 */
size_t parity_object_length(const char *text);
void parity_read_response(struct response *response, const struct json *record);
/*
 * Finds the first line of 'text' that is absent from a command's recorded output ('record'), and
 * appends it to 'line'. Both standard output and standard error are searched. Returns false if
 * there is no such line.
 */
bool parity_find_new_line(
    const char *text, const struct json *record, bool skips_warnings, struct bytes *line);

/* fields.c */

/*
 * Replaces values that vary between runs, such as timestamps and key references, with placeholders.
 */
void parity_mask(struct parity_comparison *comparison, enum parity_side side, struct bytes *text);
/*
 * Compares the responses to a step that succeeded on both clusters, and sets 'step->differences'.
 */
void parity_compare_fields(struct parity_comparison *comparison, struct step *step);
/*
 * Writes a piece of recorded command output as a JSON field, and truncates it if it is long. Does
 * nothing if 'text' is NULL.
 */
void parity_write_text(struct json_writer *out, const char *name, const char *text);

/* steps.c */

/*
 * Compares localhsm's response to one probe step with the response that was recorded on AWS, and
 * stores the result in 'step'.
 */
void parity_compare_step(
    struct parity_comparison *comparison, struct step *step, bool is_self_check);

/* guesses.c */

void parity_write_guesses(struct json_writer *out, const struct parity_comparison *comparison);
void parity_write_leniencies(struct json_writer *out, const struct step *step);
/*
 * Returns a description of a request that localhsm accepts but AWS may reject. 'name' is an entry
 * in leniencies.def.
 */
const char *parity_describe_leniency(const char *name);

#endif
