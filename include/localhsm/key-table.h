/*
 * Defines the key types, elliptic curves, ML-DSA parameter sets, and key attributes as X-macro
 * tables. The enums and arrays in this header are generated from these tables. The command-line
 * tools and libraries also use the tables, except where the AWS software that they imitate has a
 * different list.
 *
 * The enum values are stored in the database, so add new types, curves, and parameter sets at the
 * end of their tables.
 */
#ifndef LOCALHSM_KEY_TABLE_H
#define LOCALHSM_KEY_TABLE_H

#include <stddef.h>
#include <stdint.h>

/* clang-format off */

/*
 * The supported key types. Each row is X(constant, name, alias, pkcs11, is_pair), where 'pkcs11' is
 * the CKK_* value. As in CloudHSM, Ed25519 keys have the EC key type.
 *
 * To add a type, append a row. The compiler then reports each switch that doesn't handle the type,
 * and the test table/key_rows reports the front ends' lists. These steps remain:
 * 1. Add a policy item and the allowed sizes to src/partition/rules/policy.h and policy.c.
 * 2. In src/crypto, generate the key in generate.c, validate it in check.c, and extract its public
 *    key or key check value in public.c.
 * 3. In src/partition, add its mechanisms to key/sign.c, key/cipher.c, or rules/wrap-mechanism.c.
 * 4. In each front end that offers the type, pass a struct key_spec to key_generate().
 * 5. In src/lab, read the type in inventory-reader/key.c, compare its keys in key/material.c, and
 *    choose a migration method in plan/keys. The runbook must be able to copy and verify every key
 *    that a plan includes, and the compiler can't check that.
 * 6. List the type in docs/fidelity.md.
 */
#define EACH_KEY_TYPE(X) \
	X(KEY_AES,            "aes",            NULL,   0x1f, false) \
	X(KEY_DES3,           "des3",           "3des", 0x15, false) \
	X(KEY_GENERIC_SECRET, "generic-secret", NULL,   0x10, false) \
	X(KEY_RSA,            "rsa",            NULL,   0x00, true) \
	X(KEY_EC,             "ec",             NULL,   0x03, true) \
	X(KEY_ML_DSA,         "ml-dsa",         NULL,   0x4a, true) \
	X(KEY_DSA,            "dsa",            NULL,   0x01, true)

/*
 * The supported elliptic curves. Each row is X(constant, name, alias, nid, bytes, strength, oid).
 * See struct key_curve_row for the meaning of the columns.
 *
 * To add a curve for ECDSA and ECDH, append a row whose name or alias is OpenSSL's name. The test
 * table/key_rows then reports the lists of KMS, the Client SDK 3 tools, and the runbook. Also add
 * the curve to commands/cloudhsm-cli/key/generate-asymmetric-pair.c, share/estate.schema.json, and
 * Curve.java, and to libraries/openssl/engine.c if AWS's engine supports it. To find the messages
 * and man pages that list all curves, search for "secp256k1".
 */
#define EACH_KEY_CURVE(X) \
	X(CURVE_SECP224R1, "secp224r1", NULL,         713,  28, 112, "\x06\x05\x2b\x81\x04\x00\x21") \
	X(CURVE_SECP256R1, "secp256r1", "prime256v1", 415,  32, 128, "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07") \
	X(CURVE_SECP384R1, "secp384r1", NULL,         715,  48, 192, "\x06\x05\x2b\x81\x04\x00\x22") \
	X(CURVE_SECP256K1, "secp256k1", NULL,         714,  32, 128, "\x06\x05\x2b\x81\x04\x00\x0a") \
	X(CURVE_SECP521R1, "secp521r1", NULL,         716,  66, 256, "\x06\x05\x2b\x81\x04\x00\x23") \
	X(CURVE_ED25519,   "ed25519",   NULL,         1087, 32, 128, "\x06\x03\x2b\x65\x70")

