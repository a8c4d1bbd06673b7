/*
 * Determines whether the recorded output of a real cluster confirms or refutes each of localhsm's
 * guesses. If AWS words an error message differently, this file suggests a corrected line for
 * errors.def.
 */
#include "lab/parity/private.h"

#include "base/guess.h"
#include "base/leniency.h"
#include "base/quoted.h"
#include "base/text.h"

#include <ctype.h>
#include <fnmatch.h>

#define ARGUMENT "\x01"

/*
 * The order matters. If several steps test the same guess, the result that comes last in this list
 * is reported.
 */
enum guess_result { UNTESTED, CONFIRMED, OPEN, REFUTED };
static const char *const results[] = {"open", "confirmed", "open", "refuted"};

struct guess {
	const char *name, *kind, *text;
	/*
	 * Identifies a guess (see guess_find_line()). The ID is -1 for the assumed wording of an
	 * error message.
	 */
	int id;
	/*
	 * The error whose message has unconfirmed wording. This field is used only if 'id' is -1.
	 */
	enum error_code error;
};

/*
 * For each guess, lists the parts of a command's output that would differ if the guess were wrong.
 * Success or failure is compared too, unless the guess has 'is_about_output'.
 */
static const struct guess_scope {
	const char *paths[4]; /* fnmatch() patterns for the affected JSON fields. */
	/*
	 * The names of the steps in scripts/probe that test this guess. Most guesses need no list,
	 * because localhsm logs which commands relied on them.
	 */
	const char *steps[3];
	bool wording, file, extra_output;
	/*
	 * True if scripts/probe tests only part of this guess. Its results can then refute the
	 * guess, but can't confirm it.
	 */
	bool is_partly_tested;
	/* True if the guess describes a successful command's output, so a rejection is no evidence.
	 */
	bool is_about_output;
} scopes[(size_t)GUESS_COUNT + LENIENCY_COUNT] = {
    [GUESS_EXPIRED_TOKEN] = {.wording = true},
    [GUESS_UNKNOWN_TOKEN] = {.wording = true},
    [GUESS_NO_KEY_MATCHES] = {.wording = true},
    [GUESS_WRAP_PATH] = {{"data*"}, .is_about_output = true},
    [GUESS_WRAP_RSA_FIELDS] = {{"data*"}, .is_about_output = true},
    [GUESS_PAGE_BEYOND_LAST] = {{"data*"}},
    [GUESS_ADMIN_KEY_LIST] = {{"data.matched_keys*"}},
    [GUESS_TOKEN_LIST_NUMBERS] = {{"*.minimum-token-count*", "*.approvals-required*",
				      "*.number-of-approvals*", "*.token-timeout-seconds*"},
	.is_about_output = true},
    [GUESS_MINIMUM_TOKEN_COUNT] = {{"*.minimum-token-count*"}, .is_about_output = true},
    [GUESS_PRIME256V1] = {{"*.curve"}},
    [GUESS_ED25519_ATTRIBUTES] = {{"*.key-type", "*.ec-point", "*.key-length-bytes"},
	.is_about_output = true},
    [GUESS_HSM2M_MODEL] = {{"*.model", "*.hardware-*", "*.firmware-*"}, .is_about_output = true},
    [GUESS_REFERENCE_PEM] = {.file = true, .is_about_output = true},
    [GUESS_TOKEN_SERVICE_NAMES] = {.file = true, .is_about_output = true},
    [GUESS_MFA_BEFORE_PASSWORD] = {.steps = {"second-factor-missing", "second-factor-lock"},
	.file = true},
    [GUESS_LIST_ORDER] = {.steps = {"user-order", "key-order"},
	.file = true,
	.is_about_output = true},
    [GUESS_DUPLICATE_KEY_ID] = {.steps = {"same-id", "same-id-pair"}},
    [GUESS_KEY_LIMITS] = {.steps = {"longest-id", "label-characters", "widest-exponent"},
	.is_partly_tested = true},
    [GUESS_SESSION_PROMPTS] = {.steps = {"session-whole", "session"}, .extra_output = true},
    [GUESS_SESSION_ANSWERS] = {.steps = {"session"}},
};

