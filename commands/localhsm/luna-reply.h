/* Luna appliances in the answers of up and status. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LUNA_REPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_LUNA_REPLY_H

#include "commands/common/reply-nodes.h"
#include "localhsm/luna.h"

struct reply;

extern const struct reply_node luna_reply_item[1];
#define LUNA_REPLY_FIELD                                                                           \
	{                                                                                          \
		.name = "appliances", .type = REPLY_ARRAY, .flags = REPLY_OPTIONAL,                \
		.children = luna_reply_item, .n_children = 1                                       \
	}

/* Adds one item to the array "appliances". */
MUST_CHECK int luna_reply_fill(
    struct reply *reply, struct store *store, uint64_t serial, struct error *err);
/* Adds that array with all appliances, if there are any. */
MUST_CHECK int luna_reply_all(struct reply *reply, struct store *store, struct error *err);

#endif
