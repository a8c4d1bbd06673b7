/* A cluster with its HSMs, as up and status show it. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_REPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_REPLY_H

#include "commands/common/reply-nodes.h"

struct cluster_view;
struct reply;

extern const struct reply_node cluster_reply_hsm;

/* The first fields of the answer's object, which cluster_reply_fill fills. */
#define CLUSTER_REPLY_FIELDS CLUSTER_REPLY_FIELDS_WITH(0)
#define CLUSTER_REPLY_FIELDS_WITH(flags)                                                           \
	{"cluster-id", REPLY_STRING, (flags)}, {"hsm-type", REPLY_STRING, (flags)},                \
	    {"mode", REPLY_STRING, (flags)}, {"state", REPLY_STRING, (flags)},                     \
	{                                                                                          \
		"hsms", REPLY_ARRAY, (flags), &cluster_reply_hsm, 1                                \
	}

void cluster_reply_fill(struct reply *reply, const struct cluster_view *cluster);

#endif