static const struct {
	const char *name, *what, *assumption;
} leniencies[LENIENCY_COUNT] = {
#define DOUBTFUL(name, what, aws) {#name, what, what " " aws},
#include "base/leniencies.def"
};

static bool is_in_journal(const struct step *step, int id)
{
	for (const char *at = step->guesses; at && *at != '\0';) {
		const size_t len = strcspn(at, "\n");

		if (guess_find_line(at, len) == id)
			return true;
		at += len + (at[len] == '\n');
	}
	return false;
}

static bool depends_on_guess(const struct step *step, const struct guess *guess)
{
	const enum response_kind kind = step->responses[LOCAL].kind;

	if (guess->id < 0)
		return step->error == guess->error;
	if (guess->id == GUESS_CLI_EXIT_STATUS)
		return step->has_statuses && (kind == KIND_ERROR || kind == KIND_USAGE);
	if (scopes[guess->id].steps[0] ||
	    (guess->id < GUESS_COUNT && guess_is_standing((enum guess_id)guess->id) &&
		!guess_is_documented((enum guess_id)guess->id)))
		return text_is_among(
		    step->name, scopes[guess->id].steps, ARRAY_LENGTH(scopes->steps));
	return is_in_journal(step, guess->id);
}

static bool differs_in(const struct step *step, const struct guess_scope *scope)
{
	for (const struct json *each = json_first(step->differences); each;
	    each = json_next(each)) {
		const char *path = json_text(each, "path");

		if (scope->file && strcmp(path, "file") == 0)
			return true;
		for (size_t i = 0; i < ARRAY_LENGTH(scope->paths) && scope->paths[i]; i++) {
			if (fnmatch(scope->paths[i], path, 0) == 0)
				return true;
		}
	}
	return (scope->wording && step->verdict == WORDING) ||
	       (scope->extra_output && step->extra_output.len > 0);
}

static enum guess_result judge(const struct step *step, const struct guess *guess)
{
	static const struct guess_scope text = {.wording = true};
	const struct guess_scope *scope = guess->id < 0 ? &text : &scopes[guess->id];
	/*
	 * Some test steps deliberately send a request that localhsm allows but AWS is expected to
	 * reject. Such a step can also test guesses. The rejection is expected, so it doesn't count
	 * as evidence against those guesses.
	 */
	const bool is_explained =
	    guess->id < GUESS_COUNT && step->guesses && strstr(step->guesses, GUESS_LENIENCY_MARK);
	const bool has_local_file = json_string(json_member(step->records[LOCAL], "file"));
	const bool has_recorded_file = json_string(json_member(step->records[RECORDED], "file"));

	if (step->verdict == NOT_COMPARED ||
	    (scope->is_about_output && (step->verdict == LENIENT || step->verdict == TOO_STRICT)))
		return OPEN;
	if (guess->id == GUESS_CLI_EXIT_STATUS)
		return step->responses[LOCAL].status == step->responses[RECORDED].status ? CONFIRMED
											 : REFUTED;
	if ((step->verdict == LENIENT && !is_explained) || step->verdict == TOO_STRICT ||
	    differs_in(step, scope))
		return REFUTED;
	if (scope->file && !(has_local_file && has_recorded_file))
		return has_local_file ? OPEN : UNTESTED;
	return step->verdict == SAME && !scope->is_partly_tested ? CONFIRMED : OPEN;
}

/* Finds the first 'len' bytes of 'argument' in 'text', as a whole word or number. */
static const char *find_argument(const char *text, const char *argument, size_t len)
{
	for (const char *at = text; len > 0 && (at = strchr(at, argument[0])) != NULL; at++) {
		if (strncmp(at, argument, len) == 0 && !isalnum((unsigned char)at[len]) &&
		    (at == text || !isalnum((unsigned char)at[-1])))
			return at;
	}
	return NULL;
}

