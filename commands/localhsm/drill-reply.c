/* The members of drill's answer. */
#include "commands/localhsm/drill-reply.h"

#include "lab/verdict.h"

static const struct reply_node count_fields[] = {
    {.name = "same", .type = REPLY_NUMBER},
    {.name = "recovered", .type = REPLY_NUMBER},
    {.name = "stuck", .type = REPLY_NUMBER},
    {.name = "silent", .type = REPLY_NUMBER},
    {.name = "lost", .type = REPLY_NUMBER},
};

static const struct reply_node change_fields[] = {
    {.name = "kind", .type = REPLY_STRING},
    {.name = "ordinal", .type = REPLY_NUMBER},
    OPTIONAL_STRING("subject"),
};

static const struct reply_node run_fields[] = {
    {.name = "status", .type = REPLY_NUMBER},
    {.name = "timed-out", .type = REPLY_BOOL},
    {.name = "clock-advanced", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    {.name = "output", .type = REPLY_STRING},
};
static const struct reply_node run_node = OBJECT_NODE("", run_fields);

static const struct reply_node difference_fields[] = {
    {.name = "kind", .type = REPLY_STRING},
    {.name = "subject", .type = REPLY_STRING},
    {.name = "detail", .type = REPLY_STRING},
};
static const struct reply_node difference_node = OBJECT_NODE("", difference_fields);

static const struct reply_node trial_fields[] = {
    {.name = "trial", .type = REPLY_STRING},
    {.name = "verdict", .type = REPLY_STRING},
    OPTIONAL_STRING("guess"),
    OPTIONAL_STRING("guess-text"),
    OPTIONAL_STRING("other-answer"),
    OPTIONAL_STRING("fault"),
    {.name = "change",
	.type = REPLY_OBJECT,
	.flags = REPLY_OPTIONAL,
	.children = change_fields,
	.n_children = ARRAY_LENGTH(change_fields)},
    {.name = "fault-met", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    OPTIONAL_STRING("command"),
    LIST_NODE("runs", &run_node),
    LIST_NODE("differences", &difference_node),
    {.name = "repeat", .type = REPLY_STRING},
};
static const struct reply_node trial_node = OBJECT_NODE("", trial_fields);

static const struct reply_node members[] = {
    VERDICT_FIELDS,
    {.name = "command", .type = REPLY_STRING},
    OBJECT_NODE("counts", count_fields),
    {.name = "changes", .type = REPLY_NUMBER},
    {.name = "changes-without-trial", .type = REPLY_NUMBER},
    {.name = "limit-seconds", .type = REPLY_NUMBER},
    LIST_NODE("trials", &trial_node),
};

const struct reply_node drill_reply = OBJECT_NODE("", members);
