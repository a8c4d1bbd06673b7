/* Creates syntax tree nodes for the JMESPath parser. This header is private to src/json. */
#ifndef LOCALHSM_JSON_QUERY_NODE_H
#define LOCALHSM_JSON_QUERY_NODE_H

#include "json/query/expression.h"

struct json_parser;

/*
 * Creates a node that takes ownership of 'left' and 'right'. On failure, frees both and returns
 * NULL.
 */
struct json_expression *json_node(struct json_parser *parser, enum expression_kind kind,
    struct json_expression *left, struct json_expression *right);

/*
 * These functions create a node from the current name or literal token, and advance to the next
 * token.
 */
struct json_expression *json_node_named(struct json_parser *parser, enum expression_kind kind);
struct json_expression *json_node_literal(struct json_parser *parser);

/* Parses an index or a [start:stop:step] slice, including the closing bracket. */
struct json_expression *json_node_index_or_slice(struct json_parser *parser);

#endif
