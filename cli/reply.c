/* Answers: what a command fills in is held against what it declared, and written as it comes. */
#include "cli/reply.h"

#include "base/array.h"
#include "cli/answer.h"
#include "json/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENVELOPE_INDENT 2
#define BARE_INDENT 4
/* What a long answer is written in. */
#define PIECE 65536

static void fault(struct reply *reply, const char *what, const char *name)
{
	char text[160];

	if (reply->error.code != ERR_OK)
		return;
	snprintf(text, sizeof(text), "the command's output %s '%s'", what, name ? name : "");
	error_raise(&reply->error, ERR_INTERNAL, text);
}

/* The child of the open object that is called name; children passed over must be optional. */
static const struct reply_node *next_field(
    struct reply *reply, struct answer_level *level, const char *name)
{
	for (size_t i = level->next; name && i < level->node->n_children; i++) {
		const struct reply_node *child = &level->node->children[i];

		if (strcmp(child->name, name) == 0) {
			level->next = i + 1;
			return child;
		}
		if ((child->flags & REPLY_OPTIONAL) == 0) {
			fault(reply, "is missing the field", child->name);
			return NULL;
		}
	}
	fault(reply, "has the unexpected field", name);
	return NULL;
}

static const struct reply_node *declared_node(struct reply *reply, const char *name)
{
	struct answer_level *level;
	bool named = name;

	if (reply->depth == 0) {
		if (reply->filled || !reply->root || name) {
			fault(reply, "has a second root value named", name);
			return NULL;
		}
		reply->filled = true;
		return reply->root;
	}
	level = &reply->levels[reply->depth - 1];
	if (level->node->type == REPLY_OBJECT)
		return next_field(reply, level, name);
	/* A field of a map has a name, an element of an array has none. */
	if (named == (level->node->type == REPLY_ARRAY) || level->node->n_children != 1) {
		fault(reply, "has the unexpected field", name);
		return NULL;
	}
	return level->node->children;
}

static bool takes(const struct reply_node *node, enum reply_type type)
{
	return node->type == type || (type == REPLY_OBJECT && node->type == REPLY_MAP) ||
	       (type == REPLY_STRING && (node->flags & REPLY_OR_STRING) != 0);
}

/* The declared node that comes next, or NULL after a fault. *written is the name in the text. */
static const struct reply_node *place(
    struct reply *reply, const char *name, enum reply_type type, const char **written)
{
	bool root = reply->depth == 0;
	const struct reply_node *node;

	reply->writer.observe = NULL; /* or it would check this value again */
	if (reply->error.code != ERR_OK)
		return NULL;
	node = declared_node(reply, name);
	if (!node)
		return NULL;
	if (!takes(node, type)) {
		fault(reply, "has the wrong type in the field", name);
		return NULL;
	}
	*written = root && reply->envelope ? "data" : name;
	return node;
}

static bool open_level(
    struct reply *reply, const char *name, enum reply_type type, const char **written)
{
	const struct reply_node *node = place(reply, name, type, written);

	if (!node)
		return false;
	if (reply->depth == ANSWER_DEPTH) {
		fault(reply, "is nested too deeply at the field", name);
		return false;
	}
	reply->levels[reply->depth++] = (struct answer_level){.node = node};
	return true;
}

void reply_declare(struct reply *reply, const struct reply_node *root)
{
	reply->root = root;
}

void reply_object(struct reply *reply, const char *name)
{
	const char *written;

	if (open_level(reply, name, REPLY_OBJECT, &written))
		json_write_object(&reply->writer, written);
}

void reply_array(struct reply *reply, const char *name)
{
	const char *written;

	if (open_level(reply, name, REPLY_ARRAY, &written))
		json_write_array(&reply->writer, written);
}

void reply_long_array(struct reply *reply, const char *name)
{
	reply_array(reply, name);
	reply->flows = reply->envelope && reply->pour;
}

bool reply_is_lost(const struct reply *reply)
{
	return reply->lost != 0;
}

static bool close_level(struct reply *reply)
{
	struct answer_level *level;

	if (reply->error.code != ERR_OK)
		return false;
	if (reply->depth == 0) {
		fault(reply, "closes an object or array that is not open", NULL);
		return false;
	}
	level = &reply->levels[reply->depth - 1];
	for (; level->node->type == REPLY_OBJECT && level->next < level->node->n_children;
	     level->next++) {
		const struct reply_node *child = &level->node->children[level->next];

		if ((child->flags & REPLY_OPTIONAL) == 0) {
			fault(reply, "is missing the field", child->name);
			return false;
		}
	}
	reply->depth--;
	return true;
}

static void pour_if_full(struct reply *reply)
{
	if (reply->flows && reply->body.len >= PIECE && !bytes_failed(&reply->body))
		reply->pour(reply);
}

void reply_end(struct reply *reply)
{
	reply->writer.observe = NULL;
	if (!close_level(reply))
		return;
	json_write_end(&reply->writer);
	pour_if_full(reply);
}

static void write_text(struct reply *reply, const char *name, const char *text, size_t len)
{
	const char *written;

	if (place(reply, name, REPLY_STRING, &written))
		json_write_string(&reply->writer, written, text, len);
}

/* Takes text over, which may have failed to grow. */
static void write_bytes(struct reply *reply, const char *name, struct bytes *text)
{
	if (bytes_failed(text) && reply->error.code == ERR_OK)
		error_raise(&reply->error, ERR_MEMORY);
	write_text(reply, name, bytes_text(text), text->len);
	bytes_done(text);
}

