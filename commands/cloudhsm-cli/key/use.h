/*
 * Describes the type of key that each command requires. This information is used only to offer
 * suitable keys in tab completion, and to explain errors. The simulated HSM enforces the
 * requirements.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_USE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_USE_H

#include "localhsm/key.h"

struct key_requirement {
	const char *path;   /* A prefix of the command's name, such as "key wrap rsa". */
	const char *option; /* The name of the filter option. */
	enum key_type type;
	enum key_class class;
	bool is_ed25519;
	enum key_attribute attribute; /* The attribute that must be true on the key. */
	const char *description; /* The key type for use in hints, such as "an RSA public key". */
};

/*
 * Returns the type of key that the command 'path' requires for its filter option 'option'. Returns
 * NULL if the option isn't limited to one type of key.
 */
const struct key_requirement *key_requirement_of(const char *path, const char *option);
/* Returns true if the key has the required type and curve. The key class isn't checked. */
bool key_has_required_type(const struct key_requirement *requirement, const struct key_view *key);
/*
 * Returns true if 'key' has the right type and class for a command's filter option. 'path' is the
 * command's name, and 'option' is the option's name. The key's other attributes aren't checked.
 */
bool key_suits_option(const char *path, const char *option, const struct key_view *key);

#endif
