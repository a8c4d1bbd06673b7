/*
 * This header describes each key wrapping mechanism: the keys that it requires, and the functions
 * that implement it.
 */
#ifndef LOCALHSM_PARTITION_RULES_WRAP_MECHANISM_H
#define LOCALHSM_PARTITION_RULES_WRAP_MECHANISM_H

#include "partition/key/object.h"
#include "partition/rules/policy.h"

struct error;

struct wrap_mechanism_spec {
	enum policy_item policy;
	enum key_type type; /* Type of both the wrapping and the unwrapping key. */
	enum key_class wrapping, unwrapping;
	/* Descriptions of the required keys for error messages, such as "an RSA public key". */
	const char *wrapping_name, *unwrapping_name;
	int (*wrap)(const struct wrap_parameters *parameters, const struct key_object *key,
	    const struct secret *payload, struct wrapped_key *wrapped, struct error *err);
	int (*unwrap)(const struct wrap_parameters *parameters, const struct key_object *key,
	    const void *wrapped, size_t wrapped_len, struct secret *payload, struct error *err);
};

const struct wrap_mechanism_spec *wrap_mechanism_spec(enum wrap_mechanism mechanism);

#endif
