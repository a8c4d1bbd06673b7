/* Answers as AWS CLI v2 writes them, in each of its forms. */
#ifndef LOCALHSM_CLI_STYLE_AWS_RENDER_H
#define LOCALHSM_CLI_STYLE_AWS_RENDER_H

#include "base/attributes.h"
#include "base/error.h"
#include "cli/table.h"

#include <stdbool.h>
#include <stddef.h>

struct args;
struct bytes;
struct json;
struct reply;

/* The options that the shell adds, after the command's own in this order. */
enum aws_option { AWS_QUERY, AWS_OUTPUT, AWS_NO_PAGER, AWS_NO_PAGINATE };
enum aws_output {
	AWS_OUTPUT_JSON,
	AWS_OUTPUT_TEXT,
	AWS_OUTPUT_TABLE,
	AWS_OUTPUT_YAML,
	AWS_OUTPUT_YAML_STREAM,
	AWS_OUTPUTS
};

/* Where the answer goes. On a terminal text of users is shown as visible.h has it. */
struct screen {
	size_t columns;
	bool is_terminal;
};

/*
 * Appends the answer that reply holds. ERR_USAGE for a
 * --query that cannot be read; ERR_AWS_TABLE; ERR_MEMORY.
 */
MUST_CHECK int render_aws(const struct screen *screen, const struct args *args, struct reply *reply,
    struct bytes *out, struct error *err);
/* Whether it is shown as another form than JSON, or a part of it. */
bool render_aws_takes_tree(const struct args *args, const struct reply *reply);

/* Raises ERR_USAGE for a --query that cannot be read, or not be carried out. */
int aws_refuse_query(const char *query, const char *reason, struct error *err);

/* "DescribeClusters", of a path that ends with describe-clusters. */
void aws_append_operation(const char *path, struct bytes *out);

/* table.c: value in a box with that title. */
MUST_CHECK int render_aws_table(const char *title, const struct json *value, size_t columns,
    struct bytes *out, struct error *err);
/* yaml.c. On a terminal what must not be shown as it is, is an escape of YAML's. */
void render_aws_yaml(const struct json *value, bool is_terminal, struct bytes *out);

#endif
