/*
 * This header declares the table of the features that each HSM type and mode supports, with the
 * dates when that support began or ended. All policy checks use this table.
 */
#ifndef LOCALHSM_PARTITION_RULES_POLICY_H
#define LOCALHSM_PARTITION_RULES_POLICY_H

#include "base/attributes.h"
#include "localhsm/hsm-rules.h"
#include "store/rows/partition.h"

#include <stdint.h>

struct error;

enum policy_item {
	/* Keys */
	POLICY_AES,
	POLICY_DES3,
	POLICY_GENERIC_SECRET,
	POLICY_RSA,
	POLICY_EC,
	POLICY_ED25519,
	POLICY_ML_DSA,
	POLICY_DSA,
	/*
	 * Whether Client SDK 3 can generate 3DES keys. In FIPS mode, this entry also determines
	 * whether 3DES encryption is allowed.
	 */
	POLICY_DES3_SDK3,
	/* Mechanisms for wrapping and unwrapping keys */
	POLICY_WRAP_AES_GCM,
	POLICY_WRAP_AES_NO_PAD,
	POLICY_WRAP_AES_PKCS5_PAD,
	POLICY_WRAP_AES_ZERO_PAD,
	POLICY_WRAP_CLOUDHSM_AES_GCM,
	POLICY_WRAP_RSA_AES,
	POLICY_WRAP_RSA_OAEP,
	POLICY_WRAP_RSA_PKCS,
	/*
	 * Mechanisms for signing and verifying. POLICY_SIGN_ECDSA_WEAK_HASH applies only to
	 * signing.
	 */
	POLICY_SIGN_ECDSA,
	POLICY_SIGN_ECDSA_WEAK_HASH,
	POLICY_SIGN_ED25519,
	POLICY_SIGN_ED25519PH,
	POLICY_SIGN_ML_DSA,
	POLICY_SIGN_RSA_PKCS,
	POLICY_SIGN_RSA_PKCS_PSS,
	/* Attributes that can be changed on an existing key */
	POLICY_SET_ID,
	POLICY_SET_EXTRACTABLE,
	POLICY_SET_DERIVE_RSA,
	/* Cluster features */
	POLICY_MTLS,
	POLICY_QUORUM_CLUSTER,
	POLICY_CERTIFICATES,
	POLICY_COUNT
};

enum policy_group {
	POLICY_KEYS,
	POLICY_WRAPPING,
	POLICY_SIGNING,
	POLICY_CHANGES,
	POLICY_CLUSTER,
	POLICY_GROUPS
};

/* The period during which a feature is allowed. 'from' is inclusive, and 'until' is exclusive. */
struct policy_span {
	int64_t from, until; /* Seconds since 1970, POLICY_ALWAYS, or POLICY_NEVER. */
};
#define POLICY_ALWAYS INT64_MIN
#define POLICY_NEVER INT64_MAX
/* Pass this time to policy_allows() to apply the latest rules in the table. */
#define POLICY_TODAY INT64_MAX

/*
 * Returns true if the partition's HSM type and mode allow the feature at the time 'now', which is
 * in microseconds since 1970.
 */
bool policy_allows(const struct partition_row *partition, enum policy_item item, int64_t now);
/* Works like policy_allows(), but returns ERR_POLICY if the feature isn't allowed. */
MUST_CHECK int policy_check(
    const struct partition_row *partition, enum policy_item item, int64_t now, struct error *err);
/*
 * Returns the entry in the policy table that determines whether a key type is allowed. Pass
 * CURVE_NONE if the key isn't an EC key, or if its curve isn't known yet.
 */
enum policy_item policy_of_key(enum key_type type, enum key_curve curve);

/* Returns ERR_KEY_SIZE if the HSM type doesn't support secret keys of this length. */
MUST_CHECK int policy_check_length(
    enum hsm_type type, enum key_type key_type, uint64_t length_bytes, struct error *err);
/*
 * Returns ERR_KEY_SIZE if Client SDK 3 doesn't support this size. 'size' is in bytes for generic
 * secrets, and in bits for DSA keys.
 */
MUST_CHECK int policy_check_sdk3_size(enum key_type key_type, uint64_t size, struct error *err);
/* Returns ERR_KEY_SIZE if the HSM type doesn't support this RSA modulus size. */
MUST_CHECK int policy_check_rsa(enum hsm_type type, uint64_t modulus_bits, struct error *err);
/* Returns ERR_PUBLIC_EXPONENT if the HSM type doesn't support this RSA public exponent. */
MUST_CHECK int policy_check_exponent(enum hsm_type type, uint64_t exponent, struct error *err);

/*
 * The following functions read the policy table. They are used to generate the man page
 * localhsm-policy(7).
 */
enum policy_group policy_group(enum policy_item item);
/* Returns the display name of a policy item, such as "An AES key" or "rsa-pkcs". */
const char *policy_name(enum policy_item item);
struct policy_span policy_span(enum policy_item item, enum hsm_type type, enum cluster_mode mode);

#endif
