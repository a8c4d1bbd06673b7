/* What all commands share that make a key. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_NEW_KEY_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_NEW_KEY_H

#include "commands/sdk3/key_mgmt_util/options.h"

/* Starts as zeros, is never copied, and ends with kmu_new_key_done. */
struct new_key {
	struct key_view wanted; /* type, class, flags, label and id */
	struct key_template template;
	struct key_view made; /* for the engine to fill */
	/* What template points to: */
	struct attribute_value values[ATTR_COUNT];
	struct attribute_list attributes;
	struct kmu_users sharees;
};

/* The check of such a command. */
MUST_CHECK int kmu_check_new_key(const struct args *args, struct error *err);
/* Waits for the HSMs that -min_srv and the configuration ask for. */
MUST_CHECK int kmu_await_servers(
    const struct kmu_app *app, const struct args *args, struct error *err);

/* Fills key->template from key->wanted and the options, and waits for the HSMs. */
MUST_CHECK int kmu_new_key_as_wanted(
    const struct kmu_app *app, const struct args *args, struct new_key *key, struct error *err);
/* The same, with the attributes that the tool gives to keys of this type and class. */
MUST_CHECK int kmu_new_key(const struct kmu_app *app, const struct args *args, enum key_type type,
    enum key_class class, struct new_key *key, struct error *err);
/* Makes the key by unwrapping data with the key of -w. */
MUST_CHECK int kmu_new_key_unwrap(const struct kmu_app *app, const struct args *args,
    const struct wrap_parameters *parameters, const void *data, size_t len, struct new_key *key,
    struct error *err);

/* Prints the call's success, text and the handle of the key, and the result of -attest. */
MUST_CHECK int kmu_say_new_key(const struct kmu_app *app, const struct args *args,
    struct reply *reply, const char *text, const struct new_key *key, struct error *err);
void kmu_new_key_done(struct new_key *key);

#endif
