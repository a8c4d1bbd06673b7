/*
 * Translates a script line by line, replacing Client SDK 3 commands and copying all other text.
 *
 * The translator has two modes. In shell mode, it searches each line for calls to key_mgmt_util and
 * cloudhsm_mgmt_util. In session mode, it treats each line as a command typed at the prompt of one
 * of those tools. Session mode also applies inside a here-document that is passed to either tool.
 */
#include "lab/translate.h"

#include "lab/translate/flow.h"
#include "lab/translate/leftovers.h"
#include "lab/translate/rule.h"
#include "lab/translate/words.h"

#include <stdio.h>
#include <string.h>

#define STANDARD_SERVERS_FILE "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"

struct script {
	struct translation *translation;
	const char *at, *end; /* The start and end of the current line. */
	const char *heredoc;  /* The first "<<" in the current line, or NULL. */
	/*
	 * In an interactive Client SDK 3 session, this is a bit mask of the tools that the commands
	 * may belong to. It is 0 while ordinary shell code is being translated.
	 */
	unsigned tools;
	char delimiter[64]; /* The delimiter of the current here-document, or an empty string. */
	bool expands;       /* True if the shell expands variables in the here-document. */
	/* The tool to assume if a command exists in both key_mgmt_util and cloudhsm_mgmt_util. */
	enum old_tool last_tool;
	size_t n_replaced;
	/*
	 * Number of upcoming script lines that contain passwords. Such lines follow a command with
	 * the -hpswd option, which prompts for the password.
	 */
	size_t passwords;
	struct flow flow;
	struct bytes kmu_address; /* The argument of the latest 'configure -a', as it was typed. */
	bool has_cmu_address; /* True if 'configure --cmu' has since selected another address. */
	bool has_kmu_call;
	bool has_own_configure; /* True if the script defines a function named 'configure'. */
};

static void copy(struct script *script, const char *from, const char *to)
{
	bytes_append(&script->translation->text, from, (size_t)(to - from));
}

static void flag_for_user(struct script *script, const char *reason)
{
	translate_note(script->translation, "%s", reason);
	script->translation->n_open++;
}

/*
 * Translates the Client SDK 3 command that starts at words->at[first], and appends the result to
 * the translated script. On failure, adds a warning and returns false.
 */
static bool replace(
    struct script *script, struct rule_step *step, const struct script_words *words, size_t first)
{
	const struct old_words typed = {
	    words->at + first, words->count - first, step->program != NULL, step->expands};
	struct error err = ERROR_INIT;
	int rc = words->is_cut ? error_raisef(&err, ERR_USAGE,
				     "The command was not translated "
				     "because it has more than %d "
				     "arguments",
				     SCRIPT_WORDS_MAX)
			       : script->translation->grammar->parse(
				     step->tool, &typed, translate_command, step, &err);

	if (rc == 0 && !step->has_command)
		rc = error_raise(&err, ERR_USAGE,
		    "This 'singlecmd' call to key_mgmt_util was not translated because no command "
		    "follows loginHSM");
	if (rc == 0 && bytes_failed(&step->text))
		rc = error_raise(&err, ERR_MEMORY);
	if (rc == 0) {
		bytes_append_text(&script->translation->text, bytes_text(&step->text));
		script->translation->n_open += step->needs_manual_work ? 1 : 0;
		script->n_replaced++;
	} else {
		flag_for_user(script, err.text);
	}
	bytes_wipe(&step->text);
	return rc == 0;
}

static void flag_leftover(struct script *script)
{
	flag_for_user(script, "This line refers to Client SDK 3, but it could not be "
			      "translated. Update the line by hand");
}

/* Returns the text that has been added to the translated script since it had the length 'from'. */
static const char *text_since(const struct script *script, size_t from)
{
	const struct bytes *text = &script->translation->text;

	return from < text->len && !bytes_failed(text) ? bytes_text(text) + from : "";
}

static bool line_is(const char *line, const char *word)
{
	line += strspn(line, SCRIPT_BLANKS);
	if (strncmp(line, word, strlen(word)) != 0)
		return false;
	line += strlen(word);
	return strchr("\n", line[strspn(line, SCRIPT_BLANKS)]) != NULL;
}

static bool is_comment_or_blank(const char *line)
{
	return strchr("#\n", line[strspn(line, SCRIPT_BLANKS)]) != NULL;
}

/*
 * Returns 'line' without any leading key_mgmt_util or cloudhsm_mgmt_util prompt, which may have
 * been pasted from a terminal. If there is a prompt, sets *tools to the corresponding tool.
 */
