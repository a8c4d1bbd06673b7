/*
 * Declares helpers for the commands that generate, import, or unwrap a key.
 *
 * A command builds the template with kmu_new_key(), creates the key, prints the result with
 * kmu_print_new_key(), and finally calls kmu_new_key_done().
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_NEW_KEY_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_NEW_KEY_H

#include "commands/sdk3/key_mgmt_util/options.h"

/*
 * The state of a key that is being created. Initialize it with zeros, and free it with
 * kmu_new_key_done(). Don't copy it, because 'template' points to other fields.
 */
struct new_key {
	struct key_view requested; /* The requested type, class, flags, label, and ID. */
	struct key_template template;
	struct key_view created; /* Receives the key that the HSM created. */
	/* The remaining fields store the data that 'template' points to. */
	struct attribute_value values[ATTR_COUNT];
	struct attribute_list attributes;
	struct kmu_users shared_users;
};

/*
 * Returns ERR_USAGE if -m_value is greater than 1 and -u is missing, or if -timeout is specified
 * without -min_srv.
 */
MUST_CHECK int kmu_check_new_key(const struct args *args, struct error *err);
/*
 * Waits until enough HSMs are available to satisfy both the -min_srv option and the client
 * configuration.
 */
MUST_CHECK int kmu_await_servers(
    const struct kmu_app *app, const struct args *args, struct error *err);

/*
 * Builds the new key's template from key->requested and the command's options. Then waits until
 * enough HSMs are available to create the key.
 */
MUST_CHECK int kmu_new_key_as_requested(
    const struct kmu_app *app, const struct args *args, struct new_key *key, struct error *err);
/*
 * Works like kmu_new_key_as_requested(), but starts from key_mgmt_util's default attributes for the
 * given key type and class.
 */
MUST_CHECK int kmu_new_key(const struct kmu_app *app, const struct args *args, enum key_type type,
    enum key_class class, struct new_key *key, struct error *err);
/* Creates the key by unwrapping 'data' with the key that the -w option specifies. */
MUST_CHECK int kmu_new_key_unwrap(const struct kmu_app *app, const struct args *args,
    const struct wrap_parameters *parameters, const void *data, size_t len, struct new_key *key,
    struct error *err);

/*
 * Prints the success message, followed by 'text' and the new key's handle. With -attest, also
 * prints the result of the attestation check.
 */
MUST_CHECK int kmu_print_new_key(const struct kmu_app *app, const struct args *args,
    struct reply *reply, const char *text, const struct new_key *key, struct error *err);
void kmu_new_key_done(struct new_key *key);

#endif