/*
 * The ML-DSA parameter sets. Each row is X(constant, name, oid, public_bytes, private_bytes). The
 * OIDs come from RFC 9881, section 2, and the key sizes come from FIPS 204, table 2.
 */
#define EACH_MLDSA_ALGORITHM(X) \
	X(MLDSA_44, "ML-DSA-44", "2.16.840.1.101.3.4.3.17", 1312, 2560) \
	X(MLDSA_65, "ML-DSA-65", "2.16.840.1.101.3.4.3.18", 1952, 4032) \
	X(MLDSA_87, "ML-DSA-87", "2.16.840.1.101.3.4.3.19", 2592, 4896)

/*
 * The key attributes, in the order in which cloudhsm-cli prints them. Each row is X(constant,
 * value, name, kind, pkcs11, traits). 'value' is the enum value, and a new attribute must get the
 * next unused one. 'pkcs11' is the CKA_* value from PKCS #11 3.2.
 *
 * To add a Boolean attribute, add a row. Storage, filters, cloudhsm-cli, PKCS #11, and the tools
 * all use the row, and the attribute is false in existing keys. These steps remain:
 * 1. If the attribute restricts an operation, enforce that in src/partition. If it can change in
 *    only one direction, add that rule to src/partition/rules/key-attributes.c.
 * 2. Describe it under KEY ATTRIBUTES in commands/cloudhsm-cli/manual.c. If it can be set at
 *    creation, add it to share/estate.schema.json.
 * 3. An older inventory lacks the attribute, and so counts as incomplete. To assume the default
 *    instead, add the attribute to OPTIONAL_ATTRIBUTES in src/lab/inventory-reader/merge.c.
 * 4. Add it to the lists in scripts/migrate/runbook, or the runbook neither copies nor compares it:
 *    FLAGS, ORIGIN_FLAGS, and STRICTER_VALUES in keys.py, TRUE_BY_DEFAULT in transfer.py, and
 *    FINAL_ATTRIBUTES in recognition.py. The test table/key_rows checks all but the last list.
 *    ORIGIN_FACTS in include/lab/key.h and key_stricter_facts() in src/lab/key/record.c must agree
 *    with those lists. If 'report' should warn when a migration weakens the attribute, add it to
 *    src/lab/rehearsal/movement/protection.c.
 * 5. The Java provider and the Client SDK 3 tools imitate fixed lists. Add the attribute to
 *    KeyAttribute.java and src/key/sdk3-numbers.c, or list it as absent in tests/table/key_rows.py.
 * 6. In libraries/pkcs11, add its name to names.c. Every type of key has the attribute unless you
 *    add a row to attribute.c.
 * 7. Add it to the samples in tests/lib/lists.py, and to FLAGS in tests/features/key/filters.py and
 *    key_rules.py. Then regenerate the transcripts.
 */
