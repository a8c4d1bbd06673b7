/* What the commands that generate a symmetric key share: all but the type of the key. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_SYMMETRIC_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_SYMMETRIC_H

#include "base/attributes.h"
#include "cli/command.h"

struct args;

/* what: "AES key"; least to most bytes in steps, sizes in words: "16, 24 or 32". */
#define KEY_SYMMETRIC_OPTIONS(what, least, most, steps, sizes)                                     \
	{                                                                                          \
		[SYMMETRIC_CLUSTER_ID] = CLUSTER_ID_OPTION,                                        \
		[SYMMETRIC_LABEL] = LABEL_OPTION("label", "Label of the key"),                     \
		[SYMMETRIC_SESSION] = SESSION_OPTION("key"),                                       \
		[SYMMETRIC_LENGTH] =                                                               \
		    {                                                                              \
			.name = "key-length-bytes",                                                \
			.type = OPTION_U64,                                                        \
			.help = "Length of the key in bytes: " sizes,                              \
			.min = (least),                                                            \
			.max = (most),                                                             \
			.step = (steps),                                                           \
			.numbers = (sizes),                                                        \
			.flags = OPTION_REQUIRED,                                                  \
		    },                                                                             \
		[SYMMETRIC_ATTRIBUTES] =                                                           \
		    ATTRIBUTES_OPTION("attributes", "KEY_ATTRIBUTES", "the " what),                \
		[SYMMETRIC_SHARE] = SHARE_OPTION("the " what),                                     \
		[SYMMETRIC_MANAGE_QUORUM] = QUORUM_VALUE_OPTION(                                   \
		    "manage-key-quorum-value", "Approvals needed to manage the key"),              \
		[SYMMETRIC_USE_QUORUM] = QUORUM_VALUE_OPTION(                                      \
		    "use-key-quorum-value", "Approvals needed to use the key"),                    \
	}

enum key_symmetric_option {
	SYMMETRIC_CLUSTER_ID,
	SYMMETRIC_LABEL,
	SYMMETRIC_SESSION,
	SYMMETRIC_LENGTH,
	SYMMETRIC_ATTRIBUTES,
	SYMMETRIC_SHARE,
	SYMMETRIC_MANAGE_QUORUM,
	SYMMETRIC_USE_QUORUM,
};

MUST_CHECK int key_symmetric_check(const struct args *args, struct error *err);
/* Answers key_reply. The command's data is an enum key_type. */
MUST_CHECK int key_symmetric_run(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err);

#endif