void reply_string(struct reply *reply, const char *name, const char *value)
{
	write_text(reply, name, value, strlen(value));
}

void reply_format(struct reply *reply, const char *name, const char *format, ...)
{
	va_list list;
	char *text;
	int len;

	va_start(list, format);
	len = vasprintf(&text, format, list);
	va_end(list);
	if (len < 0) {
		if (reply->error.code == ERR_OK)
			error_raise(&reply->error, ERR_MEMORY);
		return;
	}
	write_text(reply, name, text, (size_t)len);
	free(text);
}

void reply_bytes_hex(struct reply *reply, const char *name, const void *data, size_t len)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "0x");
	bytes_append_hex(&text, data, len);
	write_bytes(reply, name, &text);
}

void reply_bytes_base64(struct reply *reply, const char *name, const void *data, size_t len)
{
	struct bytes text = BYTES_INIT;

	bytes_append_base64(&text, data, len);
	write_bytes(reply, name, &text);
}

void reply_number(struct reply *reply, const char *name, uint64_t value)
{
	const char *written;

	if (place(reply, name, REPLY_NUMBER, &written))
		json_write_unsigned(&reply->writer, written, value);
}

void reply_decimal(struct reply *reply, const char *name, int64_t millionths)
{
	const char *written;

	if (place(reply, name, REPLY_NUMBER, &written))
		json_write_decimal(&reply->writer, written, millionths);
}

void reply_bool(struct reply *reply, const char *name, bool value)
{
	const char *written;

	if (place(reply, name, REPLY_BOOL, &written))
		json_write_bool(&reply->writer, written, value);
}

void reply_json(struct reply *reply, const char *name, const struct json *value)
{
	const char *written;

	if (place(reply, name, REPLY_JSON, &written))
		json_write_value(&reply->writer, written, value);
}

static void check_member(void *observer, const char *name, char first)
{
	struct reply *reply = observer;
	enum reply_type literal = first == 't' || first == 'f' ? REPLY_BOOL : REPLY_NUMBER;
	const char *written;

	if (first == 0)
		close_level(reply);
	else if (first == '{' || first == '[')
		open_level(reply, name, first == '{' ? REPLY_OBJECT : REPLY_ARRAY, &written);
	else
		place(reply, name, first == '"' ? REPLY_STRING : literal, &written);
	reply->writer.observe = check_member;
	if (first == 0 && reply->error.code == ERR_OK)
		pour_if_full(reply);
}

struct json_writer *reply_members(struct reply *reply)
{
	reply->writer.observe = check_member;
	reply->writer.observer = reply;
	return &reply->writer;
}

struct json_writer *reply_long_members(struct reply *reply)
{
	reply->flows = reply->envelope && reply->pour;
	return reply_members(reply);
}

void reply_page(struct reply *reply, size_t count, const char *next_token)
{
	struct answer_page *pages = array_grow(reply->pages, reply->n_pages, sizeof(*pages));
	char *copy = next_token ? strdup(next_token) : NULL;

	if (pages) {
		reply->pages = pages;
		pages[reply->n_pages++] = (struct answer_page){count, copy};
	}
	if ((!pages || (next_token && !copy)) && reply->error.code == ERR_OK)
		error_raise(&reply->error, ERR_MEMORY);
	if (!pages)
		free(copy);
}

void reply_instead(struct reply *reply, const struct json *value)
{
	reply->filled = reply->is_other = true;
	json_write_value(&reply->writer, NULL, value);
}

void reply_document(struct reply *reply, struct bytes *text)
{
	reply->filled = reply->is_document = true;
	bytes_done(&reply->body);
	reply->body = *text;
	bytes_init(text);
}

void answer_init(struct reply *reply, const struct reply_node *root, bool envelope)
{
	*reply = (struct reply){.root = root, .envelope = envelope, .error = ERROR_INIT};
	bytes_init(&reply->body);
	json_writer_init(&reply->writer, &reply->body, envelope ? ENVELOPE_INDENT : BARE_INDENT);
	if (envelope) {
		json_write_object(&reply->writer, NULL);
		json_write_raw(&reply->writer, "error_code", "0");
	}
}

void answer_make_tree(struct reply *reply)
{
	json_writer_init_tree(&reply->writer);
}

struct json *answer_take_tree(struct reply *reply, struct error *err)
{
	/* An operation without an answer has an empty one. */
	struct json *tree = reply->filled ? json_writer_take(&reply->writer) : json_new_object();

	if (!tree)
		error_raise(err, ERR_MEMORY);
	return tree;
}

int answer_finish(struct reply *reply, struct error *err)
{
	if (reply->depth != 0)
		fault(reply, "has an unclosed object or array named",
		    reply->levels[reply->depth - 1].node->name);
	if (!reply->filled && reply->envelope &&
	    (!reply->root || (reply->root->flags & REPLY_OPTIONAL) == 0))
		fault(reply, "is missing the field", "data");
	if (reply->error.code == ERR_OK && reply->envelope && !reply->is_document)
		json_write_end(&reply->writer);
	if (reply->error.code == ERR_OK && bytes_failed(&reply->body))
		error_raise(&reply->error, ERR_MEMORY);
	if (reply->error.code != ERR_OK) {
		*err = reply->error;
		return (int)err->code;
	}
	return 0;
}

void answer_done(struct reply *reply)
{
	bytes_done(&reply->body);
	json_free(json_writer_take(&reply->writer));
	for (size_t i = 0; i < reply->n_pages; i++)
		free(reply->pages[i].next_token);
	free(reply->pages);
	reply->pages = NULL;
	reply->n_pages = 0;
}