#define EACH_PRINTED_ATTRIBUTE(X) \
	X(ATTR_KEY_TYPE,          0,  "key-type",          WORD,   0x100, 0) \
	X(ATTR_LABEL,             1,  "label",             TEXT,   0x003, SET_BY_OWNER) \
	X(ATTR_ID,                2,  "id",                HEX,    0x102, SET_ANY_TIME) \
	X(ATTR_CHECK_VALUE,       3,  "check-value",       HEX,    0x090, TYPE_SPECIFIC) \
	X(ATTR_CLASS,             4,  "class",             WORD,   0x000, 0) \
	X(ATTR_ENCRYPT,           5,  "encrypt",           BOOL,   0x104, SET_ANY_TIME) \
	X(ATTR_DECRYPT,           6,  "decrypt",           BOOL,   0x105, SET_ANY_TIME) \
	X(ATTR_TOKEN,             7,  "token",             BOOL,   0x001, 0) \
	X(ATTR_ALWAYS_SENSITIVE,  8,  "always-sensitive",  BOOL,   0x165, 0) \
	X(ATTR_DERIVE,            9,  "derive",            BOOL,   0x10c, SET_ANY_TIME) \
	X(ATTR_DESTROYABLE,       10, "destroyable",       BOOL,   0x172, SET_ANY_TIME | TRUE_BY_DEFAULT) \
	X(ATTR_EXTRACTABLE,       11, "extractable",       BOOL,   0x162, SET_ANY_TIME | TRUE_BY_DEFAULT) \
	X(ATTR_LOCAL,             12, "local",             BOOL,   0x163, 0) \
	X(ATTR_MODIFIABLE,        13, "modifiable",        BOOL,   0x170, SET_ANY_TIME | TRUE_BY_DEFAULT) \
	X(ATTR_NEVER_EXTRACTABLE, 14, "never-extractable", BOOL,   0x164, 0) \
	X(ATTR_PRIVATE,           15, "private",           BOOL,   0x002, SET_AT_CREATION | TRUE_BY_DEFAULT) \
	X(ATTR_MLDSA_ALGORITHM,   31, "mldsa-algorithm",   WORD,   0x61d, TYPE_SPECIFIC) \
	X(ATTR_SENSITIVE,         16, "sensitive",         BOOL,   0x103, SET_AT_CREATION) \
	X(ATTR_SIGN,              17, "sign",              BOOL,   0x108, SET_ANY_TIME) \
	X(ATTR_TRUSTED,           18, "trusted",           BOOL,   0x086, 0) \
	X(ATTR_UNWRAP,            19, "unwrap",            BOOL,   0x107, SET_ANY_TIME) \
	X(ATTR_VERIFY,            20, "verify",            BOOL,   0x10a, SET_ANY_TIME) \
	X(ATTR_WRAP,              21, "wrap",              BOOL,   0x106, SET_ANY_TIME) \
	X(ATTR_WRAP_WITH_TRUSTED, 22, "wrap-with-trusted", BOOL,   0x210, SET_ANY_TIME) \
	X(ATTR_KEY_LENGTH_BYTES,  23, "key-length-bytes",  NUMBER, 0x161, 0) \
	X(ATTR_EC_POINT,          24, "ec-point",          HEX,    0x181, TYPE_SPECIFIC) \
	X(ATTR_CURVE,             25, "curve",             WORD,   0x180, TYPE_SPECIFIC) \
	X(ATTR_PUBLIC_EXPONENT,   26, "public-exponent",   HEX,    0x122, TYPE_SPECIFIC) \
	X(ATTR_MODULUS,           27, "modulus",           HEX,    0x120, TYPE_SPECIFIC) \
	X(ATTR_MODULUS_SIZE_BITS, 28, "modulus-size-bits", NUMBER, 0x121, TYPE_SPECIFIC)
#define EACH_KEY_ATTRIBUTE(X) \
	EACH_PRINTED_ATTRIBUTE(X) \
	X(ATTR_WRAP_TEMPLATE,   29, "wrap-template",   TEXT, 0x40000211, 0) \
	X(ATTR_UNWRAP_TEMPLATE, 30, "unwrap-template", TEXT, 0x40000212, 0)

/* clang-format on */

#define KEY_ROW_CONSTANT(constant, ...) constant,
#define KEY_ROW_VALUE(constant, value, ...) constant = (value),
#define KEY_ROW_COUNT(...) +1 /* NOLINT(bugprone-macro-parentheses): a term of a sum */

#define KEY_CLASSES 3
#define KEY_TYPES (0 EACH_KEY_TYPE(KEY_ROW_COUNT))
#define KEY_CURVES (1 EACH_KEY_CURVE(KEY_ROW_COUNT))
#define MLDSA_ALGORITHMS (1 EACH_MLDSA_ALGORITHM(KEY_ROW_COUNT))