/*
 * Converts the real cluster's error message ('theirs') into a template, in which "{}" replaces each
 * variable value, such as a username. To identify the values, we compare localhsm's message
 * ('ours') with its own template ('form'). Returns false if the real cluster's message is missing
 * one of the values.
 */
static bool replace_arguments(
    const char *form, const char *ours, const char *theirs, struct bytes *out)
{
	size_t len = strcspn(form, ARGUMENT);

	if (strncmp(ours, form, len) != 0 || strstr(theirs, "{}"))
		return false;
	for (ours += len, form += len; *form != '\0'; form += len) {
		const char *end, *found;

		len = strcspn(++form, ARGUMENT);
		end = len > 0 ? memmem(ours, strlen(ours), form, len) : ours + strlen(ours);
		found = end ? find_argument(theirs, ours, (size_t)(end - ours)) : NULL;
		if (!found)
			return false;
		bytes_append(out, theirs, (size_t)(found - theirs));
		bytes_append_text(out, "{}");
		theirs = found + (end - ours);
		ours = end + len;
	}
	bytes_append_text(out, theirs);
	return true;
}

/*
 * Appends the response's error message in the form that errors.def uses. cloudhsm-cli prints
 * startup errors as 'Error: "MESSAGE"', so the prefix and quotation marks are removed from those.
 */
static void append_message(const struct response *response, struct bytes *out)
{
	static const char frame[] = "Error: \"";
	const struct bytes *text = &response->text;
	const size_t len = strlen(frame);

	if (response->kind == KIND_STARTUP_ERROR && starts_with(bytes_text(text), frame) &&
	    text->len > len && text->data[text->len - 1] == '"')
		bytes_append(out, text->data + len, text->len - len - 1);
	else
		bytes_append_text(out, bytes_text(text));
}

/*
 * Returns true if an error message template is general enough to add to errors.def, localhsm's
 * table of error messages. The template must not contain a username, key label, or ID placeholder
 * from this test, because localhsm couldn't substitute the correct value when it prints the
 * message.
 */
static bool is_usable_template(const char *template)
{
	return *template != '\0' && quoted_is_printable(template) && !strstr(template, "lhprobe") &&
	       !strchr(template, '<') && strlen(template) < ERROR_TEXT_MAX;
}

/*
 * Appends an errors.def line that would reproduce the real cluster's error message. Appends nothing
 * if no such line can be derived.
 */
static void append_line(const struct step *step, struct bytes *line)
{
	const struct response *recorded = &step->responses[RECORDED];
	struct bytes ours = BYTES_INIT, theirs = BYTES_INIT, template = BYTES_INIT;
	struct error form = ERROR_INIT;

	error_raise(&form, step->error, ARGUMENT, ARGUMENT, ARGUMENT, ARGUMENT, ARGUMENT, ARGUMENT);
	append_message(&step->responses[LOCAL], &ours);
	append_message(recorded, &theirs);
	if ((recorded->kind == KIND_STARTUP_ERROR ||
		json_string(json_member(recorded->tree, "data"))) &&
	    replace_arguments(form.text, bytes_text(&ours), bytes_text(&theirs), &template) &&
	    !bytes_failed(&template) && is_usable_template(bytes_text(&template))) {
		bytes_append_format(line, "ERROR(%d, %s, %s, ", (int)step->error,
		    error_name(step->error),
		    recorded->kind == KIND_STARTUP_ERROR ? "CLASS_START" : "CLASS_ANSWER");
		/*
		 * The string is printable, so JSON quoting also produces a valid C string literal.
		 */
		json_print_string(bytes_text(&template), line);
		bytes_append_text(line, ", ");
		json_print_string(error_hint(step->error), line);
		bytes_append_char(line, ')');
	}
	bytes_done(&ours);
	bytes_done(&theirs);
	bytes_done(&template);
}

