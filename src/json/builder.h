/* Declares the functions that writer.c uses to build a JSON tree instead of text. */
#ifndef LOCALHSM_JSON_BUILDER_H
#define LOCALHSM_JSON_BUILDER_H

#include "json/json.h"
#include "json/writer.h"

#include <stddef.h>

/* Starts a nested container. 'type' must be JSON_OBJECT or JSON_ARRAY. */
void builder_open(struct json_writer *writer, const char *name, enum json_type type);
void builder_add_text(struct json_writer *writer, const char *name, const char *text, size_t len);
void builder_add_literal(struct json_writer *writer, const char *name, const char *literal);

#endif
