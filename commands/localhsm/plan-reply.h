/* The declared answer of plan. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_REPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_REPLY_H

#include "base/reply-node.h"

extern const struct reply_node plan_reply;

#endif