/*
 * Suggests a corrected line for errors.def, so that localhsm's message for 'error' would match the
 * real cluster's message. If several test steps caused this error and they imply different
 * corrections, nothing is suggested.
 */
static void write_line(
    struct json_writer *out, const struct parity_comparison *comparison, enum error_code error)
{
	struct bytes first = BYTES_INIT, line = BYTES_INIT;
	bool agree = true;

	for (size_t i = 0; agree && i < comparison->n_steps; i++) {
		const struct step *step = &comparison->steps[i];

		if (step->error != error || (step->verdict != WORDING && step->verdict != SAME))
			continue;
		bytes_clear(&line);
		append_line(step, &line);
		if (first.len == 0)
			bytes_append_text(&first, bytes_text(&line));
		agree = step->verdict == WORDING && line.len > 0 &&
			strcmp(bytes_text(&first), bytes_text(&line)) == 0;
	}
	if (agree)
		json_write_optional(out, "line", bytes_text(&first));
	out->failed |= bytes_failed(&first) || bytes_failed(&line);
	bytes_done(&first);
	bytes_done(&line);
}

/*
 * Writes whether the real cluster confirmed or refuted one guess. Writes nothing if no step tests
 * the guess.
 */
static void write_guess(
    struct json_writer *out, const struct parity_comparison *comparison, const struct guess *guess)
{
	enum guess_result result = UNTESTED;
	size_t i = 0;

	while (i < comparison->n_steps && !depends_on_guess(&comparison->steps[i], guess))
		i++;
	if (i == comparison->n_steps)
		return;
	json_write_object(out, NULL);
	json_write_text(out, "name", guess->name);
	json_write_text(out, "kind", guess->kind);
	json_write_text(out, "text", guess->text);
	json_write_array(out, "steps");
	for (; i < comparison->n_steps; i++) {
		const struct step *step = &comparison->steps[i];

		if (!depends_on_guess(step, guess))
			continue;
		json_write_text(out, NULL, step->name);
		if (judge(step, guess) > result)
			result = judge(step, guess);
	}
	json_write_end(out);
	json_write_text(out, "result", results[result]);
	if (guess->id < 0)
		write_line(out, comparison, guess->error);
	json_write_end(out);
}

/* Returns true if the real cluster worded this error differently in any step. */
static bool is_reworded(const struct parity_comparison *comparison, enum error_code error)
{
	for (size_t i = 0; i < comparison->n_steps; i++) {
		if (comparison->steps[i].error == error && comparison->steps[i].verdict == WORDING)
			return true;
	}
	return false;
}

void parity_write_guesses(struct json_writer *out, const struct parity_comparison *comparison)
{
	json_write_array(out, "guesses");
	for (enum guess_id id = 0; id < GUESS_COUNT; id++)
		write_guess(out, comparison,
		    &(struct guess){guess_name(id), "behaviour", guess_text(id), (int)id});
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		const enum error_code code = error_at(i);

		/* A recording can also refute wording that an older source had settled. */
		if (error_is_guess(code) || is_reworded(comparison, code))
			write_guess(out, comparison,
			    &(struct guess){error_name(code), "text", error_text(code), -1, code});
	}
	for (int i = 0; i < LENIENCY_COUNT; i++) {
		write_guess(out, comparison,
		    &(struct guess){
			leniencies[i].name, "leniency", leniencies[i].assumption, GUESS_COUNT + i});
	}
	json_write_end(out);
}

void parity_write_leniencies(struct json_writer *out, const struct step *step)
{
	json_write_array(out, "leniencies");
	for (int i = 0; i < LENIENCY_COUNT; i++) {
		if (is_in_journal(step, GUESS_COUNT + i))
			json_write_text(out, NULL, leniencies[i].name);
	}
	json_write_end(out);
}

const char *parity_describe_leniency(const char *name)
{
	for (int i = 0; i < LENIENCY_COUNT; i++) {
		if (strcmp(leniencies[i].name, name) == 0)
			return leniencies[i].what;
	}
	return name;
}
