/*
 * What each command needs from the key that one of its filter options selects. Completion uses this
 * to offer suitable keys, and hints use it to explain a rejection. The HSM enforces the rules.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_USE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_USE_H

#include "localhsm/key.h"

#include <stdbool.h>

struct key_requirement {
	const char *path;   /* the start of the command's path */
	const char *option; /* the name of the filter option */
	enum key_type type;
	enum key_class class;
	bool is_ed25519;
	enum key_attribute attribute; /* must be true */
	const char *description;      /* such as "an RSA public key" */
};

/* Returns NULL if the option isn't limited to one type of key. */
const struct key_requirement *key_requirement_of(const char *path, const char *option);
/* Returns true if the key has the required type and curve, regardless of its class. */
bool key_has_required_type(const struct key_requirement *requirement, const struct key_view *key);
/* Returns true if the option can select a key of this type and class. Ignores attributes. */
bool key_suits_option(const char *path, const char *option, const struct key_view *key);

#endif
