/* What a rule reports with. These functions do not fail: a lack of memory is noted in the pool. */
#ifndef LOCALHSM_LAB_CHECK_CHECKER_H
#define LOCALHSM_LAB_CHECK_CHECKER_H

#include "base/bytes.h"
#include "lab/check.h"
#include "lab/check/outlook.h"

#define ATTRIBUTE(name) ATTRIBUTE_BIT(ATTR_##name)
#define REPLACE_ANCHOR                                                                             \
	"Register a newer trust anchor and use its CA to issue new client certificates. Then "     \
	"deregister the old trust anchor."

/* What all repairs of one cluster depend on. repair_prepare finds it. */
struct repair_context {
	const char *obstacle;               /* to every change by cloudhsm-cli; or NULL */
	bool has_faults;                    /* that defeat a change */
	const struct inventory_user *admin; /* who logs in to all HSMs; or NULL */
	bool is_any_admin_fit;              /* to run a command as that one does */
	/* Without such an admin: one who can make another whole; or NULL. */
	const struct inventory_user *helper, *patient;
	uint64_t doomed; /* only the replacement of these HSMs ends a lock-out */
	bool is_replacement_safe;
	struct spread *of_users; /* for each user the repair, once it is written */
};

/* A list that was not collected. */
struct missing_list {
	const char *subject, *reason;
};

/* An RSA key. */
struct key_half {
	const char *modulus; /* first, for compare_texts */
	const struct key_record *key;
};

/* The keys that one user can wrap other keys with. Each field is NULL if there is no such key. */
struct wrapping_keys {
	const struct key_record *trusted;   /* It can wrap keys that have 'wrap-with-trusted'. */
	const struct key_record *untrusted; /* It is not certain to be able to. */
};

struct checker {
	const struct inventory *cluster;
	struct check_report *report; /* NULL while only repairs are written */
	struct pool *pool;           /* of the report, or else of the cluster */
	struct pool scratch;
	struct repair_context repairs;
	bool *has_finding;       /* for each key */
	struct key_half *halves; /* by modulus, once has_halves is set */
	size_t n_halves;
	bool has_halves;
	/* One entry for each user, then one for public keys, which all users can use. */
	struct wrapping_keys *wrapping_keys;
	const char *orphaned_store; /* The ID of a key store that refers to this deleted cluster. */
	struct missing_list *missing;
	size_t n_missing;
	enum rule_id rule;
	enum severity least;
	/* The finding that is being written. */
	const char *name; /* NULL: there is none */
	const char *label;
	char reference[KEY_REFERENCE_SIZE];
	enum severity severity;
	struct bytes message, advice, command;
	struct repair_terms terms;
	bool is_final;
	bool is_wordless; /* it is about a key, in a brief report */
};
/* Frees what it holds, and notes a lack of memory in its pool. */
void checker_done(struct checker *checker);

#define RULE(constant, function, ...) void rule_##function(struct checker *checker);
#include "lab/check-rules.def"
#undef RULE

/* Begin a finding of the rule's usual severity. name NULL: it is about the cluster. */
void found(struct checker *checker, const char *name);
void found_key(struct checker *checker, const struct key_record *key);
/* Append to its texts. */
#define say(checker, ...) append_words(checker, message, __VA_ARGS__)
#define advise(checker, ...) append_words(checker, advice, __VA_ARGS__)
#define append_words(checker, text, ...)                                                           \
	((checker)->is_wordless ? (void)0 : bytes_append_format(&(checker)->text, __VA_ARGS__))
/* "hsm-a, hsm-b", or "some HSMs" if the mask has none of them. */
const char *hsm_names(struct checker *checker, uint64_t mask);
/* "0x0000000000000107 (orders)". Both functions return text that lasts until checker_done(). */
const char *key_name(struct checker *checker, const struct key_record *key);

/* Reports a key store whose cluster no longer exists, and therefore has no inventory. */
void check_add_orphaned_store(
    struct check_report *report, const char *store_id, const char *cluster_id);

void check_omit(struct check_report *report, enum rule_id rule, const char *cluster_id,
    bool is_limit, const char *format, ...) PRINTF_LIKE(5, 6);
/* Says that the rule was not applied in full, for want of a list. Both texts must last. */
void not_checked(struct checker *checker, const char *list, const char *reason);
/* Says that this kind of input never shows what the rule needs. */
void cannot_check(struct checker *checker, const char *reason);
/* Whether these enum shown_fact are facts. If not, the rule is reported as not checked. */
bool shows(struct checker *checker, unsigned facts);
/* Whether the owner and these attributes of the key are facts, or the HSMs disagree about them. */
bool key_is_shown(const struct key_record *key, uint64_t attributes);
/* Whether only KMS could have listed it. */
bool key_is_hidden_by_kms(const struct inventory *cluster, const struct key_record *key);
void keys_not_checked(struct checker *checker, size_t count);
/* Calls judge for each key that is shown so, and reports the others as not checked. */
void for_each_key(struct checker *checker, uint64_t attributes,
    void (*judge)(struct checker *checker, const struct key_record *key));

/* lock-out.c: whether the lists show these facts, and each admin's lock and registration. */
bool shows_admins(struct checker *checker, unsigned facts);
/* age.c: begins a finding if the certificate expires soon, and returns whether it did. */
bool found_expiry(struct checker *checker, const char *what, int64_t expires);
/* mtls.c: the HSMs that enforce mutual TLS, and have no valid trust anchor. */
uint64_t closed_hsms(const struct inventory *cluster);

#endif
