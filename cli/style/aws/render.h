/*
 * Formats command output in each of the output formats of AWS CLI v2.
 *
 * This directory imitates the AWS CLI. parse.c parses the arguments, and usage.c reports usage
 * errors. Before the command runs, format.c chooses the output format. It calls render_aws()
 * afterward. The output must match the AWS CLI's, because scripts parse it.
 */
#ifndef LOCALHSM_CLI_STYLE_AWS_RENDER_H
#define LOCALHSM_CLI_STYLE_AWS_RENDER_H

#include "base/attributes.h"
#include "base/error.h"
#include "cli/table.h"

#include <stddef.h>

struct args;
struct bytes;
struct json;
struct reply;

/*
 * The AWS CLI's output options. In a command's option table, they follow the command's own options
 * in this order.
 */
enum aws_option { AWS_QUERY, AWS_OUTPUT, AWS_NO_PAGER, AWS_NO_PAGINATE };
enum aws_output {
	AWS_OUTPUT_JSON,
	AWS_OUTPUT_TEXT,
	AWS_OUTPUT_TABLE,
	AWS_OUTPUT_YAML,
	AWS_OUTPUT_YAML_STREAM,
	AWS_OUTPUTS
};

/* Describes the output device. On a terminal, control characters in the output are escaped. */
struct screen {
	size_t columns;
	bool is_terminal;
};

/*
 * Appends the reply to 'out' in the selected output format. Returns ERR_USAGE if the --query
 * expression fails, ERR_AWS_TABLE if the data doesn't form a table, or ERR_MEMORY.
 */
MUST_CHECK int render_aws(const struct screen *screen, const struct args *args, struct reply *reply,
    struct bytes *out, struct error *err);
/*
 * Returns true if the reply must be built as a JSON tree, because it will be queried or converted
 * to another format.
 */
bool render_aws_needs_tree(const struct args *args, const struct reply *reply);

/*
 * Sets 'err' to ERR_USAGE for a --query expression that can't be parsed or evaluated, and returns
 * that code.
 */
int aws_reject_query(const char *query, const char *reason, struct error *err);

/*
 * Appends the API operation name for a command. For example, describe-clusters becomes
 * "DescribeClusters".
 */
void aws_append_operation(const char *path, struct bytes *out);

/* Appends 'value' in the AWS CLI's table format, under the specified title. */
MUST_CHECK int render_aws_table(const char *title, const struct json *value, size_t columns,
    struct bytes *out, struct error *err);

#endif
