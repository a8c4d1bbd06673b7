/* report: what was done in the estate since its journal began, and what it means for the real
 * service. */
#include "report/rehearsal.h"

#include "commands/localhsm/commands.h"

#include "base/array.h"
#include "base/error.h"
#include "base/time.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/reply-nodes.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A guess: a single command opens connections and logs in first. */
#define CALLS_A_SECOND 1
#define CALLS_A_SECOND_MAX 10000

enum option { OPT_OUTPUT, OPT_ALL, OPT_PRICE, OPT_CALLS_PER_SECOND };
enum output { OUTPUT_TEXT, OUTPUT_MARKDOWN, OUTPUT_HTML, OUTPUT_JSON };

static const struct option_choice outputs[] = {
    [OUTPUT_TEXT] = {"text", "For a terminal", NULL},
    [OUTPUT_MARKDOWN] = {"markdown", "For a ticket", NULL},
    [OUTPUT_HTML] = {"html", "One file for a browser", NULL},
    [OUTPUT_JSON] = {"json", "For a script: each command, with its answer", NULL},
};

static const struct option_spec options[] = {
    [OPT_OUTPUT] =
	{
	    .name = "output",
	    .type = OPTION_ENUM,
	    .choices = outputs,
	    .n_choices = ARRAY_LENGTH(outputs),
	    .default_text = "text on a terminal, otherwise json",
	    .help = "Format of the report",
	},
    [OPT_ALL] =
	{
	    .name = "all",
	    .type = OPTION_FLAG,
	    .help = "Show every command. By default, repeats of a command are shown once",
	},
    [OPT_PRICE] =
	{
	    .name = "price",
	    .type = OPTION_STRING,
	    .metavar = "PRICE",
	    .flags = OPTION_NOT_EMPTY,
	    .help = "Hourly price of an HSM, such as 1.45, for the cost estimate",
	},
    [OPT_CALLS_PER_SECOND] =
	{
	    .name = "calls-per-second",
	    .type = OPTION_U64,
	    .metavar = "NUMBER",
	    .min = 1,
	    .max = CALLS_A_SECOND_MAX,
	    .default_text = "1",
	    .help = "Number of cloudhsm-cli commands that AWS handles per second",
	},
};

static const struct example examples[] = {
    {"Show the changes and refusals of a rehearsal", "report"},
    {"Write it for a change board, with the costs of the HSMs",
	"report --output html --price 1.45"},
};

