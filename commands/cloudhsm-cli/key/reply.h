/* Defines the JSON schema for keys in command output, and the functions that write that output. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_REPLY_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_REPLY_H

#include "cli/command.h"

#include <stdint.h>

struct key_view;
struct reply;

/* A key's JSON object has three fields: "key-reference", "key-info", and "attributes". */
#define KEY_FIELDS 3
extern const struct reply_node key_fields[KEY_FIELDS];
/*
 * The JSON schema for a key in the output of 'key list'. Fields that appear only with --verbose are
 * marked as optional.
 */
extern const struct reply_node listed_key_fields[KEY_FIELDS];

#define KEY_NODE(field) OBJECT_NODE(field, key_fields)

/* The JSON schemas for the complete output of the key commands. */
extern const struct reply_node key_reply, key_message_reply, message_reply, key_pair_reply;

/* Adds a key to the JSON output as the field 'name'. Inside an array, 'name' must be NULL. */
void reply_key(struct reply *reply, const char *name, const struct key_view *key);
/* Adds only the key's reference and label to the output. */
void reply_key_short(struct reply *reply, const char *name, const struct key_view *key);
/* Adds a key reference to the output as a string, such as "0x00000000002e06bf". */
void reply_key_reference(struct reply *reply, const char *name, uint64_t reference);

/*
 * These functions write a command's complete output. key_reply_fill() omits the message if it is
 * NULL.
 */
void key_reply_fill(struct reply *reply, const struct key_view *key, const char *message);
void message_reply_fill(struct reply *reply, const char *message);
void key_pair_reply_fill(
    struct reply *reply, const struct key_view *public_key, const struct key_view *private_key);

#endif