static const char *skip_prompt(const struct old_grammar *grammar, const char *line, unsigned *tools)
{
	line += strspn(line, SCRIPT_BLANKS);
	for (unsigned tool = KMU; tool <= CMU; tool++) {
		const char *prompt = grammar->prompt((enum old_tool)tool);
		size_t len = strcspn(prompt, " ");

		if (strncmp(line, prompt, len) == 0) {
			*tools = tool;
			return line + len + strspn(line + len, SCRIPT_BLANKS);
		}
	}
	return line;
}

static bool has_command(const struct old_grammar *grammar, enum old_tool tool, const char *line)
{
	size_t len = strcspn(line, SCRIPT_BLANKS "\n");
	const char *name;

	for (size_t i = 0; (name = grammar->command(tool, i)) != NULL; i++) {
		if (strlen(name) == len && strncmp(name, line, len) == 0)
			return true;
	}
	return false;
}

/*
 * Returns a bit mask of the tools that a command may belong to: key_mgmt_util (KMU),
 * cloudhsm_mgmt_util (CMU), or both. If both tools have a command with this name, the first
 * argument decides, because only KMU's arguments begin with a dash.
 */
static unsigned tools_of(const struct old_grammar *grammar, const struct script_words *words)
{
	if (!has_command(grammar, KMU, words->at[0]))
		return CMU;
	if (!has_command(grammar, CMU, words->at[0]))
		return KMU;
	if (words->count == 1)
		return KMU | CMU;
	return words->at[1][0] == '-' ? KMU : CMU;
}

static void translate_session_command(struct script *script)
{
	struct rule_step step = {
	    script->translation, .expands = script->expands, .is_in_heredoc = script->expands};
	size_t before = script->translation->text.len;
	unsigned tools = script->tools;
	const char *substitution;
	struct script_words words;

	script_words_of_line(&words, skip_prompt(script->translation->grammar, script->at, &tools));
	if (words.count == 0)
		return;
	if (tools == (KMU | CMU))
		tools = tools_of(script->translation->grammar, &words);
	if (tools != (KMU | CMU))
		script->last_tool = (enum old_tool)tools;
	step.tool = script->last_tool;
	if (!replace(script, &step, &words, 0))
		copy(script, script->at, script->end);
	else if (script->translation->text.len > before)
		copy(script, words.end, script->end);
	script_words_done(&words);
	substitution = strpbrk(text_since(script, before), "(`");
	if (script->expands && substitution && leftovers_exist(substitution))
		flag_leftover(script);
}

static bool is_no(const char *line)
{
	return line_is(line, "n") || line_is(line, "N");
}

static bool is_yes(const char *line)
{
	return line_is(line, "y") || line_is(line, "Y");
}

static bool mentions(const struct script *script, const char *text)
{
	return memmem(script->at, (size_t)(script->end - script->at), text, strlen(text)) != NULL;
}

/*
 * Returns the number of lines after the current command that contain passwords (0, 1, or 2). The
 * -hpswd option makes a Client SDK 3 tool prompt for the password, and newer versions prompt twice
 * for a new password.
 */
static size_t count_passwords(const struct script *script)
{
	const struct old_grammar *grammar = script->translation->grammar;
	const char *first = script->end, *second = first + script_line_length(first);
	const size_t len = (size_t)(second - first);
	unsigned tools = 0;
	const char *next = skip_prompt(grammar, first, &tools);

	if (!mentions(script, "-hpswd") || len == 0 || tools != 0 ||
	    has_command(grammar, KMU, next) || has_command(grammar, CMU, next) || is_yes(next) ||
	    is_no(next) || line_is(next, script->delimiter))
		return 0;
	return strncmp(first, second, len) == 0 ? 2 : 1;
}

static bool is_declined(const struct script *script)
{
	const char *answer = script->end;

	for (size_t i = 0; i < script->passwords; i++)
		answer += script_line_length(answer);
	return is_no(answer + strspn(answer, SCRIPT_BLANKS "\n"));
}

static void translate_session_entry(struct script *script)
{
	script->passwords = count_passwords(script);
	if (is_declined(script)) {
		translate_note(script->translation,
		    "This command was omitted because the script cancels it "
		    "by entering 'n' at the confirmation prompt");
		return;
	}
	translate_session_command(script);
	if (script->passwords > 0)
		flag_for_user(script, "The script enters a password at the -hpswd prompt, but "
				      "cloudhsm-cli prompts for passwords only on a terminal. The "
				      "password was omitted from the translation. Add the "
				      "--password option to the translated command");
}

