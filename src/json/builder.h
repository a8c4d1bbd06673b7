/* The writer's other half: makes a tree of what it is given. For writer.c. */
#ifndef LOCALHSM_JSON_BUILDER_H
#define LOCALHSM_JSON_BUILDER_H

#include "json/json.h"
#include "json/writer.h"

#include <stddef.h>

/* JSON_OBJECT or JSON_ARRAY. */
void builder_open(struct json_writer *writer, const char *name, enum json_type type);
void builder_add_text(struct json_writer *writer, const char *name, const char *text, size_t len);
void builder_add_literal(struct json_writer *writer, const char *name, const char *literal);

#endif
