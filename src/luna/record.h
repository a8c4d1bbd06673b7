/*
 * Declares the stored records of Luna appliances and partitions, and the transactions that modify
 * them.
 *
 * To make a change, call one of the appliance_txn_begin functions, modify the records in the struct
 * appliance_txn, and call appliance_txn_save(). To finish without saving, call appliance_txn_end().
 * Call one of those two functions even if the begin function fails.
 */
#ifndef LOCALHSM_LUNA_RECORD_H
#define LOCALHSM_LUNA_RECORD_H

#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/luna.h"
#include "store/rows/luna.h"

/* Partition serial number = appliance serial number * LUNA_SERIAL_SPAN + per-appliance counter. */
#define LUNA_SERIAL_SPAN 1000

/* The password hash and the lockout state of one role. */
struct luna_pin {
	uint64_t cost; /* The scrypt cost parameter, or 0 if the role doesn't exist. */
	unsigned char salt[16], verifier[32];
	unsigned failures; /* Number of consecutive failed logins. */
	bool is_locked;
};

struct appliance_record {
	struct luna_appliance view;
	struct luna_pin so, auditor;
	unsigned char domain[32];
	/* The appliance is unreachable until this time on the store_monotonic_now() clock. */
	int64_t unreachable_until;
};

struct partition_record {
	struct luna_partition view;
	struct luna_pin officer, user;
};

/*
 * The functions in record.c must be called inside a transaction. The *_read() functions decode a
 * database row, and the *_load() functions look up a row by serial number. The *_save() functions
 * store a record and update the derived fields in its 'view' member.
 */
MUST_CHECK int luna_appliance_read(struct store *store, const struct luna_row *row,
    struct appliance_record *hsm, struct error *err);
MUST_CHECK int luna_appliance_load(
    struct store *store, uint64_t serial, struct appliance_record *hsm, struct error *err);
MUST_CHECK int luna_appliance_save(
    struct store *store, struct appliance_record *hsm, struct error *err);
MUST_CHECK int luna_partition_read(const struct luna_appliance *appliance,
    const struct luna_row *row, struct partition_record *partition, struct error *err);
MUST_CHECK int luna_partition_load(struct store *store, const struct luna_appliance *appliance,
    uint64_t serial, struct partition_record *partition, struct error *err);
MUST_CHECK int luna_partition_save(
    struct store *store, struct partition_record *partition, struct error *err);
/*
 * Checks that a stored record was decoded successfully. Returns ERR_ESTATE_ALTERED if the record is
 * corrupt.
 */
MUST_CHECK int luna_record_check(const struct bytes_reader *reader, struct error *err);

/* A transaction on one appliance and, optionally, one of its partitions. See transaction.c. */
struct appliance_txn {
	struct store *store;
	struct luna_transaction base;
	struct appliance_record hsm;
	/* The loaded partition, if any. Its view.row field is 0 if there is none. */
	struct partition_record partition;
};
/*
 * Begins a transaction and loads an appliance. Always call appliance_txn_end() or
 * appliance_txn_save() afterward, even on failure.
 */
MUST_CHECK int appliance_txn_begin(struct store *store, enum luna_access access, uint64_t appliance,
    struct appliance_txn *txn, struct error *err);
/* Begins a write transaction, loads an appliance, and checks that it is reachable. */
MUST_CHECK int appliance_txn_begin_write(
    struct store *store, uint64_t appliance, struct appliance_txn *txn, struct error *err);
/* Works like appliance_txn_begin_write(), and also loads a partition. */
MUST_CHECK int appliance_txn_begin_partition(
    struct store *store, uint64_t partition, struct appliance_txn *txn, struct error *err);
/*
 * Works like appliance_txn_begin_write(), and also checks that the security officer is logged in.
 * Loads a partition unless 'partition' is 0.
 */
MUST_CHECK int appliance_txn_begin_as_so(struct store *store, const struct luna_so *so,
    uint64_t partition, struct appliance_txn *txn, struct error *err);
MUST_CHECK int appliance_txn_load_partition(
    struct appliance_txn *txn, uint64_t partition, struct error *err);
/*
 * Ends the transaction without saving the records in 'txn'. Returns 'rc' if it is nonzero, and
 * otherwise the result of the commit.
 */
MUST_CHECK int appliance_txn_end(const struct appliance_txn *txn, int rc, struct error *err);
/*
 * If 'rc' is 0, saves the records in 'txn', writes a printf-style message to the appliance's
 * syslog, and commits. Otherwise, ends the transaction without saving and returns 'rc'.
 */
MUST_CHECK int appliance_txn_save(struct appliance_txn *txn, int rc, struct error *err,
    const char *format, ...) PRINTF_LIKE(4, 5);

/*
 * Tells appliance_txn_list() which type of row to list, and how to decode each row into an array
 * element of 'size' bytes.
 */
struct luna_lister {
	enum luna_kind kind;
	size_t size;
	int (*read)(const struct appliance_txn *txn, const struct luna_row *row, void *item,
	    struct error *err);
};
/*
 * Lists the records of one type, such as partitions or clients, that belong to the appliance with
 * this serial number. To list the appliances themselves, pass 0 for 'serial'. The caller must
 * free() *items.
 */
MUST_CHECK int appliance_txn_list(struct store *store, uint64_t serial,
    const struct luna_lister *lister, void **items, size_t *count, struct error *err);

/* pin.c */
/*
 * Hashes a new password. Hashing is slow, so call this before you begin a transaction. Returns
 * ERR_LUNA_PIN_LENGTH if the password is too short or too long.
 */
MUST_CHECK int luna_pin_hash(
    struct store *store, const struct secret *password, struct luna_pin *pin, struct error *err);
/*
 * Computes a MAC of a Luna cloning domain. The domain is a secret that allows HSMs to copy keys to
 * each other, so only its MAC is stored.
 */
MUST_CHECK int luna_domain_digest(
    struct store *store, const struct secret *domain, unsigned char digest[32], struct error *err);

/* Erases the security officer, the label, the cloning domain, and all partitions. */
MUST_CHECK int luna_zeroize(struct appliance_txn *txn, struct error *err);
/* Deletes the partition in txn->partition, and revokes all clients' access to it. */
MUST_CHECK int luna_partition_erase(struct appliance_txn *txn, struct error *err);
/*
 * Revokes a partition from all clients of the appliance. If 'partition' is 0, revokes all
 * partitions.
 */
MUST_CHECK int luna_clients_revoke(
    const struct appliance_txn *txn, uint64_t partition, struct error *err);
/*
 * Adds a line to the appliance's syslog. If the appliance is still starting up, the line's
 * timestamp is the time at which the appliance will become reachable.
 */
MUST_CHECK int luna_syslog_add(
    const struct appliance_txn *txn, const char *text, struct error *err);
/* Sets every policy in the table to its default value. */
void luna_policies_reset(const struct luna_policy *table, unsigned char values[LUNA_POLICY_CODES]);
/*
 * Returns ERR_LUNA_INPUT unless 'name' has 1 to 'max' characters, each of which is a letter, a
 * digit, or a character in 'others'.
 */
MUST_CHECK int luna_name_check(
    const char *what, const char *name, size_t max, const char *others, struct error *err);
#define LUNA_NAME_PUNCTUATION " !#$%'()*+,-./:=@[]^_{}~"

#endif