/*
 * Translates one line of an interactive session. Replies to y/n prompts are dropped, because
 * cloudhsm-cli doesn't ask for confirmation.
 */
static void translate_session_line(struct script *script)
{
	if (script->delimiter[0] != '\0' && line_is(script->at, script->delimiter)) {
		script->tools = 0;
		copy(script, script->at, script->end);
	} else if (script->passwords > 0) {
		script->passwords--;
	} else if (is_comment_or_blank(script->at)) {
		copy(script, script->at, script->end);
	} else if (!is_yes(script->at) && !is_no(script->at)) {
		translate_session_entry(script);
	}
}

/* Returns true if 'word' is 'text', with or without quotes around it. */
static bool is_spelled(const char *word, const char *text)
{
	word += strspn(word, "'\"\\");
	if (strncmp(word, text, strlen(text)) != 0)
		return false;
	word += strlen(text);
	return word[strspn(word, "'\"")] == '\0';
}

/* Returns true if 'word' is the file name 'name' or a path to such a file. Quotes are ignored. */
static bool is_named(const char *word, const char *name)
{
	return !strchr(word, '=') && is_spelled(basename(word), name);
}

/* Appends a path that is_named() has accepted, with another file name but the same quotes. */
static void append_renamed(const char *path, const char *name, struct bytes *out)
{
	const char *old = basename(path) + strspn(basename(path), "'\"\\");

	bytes_append(out, path, (size_t)(old - path));
	bytes_append_format(out, "%s%s", name, old + strcspn(old, "'\""));
}

/* The two Client SDK 3 tools can use different clusters, but their translations share one. */
static void check_shared_cluster(struct script *script)
{
	if (!script->has_cmu_address || !script->has_kmu_call)
		return;
	script->has_cmu_address = false;
	flag_for_user(script,
	    "'configure --cmu <IP>' doesn't affect key_mgmt_util, but its translation selects "
	    "the cluster for all commands. Check that both tools used the same cluster");
}

/* Appends the path of cloudhsm-cli that replaces 'program', which is how the script calls 'tool'.
 */
static void append_cli(
    struct script *script, enum old_tool tool, const char *program, struct bytes *out)
{
	script->has_kmu_call |= tool == KMU;
	check_shared_cluster(script);
	if (is_named(program, script->translation->grammar->name(tool))) {
		append_renamed(program, "cloudhsm-cli", out);
		return;
	}
	bytes_append_text(
	    out, strstr(program, SERVICE_BIN) ? SERVICE_BIN "cloudhsm-cli" : "cloudhsm-cli");
	flag_for_user(script,
	    "The shell computes the path of the Client SDK 3 tool, so its directory is "
	    "unknown. Check that the translated line finds cloudhsm-cli");
}

static bool begin_session(
    struct script *script, enum old_tool tool, const struct script_words *words)
{
	const char *at = script->heredoc;

	append_cli(script, tool, words->at[0], &script->translation->text);
	bytes_append_text(&script->translation->text, " interactive");
	script->n_replaced++;
	if (tool == CMU && !is_spelled(words->at[1], STANDARD_SERVERS_FILE))
		flag_for_user(script,
		    "The configuration file of cloudhsm_mgmt_util was omitted, so the "
		    "translated commands might change another cluster. Select that file's "
		    "cluster with configure-cli, or add --cluster-id to each command");
	if (!at || at[2] == '<') {
		flag_for_user(script, "This line starts an interactive session that reads commands "
				      "from standard input. You must translate those commands "
				      "separately");
		return true;
	}
	script->heredoc = NULL;
	at += strspn(at, "<-" SCRIPT_BLANKS);
	script->expands = strspn(at, "'\"\\") == 0;
	at += strspn(at, "'\"\\");
	(void)snprintf(script->delimiter, sizeof(script->delimiter), "%.*s",
	    (int)strcspn(at, SCRIPT_BLANKS "\n'\";&|<>)"), at);
	script->tools = tool;
	return true;
}

static bool defines_function(const struct script *script, const char *name)
{
	const struct outline *outline = &script->flow.outline;

	for (size_t i = 0; i < outline->count; i++) {
		const struct span *defined = &outline->commands[i].name;

		if (outline->commands[i].is_function && defined->len == strlen(name) &&
		    strncmp(defined->at, name, defined->len) == 0)
			return true;
	}
	return false;
}