enum key_class { KEY_CLASS_SECRET, KEY_CLASS_PUBLIC, KEY_CLASS_PRIVATE };
enum key_type { EACH_KEY_TYPE(KEY_ROW_CONSTANT) };
enum key_curve { CURVE_NONE, EACH_KEY_CURVE(KEY_ROW_CONSTANT) };
enum mldsa_algorithm { MLDSA_NONE, EACH_MLDSA_ALGORITHM(KEY_ROW_CONSTANT) };
enum key_attribute {
	ATTR_COUNT = 0 EACH_KEY_ATTRIBUTE(KEY_ROW_COUNT),
	EACH_KEY_ATTRIBUTE(KEY_ROW_VALUE)
};

enum attribute_kind {
	ATTRIBUTE_BOOL,
	ATTRIBUTE_TEXT,
	ATTRIBUTE_HEX,
	ATTRIBUTE_NUMBER,
	ATTRIBUTE_WORD
};

enum attribute_trait {
	SET_AT_CREATION = 1U << 0,
	SET_BY_OWNER = 1U << 1, /* The key's owner can change the attribute after creation. */
	SET_ANY_TIME = SET_AT_CREATION | SET_BY_OWNER,
	TRUE_BY_DEFAULT = 1U << 2, /* The attribute defaults to true for all keys. */
	TYPE_SPECIFIC = 1U << 3,   /* Only some key types have the attribute. */
};

extern const struct key_class_row {
	const char *name;
	uint32_t pkcs11;
} key_class_rows[KEY_CLASSES];

extern const struct key_type_row {
	const char *name, *alias;
	uint32_t pkcs11;
	bool is_pair;
} key_type_rows[KEY_TYPES];

extern const struct key_curve_row {
	const char *name, *alias;
	uint32_t nid;      /* OpenSSL's numeric curve ID, which Client SDK 3 displays */
	uint32_t bytes;    /* Size of one coordinate, in bytes */
	uint32_t strength; /* Security strength in bits, from SP 800-57 part 1, table 2 */
	const char *oid;   /* DER-encoded object identifier */
	size_t oid_len;
} key_curve_rows[KEY_CURVES];

extern const struct mldsa_row {
	const char *name, *oid;
	uint32_t public_bytes, private_bytes;
} mldsa_rows[MLDSA_ALGORITHMS];

extern const struct key_attribute_row {
	const char *name;
	enum attribute_kind kind;
	uint32_t pkcs11;
	unsigned traits;
} key_attribute_rows[ATTR_COUNT];

enum attribute_kind key_attribute_kind(enum key_attribute attribute);

/*
 * The following functions return the name of a value. They return an empty string for ATTR_COUNT,
 * CURVE_NONE, and MLDSA_NONE.
 */
const char *key_attribute_name(enum key_attribute attribute);
const char *key_class_name(enum key_class class);
const char *key_type_name(enum key_type type);
const char *key_curve_name(enum key_curve curve);
const char *mldsa_algorithm_name(enum mldsa_algorithm algorithm);

/*
 * The following functions look up a value by name or alias, ignoring case. They return false if
 * there is no match.
 */
bool key_class_from_name(const char *name, enum key_class *class);
bool key_type_from_name(const char *name, enum key_type *type);
bool key_curve_from_name(const char *name, enum key_curve *curve);
bool mldsa_algorithm_from_name(const char *name, enum mldsa_algorithm *algorithm);

/*
 * If there is no match, the following functions return ATTR_COUNT for an attribute, CURVE_NONE for
 * a curve, and false for a class or key type.
 */
enum key_attribute key_attribute_from_name(const char *name);
enum key_attribute key_attribute_from_pkcs11(uint64_t number);
bool key_class_from_pkcs11(uint64_t number, enum key_class *class);
bool key_type_from_pkcs11(uint64_t number, enum key_type *type);
enum key_curve key_curve_from_nid(uint64_t nid);
enum key_curve key_curve_from_oid(const void *der, size_t len);

/* Returns the bit that represents an attribute in a 64-bit attribute set. */
#define ATTRIBUTE_BIT(attribute) (UINT64_C(1) << (attribute))

#endif