static const struct reply_node change_fields[] = {
    {.name = "what", .type = REPLY_STRING},
    OPTIONAL_STRING("cluster-id"),
    OPTIONAL_STRING("name"),
    OPTIONAL_STRING("label"),
    {.name = "hsms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
};
static const struct reply_node change_node = OBJECT_NODE("", change_fields);

static const struct reply_node text_node = {.name = "", .type = REPLY_STRING};

static const struct reply_node command_fields[] = {
    {.name = "time", .type = REPLY_STRING},
    {.name = "program", .type = REPLY_STRING},
    {.name = "line", .type = REPLY_STRING},
    {.name = "status", .type = REPLY_NUMBER},
    OPTIONAL_STRING("refusal"),
    LIST_NODE("changes", &change_node),
    LIST_NODE("guesses", &text_node),
    {.name = "seconds", .type = REPLY_NUMBER},
    {.name = "answer", .type = REPLY_STRING},
};
static const struct reply_node command_node = OBJECT_NODE("", command_fields);

static const struct reply_node difference_fields[] = {
    {.name = "cluster-id", .type = REPLY_STRING},
    OPTIONAL_STRING("username"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "before", .type = REPLY_NUMBER},
    {.name = "after", .type = REPLY_NUMBER},
};
static const struct reply_node difference_node = OBJECT_NODE("", difference_fields);

static const struct reply_node guess_fields[] = {
    OPTIONAL_STRING("guess"),
    OPTIONAL_STRING("refusal"),
    {.name = "commands", .type = REPLY_NUMBER},
};
static const struct reply_node guess_node = OBJECT_NODE("", guess_fields);

static const struct reply_node members[] = {
    {.name = "journal", .type = REPLY_STRING},
    {.name = "began", .type = REPLY_STRING},
    {.name = "refused", .type = REPLY_NUMBER},
    {.name = "seconds", .type = REPLY_NUMBER},
    {.name = "hsm-hours", .type = REPLY_NUMBER},
    {.name = "cost", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    LIST_NODE("commands", &command_node),
    LIST_NODE("changes-without-command", &change_node),
    LIST_NODE("differences", &difference_node),
    LIST_NODE("guesses", &guess_node),
};

static const struct reply_node answer = OBJECT_NODE("", members);

/* A price is digits, with digits after a point. */
static bool read_price(const char *text, double *price)
{
	size_t whole = strspn(text, "0123456789");
	size_t rest = text[whole] == '.' ? strspn(text + whole + 1, "0123456789") : 0;

	*price = 0;
	if (whole == 0 || whole > 9 || rest > 9 ||
	    text[whole + (text[whole] == '.') + rest] != '\0' || (text[whole] == '.' && rest == 0))
		return false;
	for (size_t i = 0; i < whole; i++)
		*price = *price * 10 + (text[i] - '0');
	for (size_t i = 0; i < rest; i++)
		*price += (text[whole + 1 + i] - '0') / pow(10, (double)i + 1);
	return true;
}

static int check(const struct args *args, struct error *err)
{
	const char *price = args_text(args, OPT_PRICE);
	double value;

	return !price || read_price(price, &value)
		   ? 0
		   : error_raisef(
			 err, ERR_USAGE, "--price takes a number such as 1.45, without a currency");
}

void report_span(int64_t microseconds, char text[SPAN_MAX])
{
	long long seconds = microseconds / USEC_PER_SEC, minutes = seconds / 60;

	if (minutes >= 60)
		(void)snprintf(text, SPAN_MAX, "%lld h %lld min", minutes / 60, minutes % 60);
	else if (minutes > 0)
		(void)snprintf(text, SPAN_MAX, "%lld min %lld s", minutes, seconds % 60);
	else
		(void)snprintf(text, SPAN_MAX, "%lld s", seconds);
}

/* Guesses */

static int add_guess(
    struct report_view *view, bool is_refusal, const char *text, size_t len, struct error *err)
{
	struct met_guess *grown;

	for (size_t i = 0; i < view->n_guesses; i++) {
		if (view->guesses[i].is_refusal == is_refusal &&
		    strlen(view->guesses[i].text) == len &&
		    memcmp(view->guesses[i].text, text, len) == 0) {
			view->guesses[i].count++;
			return 0;
		}
	}
	grown = array_grow(view->guesses, view->n_guesses, sizeof(*grown));
	if (!grown)
		return error_raise(err, ERR_MEMORY);
	view->guesses = grown;
	grown[view->n_guesses] = (struct met_guess){strndup(text, len), is_refusal, 1};
	return grown[view->n_guesses++].text ? 0 : error_raise(err, ERR_MEMORY);
}

static int look_through(struct report_view *view, struct error *err)
{
	const struct journal_report *report = view->report;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < report->n_commands; i++) {
		const char *at = report->commands[i].guesses;

		view->n_refused += report->commands[i].status != 0;
		for (size_t len; rc == 0 && *at != '\0'; at += len + (at[len] == '\n')) {
			len = strcspn(at, "\n");
			rc = add_guess(view, false, at, len, err);
		}
		if (rc == 0 && error_is_guess(report->commands[i].error))
			rc = add_guess(view, true, report->commands[i].refusal,
			    strlen(report->commands[i].refusal), err);
	}
	return rc;
}

static void view_done(struct report_view *view)
{
	for (size_t i = 0; i < view->n_guesses; i++)
		free(view->guesses[i].text);
	free(view->guesses);
}

/* As JSON */

static void put_optional(struct reply *reply, const char *name, const char *text)
{
	if (*text != '\0')
		reply_string(reply, name, text);
}

static void put_changes(
    struct reply *reply, const char *name, const struct journal_change *changes, size_t count)
{
	reply_array(reply, name);
	for (size_t i = 0; i < count; i++) {
		reply_object(reply, NULL);
		reply_string(reply, "what", changes[i].what);
		put_optional(reply, "cluster-id", changes[i].cluster_id);
		put_optional(reply, "name", changes[i].name);
		put_optional(reply, "label", changes[i].label);
		if (changes[i].hsms > 0)
			reply_number(reply, "hsms", changes[i].hsms);
		reply_end(reply);
	}
	reply_end(reply);
}

static void put_lines(struct reply *reply, const char *name, const char *lines)
{
	reply_array(reply, name);
	for (size_t len; *lines != '\0'; lines += len + (lines[len] == '\n')) {
		len = strcspn(lines, "\n");
		reply_format(reply, NULL, "%.*s", (int)len, lines);
	}
	reply_end(reply);
}

static void put_command(struct reply *reply, const struct journal_command *command)
{
	char time[TIME_TEXT_SIZE];

	time_format(command->at, TIME_RFC3339, time);
	reply_object(reply, NULL);
	reply_string(reply, "time", time);
	reply_string(reply, "program", command->program);
	reply_string(reply, "line", command->line);
	reply_number(reply, "status", (uint64_t)command->status);
	put_optional(reply, "refusal", command->refusal);
	put_changes(reply, "changes", command->changes, command->n_changes);
	put_lines(reply, "guesses", command->guesses);
	reply_number(reply, "seconds", (uint64_t)(command->lasts / USEC_PER_SEC));
	reply_string(reply, "answer", command->answer);
	reply_end(reply);
}

static void put_differences(struct reply *reply, const struct journal_report *report)
{
	reply_array(reply, "differences");
	for (size_t i = 0; i < report->n_differences; i++) {
		const struct journal_difference *difference = &report->differences[i];

		reply_object(reply, NULL);
		reply_string(reply, "cluster-id", difference->cluster_id);
		put_optional(reply, "username", difference->username);
		reply_string(reply, "kind", difference->kind);
		reply_number(reply, "before", difference->before);
		reply_number(reply, "after", difference->after);
		reply_end(reply);
	}
	reply_end(reply);
}

static void put_report(struct reply *reply, const struct report_view *view)
{
	const struct journal_report *report = view->report;
	char time[TIME_TEXT_SIZE];

	time_format(report->began, TIME_RFC3339, time);
	reply_object(reply, NULL);
	reply_string(reply, "journal", report->is_on ? "on" : "off");
	reply_string(reply, "began", time);
	reply_number(reply, "refused", view->n_refused);
	reply_number(reply, "seconds", (uint64_t)(report->lasts / USEC_PER_SEC));
	reply_decimal(reply, "hsm-hours", (int64_t)(report->hsm_hours * (double)USEC_PER_SEC));
	if (view->has_price)
		reply_decimal(reply, "cost", (int64_t)(view->cost * (double)USEC_PER_SEC));
	reply_array(reply, "commands");
	for (size_t i = 0; i < report->n_commands; i++)
		put_command(reply, &report->commands[i]);
	reply_end(reply);
	put_changes(reply, "changes-without-command", report->others, report->n_others);
	put_differences(reply, report);
	reply_array(reply, "guesses");
	for (size_t i = 0; i < view->n_guesses; i++) {
		reply_object(reply, NULL);
		reply_string(reply, view->guesses[i].is_refusal ? "refusal" : "guess",
		    view->guesses[i].text);
		reply_number(reply, "commands", view->guesses[i].count);
		reply_end(reply);
	}
	reply_end(reply);
	reply_end(reply);
}

static int show(const struct report_view *view, int output, struct reply *reply, struct error *err)
{
	static const enum page_form forms[] = {[OUTPUT_TEXT] = PAGE_TEXT,
	    [OUTPUT_MARKDOWN] = PAGE_MARKDOWN,
	    [OUTPUT_HTML] = PAGE_HTML};
	struct bytes text = BYTES_INIT;
	int rc = 0;

	if (output == OUTPUT_JSON) {
		put_report(reply, view);
		return 0;
	}
	report_page(view, forms[output], &text);
	if (bytes_failed(&text))
		rc = error_raise(err, ERR_MEMORY);
	else
		reply_document(reply, bytes_text(&text));
	bytes_done(&text);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct journal_report report = JOURNAL_REPORT_INIT;
	struct report_view view = {.report = &report, .shows_all = args_has(args, OPT_ALL)};
	const char *price = args_text(args, OPT_PRICE);
	int output = args_choice(args, OPT_OUTPUT);
	uint64_t calls = args_number(args, OPT_CALLS_PER_SECOND, CALLS_A_SECOND);
	int rc = estate_journal_read(app->host.estate, USEC_PER_SEC / (int64_t)calls, &report, err);

	if (output < 0)
		output = isatty(STDOUT_FILENO) ? OUTPUT_TEXT : OUTPUT_JSON;
	view.has_price = price && read_price(price, &view.cost);
	view.cost *= report.hsm_hours;
	if (rc == 0)
		rc = look_through(&view, err);
	if (rc == 0)
		rc = show(&view, output, reply, err);
	view_done(&view);
	journal_report_done(&report);
	return rc;
}

const struct command command_report = {
    .path = "report",
    .summary = "Show what was rehearsed, and what to check on the real service",
    .description =
	"Summarizes the journal of the estate. The report lists the commands in order, with what "
	"each changed or why it was refused, and the overall changes by user and kind of key. It "
	"estimates how long the commands take on AWS, and how many HSM hours are billed.\n\n"
	"The last section lists the guesses that the rehearsal relied on. Check these on AWS: its "
	"behaviour or wording is unknown there, and localhsm chose the most likely one.\n\n"
	"Times are estimates. The control plane takes as long as with set lag realistic, one "
	"operation after the other, and each command of cloudhsm-cli takes a second: "
	"--calls-per-second changes that. The time that people need for decisions and checks is "
	"not counted.\n\n"
	"The journal begins with twin, or with set journal on.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
