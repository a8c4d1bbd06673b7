/*
 * Defines the contents of the nested boxes that the AWS CLI draws for --output table. The layout is
 * calculated later, in table.c.
 */
#ifndef LOCALHSM_CLI_STYLE_AWS_BOXES_H
#define LOCALHSM_CLI_STYLE_AWS_BOXES_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>

struct json;

struct box_row {
	char **cells;
	size_t count;
};

/* One box of the table, with a title, an optional header row, and data rows. */
struct box {
	const char *title; /* The string is not owned by the box. */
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
 * Converts 'value' to boxes, and gives the first box the specified title. Raises an error in
 * 'table->err' if the rows of a box differ in length. Sets 'table->failed' if memory runs out.
 */
void boxes_build(struct boxes *table, const char *title, const struct json *value);
void boxes_done(struct boxes *table);

size_t box_columns(const struct box *box);
void box_row_done(struct box_row *row);

#endif