static bool replace_configure(struct script *script, const struct script_words *words)
{
	const char *option = words->count == 3 ? words->at[1] : "";

	if (strcmp(option, "-a") == 0) {
		bytes_clear(&script->kmu_address);
		bytes_append_text(&script->kmu_address, words->at[2]);
	} else if (strcmp(option, "--cmu") != 0) {
		/* Elsewhere, the name might belong to another program, such as autoconf's script.
		 */
		if (strstr(words->at[0], SERVICE_BIN))
			flag_for_user(script,
			    "Only the -a and --cmu options of the configure tool can be "
			    "translated. You need to configure only one HSM, because "
			    "cloudhsm-cli discovers the other HSMs automatically");
		return false;
	}
	append_renamed(words->at[0], "configure-cli", &script->translation->text);
	bytes_append_format(&script->translation->text, " -a %s", words->at[2]);
	script->n_replaced++;
	script->has_cmu_address = strcmp(bytes_text(&script->kmu_address), words->at[2]) != 0;
	check_shared_cluster(script);
	return true;
}

static bool replace_singlecmd(
    struct script *script, const struct script_words *words, const char *start)
{
	const struct outline *outline = &script->flow.outline;
	struct rule_step step = {script->translation, KMU, .expands = true};
	struct bytes program = BYTES_INIT;
	bool is_replaced;

	/* The outline has no commands for a here-document, such as the input of ssh. */
	step.is_in_heredoc = !script->flow.is_too_complex &&
			     start >= outline->commands[outline_find(outline, start)].end;
	append_cli(script, KMU, words->at[0], &program);
	step.program = bytes_text(&program);
	step.text.failed = bytes_failed(&program);
	is_replaced = replace(script, &step, words, 2);
	bytes_done(&program);
	return is_replaced;
}

static bool replace_call(struct script *script, const struct script_words *words, const char *start)
{
	const char *program = words->at[0], *next = words->count > 1 ? words->at[1] : "";
	bool is_variable = program[strspn(program, "\"")] == '$';

	if ((is_variable || is_named(program, "key_mgmt_util")) && strcmp(next, "singlecmd") == 0)
		return replace_singlecmd(script, words, start);
	if (words->count == 1 && is_named(program, "key_mgmt_util"))
		return begin_session(script, KMU, words);
	if (words->count == 2 && (is_named(program, "cloudhsm_mgmt_util") ||
				     (is_variable && is_named(next, "cloudhsm_mgmt_util.cfg"))))
		return begin_session(script, CMU, words);
	return is_named(program, "configure") &&
	       !(script->has_own_configure && !strchr(program, '/')) &&
	       replace_configure(script, words);
}

/* Returns true if the command that ends at 'end' writes to a pipe or a command substitution. */
static bool is_read(const char *end)
{
	end += strspn(end, SCRIPT_BLANKS "12>&");
	return (end[0] == '|' && end[1] != '|') || end[0] == ')' || end[0] == '`';
}

/*
 * Warns if the script reads a translated command's output, because cloudhsm-cli's output has a
 * different format. is_read() first looks for a pipe or command substitution on the command's own
 * line. This is needed because flow_follow() doesn't analyze commands inside here-documents.
 */
static void check_readers(struct script *script, const char *start, const char *end)
{
	const enum flow_result result =
	    is_read(end) ? FLOW_READ : flow_follow(&script->flow, start);

	if (result == FLOW_READ)
		flag_for_user(script, "The script reads the output of this command, but "
				      "cloudhsm-cli prints its output as JSON. Update the code "
				      "that parses the output");
	if (result == FLOW_UNKNOWN)
		flag_for_user(script, "The script is too long or too deeply nested to analyze. "
				      "Check whether the script parses the output of this command, "
				      "because cloudhsm-cli prints its output as JSON");
}

static bool mentions_any(const struct script *script, const char *const *texts)
{
	while (*texts && !mentions(script, *texts))
		texts++;
	return *texts != NULL;
}

/* Returns true if the line uses a command such as grep to search for Client SDK 3 output text. */
static bool searches_for_old_output(const struct script *script)
{
	static const char *const searches[] = {
	    "grep", "awk ", "sed ", "expect", "=~", "*\"", "*'", NULL};
	static const char *const words[] = {"Cfm2", "Cfm3", "HSM Return", "HSM Error",
	    "Cluster Error Status", "Cluster Status:", "Node id ", "Key Handle", "key handle",
	    "keys present", "keys matched", "matching keys", "keys found", "users found",
	    "OBJ_ATTR_", "success on server", "failed on server", "E2E enabled", "continue(y/n)",
	    "(R/I/A)", "user is already created", NULL};

	return mentions_any(script, searches) && mentions_any(script, words);
}

/*
 * Warns if a translated line looks like a crontab entry and calls printf. Cron would treat the % in
 * the format string as a newline.
 */
