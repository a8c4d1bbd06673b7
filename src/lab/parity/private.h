/* What the files of parity share. */
#ifndef LOCALHSM_LAB_PARITY_PRIVATE_H
#define LOCALHSM_LAB_PARITY_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "json/json.h"
#include "json/writer.h"
#include "lab/parity.h"

#define REFERENCES_MAX 1024 /* the probe makes less than a tenth as many keys */

enum parity_side { HERE, THERE, SIDES };

enum verdict { NOT_COMPARED, LENIENT, TOO_STRICT, FIELDS, WORDING, SAME, VERDICTS };
extern const struct verdict_words {
	const char *name;         /* in JSON */
	const char *heading;      /* of the section that lists these steps */
	const char *introduction; /* of that section */
	const char *of_step;      /* a sentence about one such step */
} parity_verdicts[VERDICTS];

/* Why a step could not be compared. */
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
extern const struct skip_words {
	const char *name;        /* in JSON */
	const char *explanation; /* introduces the list of these steps */
} parity_skip_reasons[SKIP_REASONS];

/* KIND_START is an error before the command could run. KIND_SILENT failed without a message. */
enum answer_kind { KIND_SUCCESS, KIND_REFUSAL, KIND_USAGE, KIND_START, KIND_SILENT, KINDS };

struct answer {
	enum answer_kind kind;
	int status;          /* -1 in a session */
	struct json *tree;   /* NULL if it is no JSON */
	struct bytes text;   /* of a failure */
	struct bytes around; /* all other output */
};

struct step {
	const char *name;
	const struct json *records[SIDES]; /* NULL if that side lacks the step */
	struct answer answers[SIDES];
	enum verdict verdict;
	enum skip_reason reason;
	bool has_diverged; /* it, or a step that it needs, has another outcome */
	bool has_statuses; /* both sides have one, for the same kind of answer */
	struct json *differences;
	struct bytes extra_output; /* the first such line there */
	const char *guesses;       /* from the journal, with leniencies, one a line; may be NULL */
	enum error_code error;     /* from the journal */
};

struct parity_comparison {
	struct step *steps;
	size_t n_steps;
	/* Those with one index stand for the same key. */
	uint64_t references[SIDES][REFERENCES_MAX];
	size_t n_references;
	bool failed; /* memory ran out */
};

/* answer.c */

/* The length of the JSON object at the start of a string; 0 if it does not end. */
size_t parity_object_length(const char *text);
void parity_read_answer(struct answer *answer, const struct json *record);
/* Appends the first line of text that the record's output lacks. False if there is none. */
bool parity_find_new_line(
    const char *text, const struct json *record, bool skips_warnings, struct bytes *line);

/* fields.c */

/* Masks what differs from run to run. */
void parity_mask(struct parity_comparison *comparison, enum parity_side side, struct bytes *text);
/* Sets the differences of a step that passes on both sides. */
void parity_compare_fields(struct parity_comparison *comparison, struct step *step);
/* Writes a text of a recording, unless it is NULL. A long one loses its end. */
void parity_write_text(struct json_writer *out, const char *name, const char *text);

/* steps.c */

void parity_compare_step(
    struct parity_comparison *comparison, struct step *step, bool is_self_check);

/* guesses.c */

void parity_write_guesses(struct json_writer *out, const struct parity_comparison *comparison);
void parity_write_leniencies(struct json_writer *out, const struct step *step);
/* Returns a sentence that says what localhsm allows under the leniency with this name. */
const char *parity_describe_leniency(const char *name);

#endif
