/*
 * Represents the AWS CLI's --output table format as a list of nested sections, called boxes. The
 * code in table.c calculates their widths and draws them.
 */
#ifndef LOCALHSM_CLI_STYLE_AWS_BOXES_H
#define LOCALHSM_CLI_STYLE_AWS_BOXES_H

#include "base/error.h"

#include <stddef.h>

struct json;

struct box_row {
	char **cells;
	size_t count;
};

/* One bordered section of a table. It has a title, an optional header row, and data rows. */
struct box {
	const char *title; /* The section's title. The string is borrowed, so don't free it. */
	size_t indent;
	struct box_row header, *rows;
	size_t n_rows;
};

struct boxes {
	struct box *boxes;
	size_t count;
	bool failed;
	struct error *err;
};

/*
 * Converts the JSON 'value' to table sections (boxes), and uses 'title' for the first section.
 * Stores an error in 'table->err' if a section has rows of different lengths. Sets 'table->failed'
 * if memory runs out.
 */
void boxes_build(struct boxes *table, const char *title, const struct json *value);
void boxes_done(struct boxes *table);

size_t box_columns(const struct box *box);
void box_row_done(struct box_row *row);

#endif
