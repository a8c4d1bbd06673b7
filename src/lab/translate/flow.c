/*
 * Determines whether a shell script reads a command's output. The output is traced to the nearest
 * enclosing pipe, command substitution, or file redirection. If the command is in a function, the
 * trace continues at each call to that function. A file counts as read if the script mentions it
 * for any purpose other than writing.
 */
#include "lab/translate/flow.h"

#include <ctype.h>
#include <string.h>

#define BUDGET ((size_t)1 << 29)
#define MENTION_COST 256
#define CALLERS_MAX 1024

/*
 * The commands whose output must be traced. A command stays in the list after it is processed, so
 * that recursive shell functions can't cause an infinite loop.
 */
struct work_list {
	size_t commands[CALLERS_MAX];
	size_t count;
};

void flow_init(struct flow *flow, const char *text)
{
	*flow = (struct flow){.text = text, .end = text + strlen(text), .budget = BUDGET};
	flow->is_too_complex = !outline_read(text, &flow->outline);
}

void flow_done(struct flow *flow)
{
	pool_done(&flow->outline.pool);
}

static bool charge_budget(struct flow *flow, size_t cost)
{
	flow->is_too_complex = flow->is_too_complex || cost > flow->budget;
	flow->budget -= flow->is_too_complex ? 0 : cost;
	return !flow->is_too_complex;
}

static bool is_in_name(char character)
{
	return isalnum((unsigned char)character) || character == '_';
}

static bool follows(const struct flow *flow, const char *at, const char *characters)
{
	return at > flow->text && strchr(characters, at[-1]);
}

/* Returns the next occurrence of 'name' as a whole word, or NULL if there is none. */
static const char *next_mention(struct flow *flow, struct span name, const char *from)
{
	while (name.len > 0 && from < flow->end) {
		const char *at = memmem(from, (size_t)(flow->end - from), name.at, name.len);

		if (!charge_budget(
			flow, (size_t)((at ? at : flow->end) - from) + name.len + MENTION_COST) ||
		    !at)
			return NULL;
		if (!is_in_name(at[name.len]) &&
		    (at == flow->text || !is_in_name(*at) || !is_in_name(at[-1])))
			return at;
		from = at + 1;
	}
	return NULL;
}

/*
 * Returns the file name or variable name at the end of a path, so that different spellings of the
 * path can be matched. For example, "$dir"/keys.txt yields keys.txt, and "${out}" yields out.
 */
static struct span last_name(struct span path)
{
	const char *end = path.at + path.len, *start;

	while (end > path.at && !is_in_name(end[-1]))
		end--;
	start = end;
	while (start > path.at && (is_in_name(start[-1]) || start[-1] == '.'))
		start--;
	return (struct span){start, (size_t)(end - start)};
}

static bool contains(struct span span, const char *at)
{
	return span.len > 0 && at >= span.at && at < span.at + span.len;
}

static bool is_in_comment(struct flow *flow, const char *at)
{
	const char *line = at;

	while (line > flow->text && line[-1] != '\n')
		line--;
	return charge_budget(flow, (size_t)(at - line)) && line[strspn(line, " \t")] == '#';
}

/*
 * 'at' points to a file name in the shell script. Returns true if the command that contains that
 * name might read the file.
 */
static bool may_read(struct flow *flow, const char *at)
{
	const struct outline_command *commands = flow->outline.commands;
	const size_t last = outline_find(&flow->outline, at);

	for (size_t i = last; i != 0; i = commands[i].parent) {
		if (contains(commands[i].output, at) || contains(commands[i].errors, at))
			return false;
	}
	if (at < commands[last].end && !commands[last].is_captured &&
	    span_is_among(commands[last].name, " chmod chown echo printf rm touch trap "))
		return false;
	return !is_in_comment(flow, at);
}

/*
 * Returns true if some other command in the script mentions 'name' and might read that file. 'name'
 * is a file name, or the name of a shell variable that contains one.
 */
static bool is_name_read(struct flow *flow, struct span name)
{
	const bool is_variable = follows(flow, name.at, "${");

	for (const char *at = flow->text; (at = next_mention(flow, name, at)); at += name.len) {
		if (at != name.at && (!is_variable || follows(flow, at, "${")) &&
		    may_read(flow, at))
			return true;
	}
	return false;
}

/*
 * Returns true if the script might read the file 'path'. If 'path' is a shell variable, the file
 * names that the script assigns to the variable are checked too.
 */
static bool is_file_read(struct flow *flow, struct span path)
{
	const struct span name = last_name(path);

	if (span_is_among(path, " /dev/null /dev/stderr /dev/tty "))
		return false;
	if (is_name_read(flow, name))
		return true;
	for (const char *at = flow->text; (at = next_mention(flow, name, at)); at += name.len) {
		const char *value = at + name.len + 1;
		struct span assigned = {value, value[-1] == '=' ? strcspn(value, " \t\r\n;") : 0};

		if (charge_budget(flow, assigned.len) && !memchr(value, '(', assigned.len) &&
		    is_name_read(flow, last_name(assigned)))
			return true;
	}
	return false;
}

static void add_to_work_list(struct flow *flow, struct work_list *work_list, size_t command)
{
	for (size_t i = 0; i < work_list->count; i++) {
		if (work_list->commands[i] == command)
			return;
	}
	if (work_list->count == CALLERS_MAX)
		flow->is_too_complex = true;
	else
		work_list->commands[work_list->count++] = command;
}

/*
 * Adds a function's callers to the work list. Any mention of the name counts as a call, because a
 * function can be passed as an argument, as in "retry find_key".
 */
static void add_callers(struct flow *flow, struct work_list *work_list, struct span name)
{
	for (const char *at = flow->text; (at = next_mention(flow, name, at)); at += name.len) {
		if (at != name.at && !follows(flow, at, "$") && !is_in_comment(flow, at))
			add_to_work_list(flow, work_list, outline_find(&flow->outline, at));
	}
}

/*
 * Returns true if the script redirects all of its output with "exec >file", and also reads the
 * redirected output.
 */
static bool is_script_read(struct flow *flow)
{
	for (size_t i = 1; charge_budget(flow, 1) && i < flow->outline.count; i++) {
		const struct outline_command *command = &flow->outline.commands[i];

		if (span_is_among(command->name, " exec ") &&
		    command->end == command->name.at + command->name.len &&
		    (command->is_captured ||
			(command->output.len > 0 && is_file_read(flow, command->output))))
			return true;
	}
	return false;
}

static bool is_output_read(struct flow *flow, struct work_list *work_list, size_t index)
{
	for (; index != 0; index = flow->outline.commands[index].parent) {
		const struct outline_command *command = &flow->outline.commands[index];

		if (command->output.len > 0 && !span_is_among(command->output, " /dev/stdout "))
			return is_file_read(flow, command->output);
		if (command->is_captured)
			return true;
		if (command->is_function) {
			add_callers(flow, work_list, command->name);
			return false;
		}
	}
	if (!flow->is_script_checked)
		flow->is_script_read = is_script_read(flow);
	flow->is_script_checked = true;
	return flow->is_script_read;
}

enum flow_result flow_follow(struct flow *flow, const char *at)
{
	struct work_list work_list = {{outline_find(&flow->outline, at)}, 1};

	for (size_t i = 0; !flow->is_too_complex && i < work_list.count; i++) {
		if (is_output_read(flow, &work_list, work_list.commands[i]) &&
		    !flow->is_too_complex)
			return FLOW_READ;
	}
	return flow->is_too_complex ? FLOW_UNKNOWN : FLOW_UNREAD;
}