static void check_crontab(struct script *script, size_t from)
{
	const char *line = text_since(script, from);

	if (strspn(line, "0123456789*") > 0 && strstr(line, "$(printf "))
		flag_for_user(script, "If this line is in a crontab, escape each % as \\%, because "
				      "cron treats % as a newline");
}

static void replace_calls(struct script *script)
{
	const char *copied = script->at, *from = script->at;
	struct script_scanner scanner;

	script->heredoc = memmem(script->at, (size_t)(script->end - script->at), "<<", 2);
	script_scanner_init(&scanner, script->at, script->end);
	while (script_next_command(&scanner, from)) {
		struct script_words words;

		copy(script, copied, scanner.at);
		copied = scanner.at;
		from = scanner.at + 1;
		script_words_of_command(&words, &scanner);
		if (words.count > 0 && replace_call(script, &words, scanner.at)) {
			copied = from = words.end;
			check_readers(script, scanner.at, words.end);
		}
		script_words_done(&words);
	}
	copy(script, copied, script->end);
	if (script_is_too_deep(&scanner))
		flag_for_user(script, "This line has more than 30 levels of nested quotes and "
				      "brackets, so the rest of the line was not translated");
}

static void translate_shell_line(struct script *script)
{
	const size_t n_replaced = script->n_replaced, n_open = script->translation->n_open;
	size_t from = script->translation->text.len;
	bool has_tool = !is_comment_or_blank(script->at) &&
			(mentions(script, "_mgmt_util") || mentions(script, "singlecmd") ||
			    mentions(script, "cloudhsm-client"));

	if (has_tool || mentions(script, "configure"))
		replace_calls(script);
	else
		copy(script, script->at, script->end);
	if (has_tool)
		check_crontab(script, from);
	if (script->n_replaced > n_replaced) {
		if (leftovers_exist(text_since(script, from)))
			flag_for_user(script, "Part of this line still refers to Client SDK 3. "
					      "Update that part by hand");
		return;
	}
	if (script->translation->n_open > n_open || is_comment_or_blank(script->at))
		return;
	if (has_tool && mentions(script, "spawn"))
		flag_for_user(script,
		    "This expect script waits for output from a Client SDK 3 tool. You "
		    "must rewrite the script by hand");
	else if (has_tool || leftovers_exist(text_since(script, from)))
		flag_leftover(script);
	else if (searches_for_old_output(script))
		flag_for_user(script, "This line searches for Client SDK 3 output that "
				      "cloudhsm-cli does not print. Update the search pattern");
}

bool translate_is_session(const struct old_grammar *grammar, const char *text)
{
	unsigned tools = 0;

	if (strncmp(text, "#!", 2) == 0)
		return false;
	while (*text != '\0' && is_comment_or_blank(text))
		text += script_line_length(text);
	text = skip_prompt(grammar, text, &tools);
	return tools != 0 || has_command(grammar, KMU, text) || has_command(grammar, CMU, text);
}

/* Translates every line of 'text', and returns the number of commands that were replaced. */
static size_t translate_lines(struct translation *translation, const char *text, unsigned tools)
{
	struct script script = {translation, text, .tools = tools, .last_tool = KMU};

	flow_init(&script.flow, text);
	script.has_own_configure = defines_function(&script, "configure");
	while (*script.at != '\0') {
		script.end = script.at + script_line_length(script.at);
		if (script.tools != 0)
			translate_session_line(&script);
		else
			translate_shell_line(&script);
		for (; script.at < script.end; script.at++) {
			if (*script.at == '\n' && translation->line > 0)
				translation->line++;
		}
	}
	flow_done(&script.flow);
	bytes_done(&script.kmu_address);
	return script.n_replaced;
}

void translate_script(struct translation *translation, const char *script)
{
	size_t count;

	translation->line = 1;
	count = translate_lines(translation, script,
	    translate_is_session(translation->grammar, script) ? KMU | CMU : 0);
	translation->line = 0;
	if (count == 0 && translation->notes.len == 0)
		translate_note(translation, "The input does not contain any key_mgmt_util or "
					    "cloudhsm_mgmt_util commands");
}

void translate_line(struct translation *translation, const char *line)
{
	bool is_shell =
	    !translate_is_session(translation->grammar, line) &&
	    (strstr(line, "_mgmt_util") || strstr(line, SERVICE_BIN) || leftovers_exist(line));

	if (translate_lines(translation, line, is_shell ? 0 : KMU | CMU) == 0)
		bytes_wipe(&translation->text);
}

void translation_done(struct translation *translation)
{
	bytes_wipe(&translation->text);
	bytes_done(&translation->notes);
}
