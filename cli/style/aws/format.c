/* Implements the AWS CLI's output options, error messages, and exit statuses. */
#include "cli/render.h"

#include "base/visible.h"
#include "cli/answer.h"
#include "cli/parse.h"
#include "cli/shell.h"
#include "cli/style/aws/render.h"
#include "cli/text.h"
#include "json/query/query.h"

#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define AWS_EXIT_SERVICE 254
#define AWS_EXIT_OTHER 255
#define REASON_MAX 200

static const struct exit_status statuses[] = {
    {"252", "The command's arguments are invalid."},
    {"254", "The simulated AWS service returned an error."},
    {"255", "The operation failed for another reason."},
    {NULL},
};

static const struct option_choice aws_outputs[AWS_OUTPUTS] = {
    [AWS_OUTPUT_JSON] = {.value = "json"},
    [AWS_OUTPUT_TEXT] = {.value = "text"},
    [AWS_OUTPUT_TABLE] = {.value = "table"},
    [AWS_OUTPUT_YAML] = {.value = "yaml"},
    [AWS_OUTPUT_YAML_STREAM] = {.value = "yaml-stream"},
};

static const char *const unsupported_outputs[] = {"off", NULL};

static const struct option_spec aws_options[] = {
    [AWS_QUERY] =
	{
	    .name = "query",
	    .type = OPTION_STRING,
	    .help = "A JMESPath expression that filters the output",
	    .flags = OPTION_ANYWHERE,
	},
    [AWS_OUTPUT] =
	{
	    .name = "output",
	    .type = OPTION_ENUM,
	    .help = "Output format. You can change the default with AWS_DEFAULT_OUTPUT or in your "
		    "AWS profile",
	    .choices = aws_outputs,
	    .n_choices = AWS_OUTPUTS,
	    .later_choices = unsupported_outputs,
	    .default_text = "json",
	    .flags = OPTION_ANYWHERE,
	},
    [AWS_NO_PAGER] =
	{
	    .name = "no-cli-pager",
	    .type = OPTION_FLAG,
	    .help = "Accepted for compatibility with the AWS CLI. localhsm never starts a pager",
	    .flags = OPTION_ANYWHERE,
	},
    [AWS_NO_PAGINATE] =
	{
	    .name = "no-paginate",
	    .type = OPTION_FLAG,
	    .help = "Print only the first page of results",
	    .flags = OPTION_ANYWHERE,
	},
};

static int check_query(const struct args *args, struct error *err)
{
	const char *query = args_text(args, (unsigned)args->command->n_options + AWS_QUERY);
	char reason[REASON_MAX];

	if (!query || json_query_readable(query, reason, sizeof(reason)))
		return 0;
	return aws_reject_query(query, reason, err);
}

static int output_of(const char *word, unsigned *output, struct error *err)
{
	for (size_t i = 0; i < AWS_OUTPUTS; i++) {
		if (strcmp(aws_outputs[i].value, word) == 0) {
			*output = (unsigned)i;
			return 0;
		}
	}
	return error_raise(err, ERR_AWS_OUTPUT, word);
}

/* Selects the output format. The --output option overrides the user's AWS CLI settings. */
static int choose_output(const struct args *args, struct reply *reply, struct error *err)
{
	struct shell *shell = reply->shell;
	int given = args_choice(args, (unsigned)args->command->n_options + AWS_OUTPUT);
	const char *set = NULL;
	int rc = 0;

	if (shell->program->settings)
		rc = shell->program->settings(&shell->context, args, &set, err);
	if (given >= 0)
		reply->output = (unsigned)given;
	else if (rc == 0 && set)
		rc = output_of(set, &reply->output, err);
	if (rc == 0 && render_aws_needs_tree(args, reply))
		answer_make_tree(reply);
	return rc;
}

/*
 * Formats the output to fit the terminal. If there is no terminal, uses 80 columns, as the AWS CLI
 * does.
 */
static int render(
    const struct args *args, struct reply *reply, struct bytes *out, struct error *err)
{
	struct winsize size;
	bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
	const struct screen screen = {.columns = known ? size.ws_col : TEXT_COLUMNS,
	    .is_terminal = isatty(STDOUT_FILENO) == 1};

	return render_aws(&screen, args, reply, out, err);
}

static void append_exception(const struct program *program, const char *path,
    const struct error *error, struct bytes *message)
{
	const char *name =
	    program->exception_name ? program->exception_name(path, error->code) : NULL;

	bytes_append_format(message, "An error occurred (%s) when calling the ",
	    name ? name : error_name(error->code));
	aws_append_operation(path, message);
	bytes_append_text(message, " operation: ");
}

static int append_error(const struct program *program, const char *path, const struct error *error,
    struct bytes *message)
{
	bool is_exception = error_class_of(error->code) == CLASS_API;

	bytes_append_char(message, '\n');
	if (is_exception)
		append_exception(program, path, error, message);
	visible_append_line(message, error->text);
	bytes_append_char(message, '\n');
	return is_exception ? AWS_EXIT_SERVICE : AWS_EXIT_OTHER;
}

const struct answer_format format_aws = {
    .options = aws_options,
    .n_options = ARRAY_LENGTH(aws_options),
    .statuses = statuses,
    .check = check_query,
    .begin = choose_output,
    .render = render,
    .error = append_error,
};
