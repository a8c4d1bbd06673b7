/*
 * Declares the tokenizer and parser state for JMESPath queries. This header is private to src/json.
 */
#ifndef LOCALHSM_JSON_QUERY_PARSER_H
#define LOCALHSM_JSON_QUERY_PARSER_H

#include "base/attributes.h"
#include "base/bytes.h"

#include <stddef.h>

struct json;

enum json_token {
	TOKEN_END,
	TOKEN_NAME,    /* an unquoted identifier, stored in 'value' */
	TOKEN_QUOTED,  /* a quoted identifier, stored in 'value' without its quotes */
	TOKEN_NUMBER,  /* an integer, whose digits are stored in 'value' */
	TOKEN_LITERAL, /* a JSON literal or raw string, stored in 'literal' */
	TOKEN_FILTER,  /* the "[?" that starts a filter */
	TOKEN_FLATTEN, /* the "[]" operator */
	TOKEN_EQUAL,
	TOKEN_UNEQUAL,
	TOKEN_LESS,
	TOKEN_LESS_EQUAL,
	TOKEN_GREATER,
	TOKEN_GREATER_EQUAL,
	TOKEN_OR,
	TOKEN_AND,
	TOKEN_PIPE,
	TOKEN_SIGN, /* Any other character. The parser stores the character in its 'sign' field. */
};

struct json_parser {
	const char *text, *at;
	unsigned depth, nodes;
	enum json_token token;
	char sign;
	size_t place;
	struct bytes value;
	struct json *literal;
	char *reason;
	size_t reason_size;
	bool failed;
};

/* Reads the next token, and records a syntax error if the token is malformed. */
void json_parser_advance(struct json_parser *parser);
/*
 * Records a syntax error at the position 'place', and returns false. Only the first error is kept.
 */
bool json_parser_refuse(struct json_parser *parser, size_t place, const char *format, ...)
    PRINTF_LIKE(3, 4);

/* Returns true if the current token is the punctuation character 'sign'. */
bool json_parser_at_sign(const struct json_parser *parser, char sign);
/*
 * Consumes the current token if it is the character 'sign', and otherwise records a syntax error.
 */
void json_parser_expect(struct json_parser *parser, char sign);
/* Records a syntax error that says that the current token is unexpected. */
void json_parser_refuse_token(struct json_parser *parser);
/* Returns the first character of the next token, or NUL at the end of the query. */
char json_parser_peek(const struct json_parser *parser);

#endif
