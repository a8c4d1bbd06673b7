/*
 * Simulates the Luna SA appliances of CloudHSM Classic. Each appliance has one HSM, which a
 * security officer (SO) divides into partitions. Registered clients can use the partitions that are
 * assigned to them. For the keys in a partition, see luna-object.h.
 *
 * To set up an appliance, call luna_appliance_create(), luna_hsm_init(), luna_so_login(),
 * luna_partition_create(), luna_client_register(), and luna_client_assign(), in that order. Get the
 * 'store' argument from estate_store(). Appliances and partitions are identified by serial number.
 *
 * Each function uses the caller's transaction, or starts its own if none is open. However, no
 * transaction should be open when a function checks a password, because a rollback would undo the
 * count of failed logins.
 *
 * The structs in this header don't need cleanup. Arrays that the list functions return must be
 * freed with free().
 */
#ifndef LOCALHSM_LUNA_H
#define LOCALHSM_LUNA_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct error;
struct secret;
struct store;

#define LUNA_SOFTWARE "5.3.13"
#define LUNA_STORAGE 2097152 /* Total bytes of storage that an HSM's partitions share. */
#define LUNA_PARTITIONS_MAX 20
#define LUNA_LABEL_MAX 32
#define LUNA_NAME_MAX 64
#define LUNA_HOST_MAX 255
#define LUNA_ADDRESS_MAX 15
#define LUNA_PIN_MIN 7
#define LUNA_PIN_MAX 255
#define LUNA_DOMAIN_MAX 128
#define LUNA_SYSLOG_MAX 2000 /* Maximum number of syslog lines. Older lines are deleted. */
#define LUNA_SO_ATTEMPTS 3
#define LUNA_LOCAL_CLIENT "localhost"

/* The values in the next two enums match the policy codes of a real Luna HSM. */

enum luna_hsm_policy {
	LUNA_ALLOW_CLONING = 7,
	LUNA_ALLOW_NON_FIPS = 12,
	LUNA_SO_RESETS_PIN = 15,
	LUNA_ALLOW_REPLICATION = 16, /* Allows objects to be cloned over the network. */
};
enum luna_partition_policy {
	LUNA_PRIVATE_CLONING = 0,
	/* The policy for wrapping private keys. It is always off, and can't be turned on. */
	LUNA_PRIVATE_WRAPPING = 1,
	LUNA_PRIVATE_UNWRAPPING = 2,
	LUNA_SECRET_CLONING = 4,
	LUNA_SECRET_WRAPPING = 5,
	LUNA_SECRET_UNWRAPPING = 6,
	LUNA_MULTIPURPOSE_KEYS = 10,
	LUNA_CHANGE_ATTRIBUTES = 11,
	LUNA_MAX_FAILED_LOGINS = 20,
	/* The minimum PIN length. Luna stores this policy as 255 minus the length. */
	LUNA_MIN_PIN_INVERTED = 25,
};
#define LUNA_POLICY_CODES 40

struct luna_policy {
	const char *description; /* NULL marks the end of a policy table. */
	unsigned char code;
	unsigned char min, max; /* The range of allowed values. The default value is 'max'. */
	bool is_destructive;    /* True if changing the policy erases all partitions. */
};
extern const struct luna_policy luna_hsm_policies[], luna_partition_policies[];
/*
 * Looks up a policy by its code, and checks that 'value' is valid for that policy. Returns
 * ERR_LUNA_INPUT if the code is unknown or the value is out of range.
 */
MUST_CHECK int luna_policy_find(const struct luna_policy *table, uint64_t code, uint64_t value,
    const struct luna_policy **policy, struct error *err);

/* Appliances */

enum luna_firmware { LUNA_FIRMWARE_6_10_9, LUNA_FIRMWARE_6_20_2 };
const char *luna_firmware_name(enum luna_firmware firmware);

struct luna_appliance {
	int64_t row;
	uint64_t serial; /* The six-digit serial number. */
	char address[LUNA_ADDRESS_MAX + 1];
	char label[LUNA_LABEL_MAX + 1];
	enum luna_firmware firmware;
	bool is_initialized; /* False if the HSM is zeroized (erased). */
	bool was_reset;      /* True if the HSM was erased by a factory reset. */
	bool has_auditor;
	bool is_reachable;
	/* True while a simulated network failure (LUNA_FAULT_UNREACHABLE) is active. */
	bool is_cut_off;
	unsigned so_attempts_left;
	/*
	 * A counter that is incremented to invalidate all logins, for example when the appliance
	 * restarts or the HSM is erased.
	 */
	uint64_t epoch;
	unsigned char policies[LUNA_POLICY_CODES];
};

/*
 * Creates an appliance with an uninitialized HSM. 'ready' is the time at which the appliance
 * becomes reachable, as measured by store_monotonic_now(). Pass 0 to make it reachable immediately.
 */
MUST_CHECK int luna_appliance_create(struct store *store, const char *address, int64_t ready,
    struct luna_appliance *appliance, struct error *err);
MUST_CHECK int luna_appliance_delete(struct store *store, uint64_t serial, struct error *err);
/* Changes an appliance's IP address, which ends all logins to the appliance. */
MUST_CHECK int luna_appliance_move(
    struct store *store, uint64_t serial, const char *address, struct error *err);
/*
 * Gets an appliance by serial number. luna_appliance_get(), luna_appliance_find(), and
 * luna_appliance_list() work even if an appliance is unreachable. The first two return
 * ERR_LUNA_MISSING if there is no match.
 */
MUST_CHECK int luna_appliance_get(
    struct store *store, uint64_t serial, struct luna_appliance *appliance, struct error *err);
/*
 * Finds an appliance by address, serial number, or label. If 'name' is NULL, there must be exactly
 * one appliance.
 */
MUST_CHECK int luna_appliance_find(
    struct store *store, const char *name, struct luna_appliance *appliance, struct error *err);
MUST_CHECK int luna_appliance_list(
    struct store *store, struct luna_appliance **appliances, size_t *count, struct error *err);
/*
 * Returns ERR_LUNA_UNREACHABLE if the appliance is still starting or is cut off from the network.
 * Functions that log in to an appliance or administer it also make this check.
 */
MUST_CHECK int luna_appliance_check_reachable(
    const struct luna_appliance *appliance, struct error *err);

enum luna_fault { LUNA_FAULT_NONE, LUNA_FAULT_UNREACHABLE, LUNA_FAULT_TAMPER };
/*
 * Simulates a failure of a Luna appliance. LUNA_FAULT_UNREACHABLE disconnects the appliance from
 * the network, and LUNA_FAULT_NONE reconnects it. LUNA_FAULT_TAMPER erases the HSM and starts a
 * 10-minute reboot.
 */
MUST_CHECK int luna_appliance_fault(
    struct store *store, uint64_t serial, enum luna_fault fault, struct error *err);

/* The following functions manage the HSM and its security officer (SO). */

/*
 * Represents a security officer's login to an appliance. Functions that take this struct return
 * ERR_LUNA_LOGIN unless the login is valid.
 */
struct luna_so {
	uint64_t serial;
	/*
	 * A copy of the appliance's 'epoch' counter from the time of login. The login is valid only
	 * while the two values match. This field is 0 if the security officer isn't logged in.
	 */
	uint64_t epoch;
};
/*
 * Checks that the security officer is still logged in. Returns ERR_LUNA_ZEROIZED if the HSM is
 * uninitialized, or ERR_LUNA_LOGIN if there is no valid login.
 */
MUST_CHECK int luna_so_check(
    const struct luna_so *so, const struct luna_appliance *appliance, struct error *err);
/*
 * Checks the length of a new password. Returns ERR_LUNA_PIN_LENGTH if it is too short or too long.
 */
MUST_CHECK int luna_pin_check(const struct secret *password, struct error *err);
/*
 * Logs in as the security officer. Returns ERR_LUNA_PIN for a wrong password, or ERR_LUNA_ZEROIZED
 * if the HSM is uninitialized. Three consecutive wrong passwords erase the HSM.
 */
MUST_CHECK int luna_so_login(struct store *store, uint64_t serial, const struct secret *password,
    struct luna_so *so, struct error *err);
MUST_CHECK int luna_so_set_password(struct store *store, const struct luna_so *so,
    const struct secret *password, struct error *err);
/*
 * Initializes the HSM. On a new or zeroized HSM, this function sets the security officer's password
 * and the cloning domain.
 *
 * On an HSM that is already initialized, it erases all partitions. In that case, 'password' must be
 * the current password, and 'domain' is ignored and may be NULL.
 */
MUST_CHECK int luna_hsm_init(struct store *store, uint64_t serial, const char *label,
    const struct secret *password, const struct secret *domain, struct error *err);
/* Erases (zeroizes) the HSM, but keeps its policies, its auditor, and the registered clients. */
MUST_CHECK int luna_hsm_factory_reset(struct store *store, uint64_t serial, struct error *err);
/*
 * Sets an HSM policy. If the policy is marked as destructive, changing it erases all partitions and
 * ends all logins.
 */
MUST_CHECK int luna_hsm_set_policy(struct store *store, const struct luna_so *so, uint64_t code,
    uint64_t value, struct error *err);
/*
 * Installs a firmware version and ends all logins. Rolling back to the older version also erases
 * the HSM.
 */
MUST_CHECK int luna_hsm_set_firmware(
    struct store *store, const struct luna_so *so, enum luna_firmware firmware, struct error *err);

/* Creates the auditor role, or replaces the auditor's password if the role exists. */
MUST_CHECK int luna_auditor_init(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err);
MUST_CHECK int luna_auditor_login(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err);

/* Partitions */

struct luna_partition {
	/* The partition's database row ID. Objects in the partition refer to it by this ID. */
	int64_t row;
	uint64_t serial; /* The appliance's serial number, followed by three more digits. */
	char name[LUNA_NAME_MAX + 1];
	uint64_t size;  /* Number of bytes available for objects. */
	bool is_locked; /* True if the Crypto Officer is locked out. */
	unsigned attempts_left;
	bool has_crypto_user;
	/*
	 * A keyed hash of the partition's cloning domain. The domain is a secret, and objects can
	 * be cloned only between partitions that have the same domain.
	 */
	unsigned char domain[32];
	unsigned char policies[LUNA_POLICY_CODES];
	struct luna_appliance appliance;
};

/* Storage overhead of each partition, in bytes. It isn't included in the partition's size. */
#define LUNA_PARTITION_OVERHEAD 2156
/* Pass this value as a partition size to use all of the HSM's remaining storage. */
#define LUNA_ALL_FREE_STORAGE UINT64_MAX

struct luna_new_partition {
	const char *name;
	const struct secret *password;
	const struct secret *domain; /* Cloning domain, or NULL to use the HSM's domain. */
	/* Size in bytes, or 0 for the default, which is 1/20 of the HSM's storage. */
	uint64_t size;
};
MUST_CHECK int luna_partition_create(struct store *store, const struct luna_so *so,
    const struct luna_new_partition *wanted, struct luna_partition *partition, struct error *err);
MUST_CHECK int luna_partition_delete(
    struct store *store, const struct luna_so *so, uint64_t serial, struct error *err);
MUST_CHECK int luna_partition_resize(struct store *store, const struct luna_so *so, uint64_t serial,
    uint64_t size, struct error *err);
MUST_CHECK int luna_partition_set_policy(struct store *store, const struct luna_so *so,
    uint64_t serial, uint64_t code, uint64_t value, struct error *err);
/* Deletes all objects in a partition. Requires the Crypto Officer's password. */
MUST_CHECK int luna_partition_clear(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err);

/*
 * The next four functions work even if the appliance is unreachable. luna_partition_get() and
 * luna_partition_find() return ERR_LUNA_MISSING if the partition doesn't exist.
 */
MUST_CHECK int luna_partition_get(
    struct store *store, uint64_t serial, struct luna_partition *partition, struct error *err);
MUST_CHECK int luna_partition_find(struct store *store, uint64_t appliance, const char *name,
    struct luna_partition *partition, struct error *err);
MUST_CHECK int luna_partition_list(struct store *store, uint64_t appliance,
    struct luna_partition **partitions, size_t *count, struct error *err);
/* Counts the objects in a partition and the bytes that they use. */
MUST_CHECK int luna_partition_usage(struct store *store, const struct luna_partition *partition,
    uint64_t *objects, uint64_t *bytes, struct error *err);

/*
 * Login roles, in the order in which Luna's ckdemo tool lists them. The security officer (SO) and
 * the auditor log in to the HSM. The Crypto Officer and the Crypto User log in to a partition.
 */
enum luna_role { LUNA_SO, LUNA_CRYPTO_OFFICER, LUNA_CRYPTO_USER, LUNA_AUDITOR };

/*
 * Checks a role's PIN. Returns ERR_LUNA_PIN if the PIN is wrong, ERR_LUNA_LOCKED if the role is
 * locked out, or ERR_LUNA_NO_ROLE if the role hasn't been created.
 */
MUST_CHECK int luna_partition_login(struct store *store, uint64_t serial, enum luna_role role,
    const struct secret *pin, struct error *err);
/*
 * Changes a role's PIN. If 'old_pin' is rejected, returns the same errors as
 * luna_partition_login(). Returns ERR_LUNA_PIN_LENGTH if 'new_pin' is too short or too long.
 */
MUST_CHECK int luna_partition_change_pin(struct store *store, uint64_t serial, enum luna_role role,
    const struct secret *old_pin, const struct secret *new_pin, struct error *err);
/*
 * Lets the security officer set the PIN of the Crypto Officer or the Crypto User. This unlocks the
 * role, and creates the Crypto User if necessary. Replacing an existing PIN requires the HSM policy
 * LUNA_SO_RESETS_PIN.
 */
MUST_CHECK int luna_partition_reset_pin(struct store *store, const struct luna_so *so,
    uint64_t serial, enum luna_role role, const struct secret *pin, struct error *err);

/* Clients */

struct luna_client {
	int64_t row;
	char name[LUNA_NAME_MAX + 1];
	char host[LUNA_HOST_MAX + 1]; /* The client's host name or IP address. */
	uint64_t partitions[LUNA_PARTITIONS_MAX];
	size_t n_partitions;
};
/*
 * Registers a client. Returns ERR_LUNA_EXISTS if the appliance already has a client with the same
 * name or host.
 */
MUST_CHECK int luna_client_register(
    struct store *store, uint64_t appliance, const char *name, const char *host, struct error *err);
MUST_CHECK int luna_client_delete(
    struct store *store, uint64_t appliance, const char *name, struct error *err);
/*
 * Gives a client access to a partition. Returns ERR_LUNA_EXISTS if the client already has access.
 */
MUST_CHECK int luna_client_assign(
    struct store *store, const char *name, uint64_t partition, struct error *err);
MUST_CHECK int luna_client_revoke(
    struct store *store, const char *name, uint64_t partition, struct error *err);
MUST_CHECK int luna_client_get(struct store *store, uint64_t appliance, const char *name,
    struct luna_client *client, struct error *err);
MUST_CHECK int luna_client_list(struct store *store, uint64_t appliance,
    struct luna_client **clients, size_t *count, struct error *err);

/*
 * Returns the host name that this process presents to Luna appliances. The name comes from the
 * LOCALHSM_LUNA_CLIENT environment variable, and defaults to "localhost".
 */
const char *host_luna_client(void);
/*
 * Lists the partitions that the client machine 'host' can use on all reachable appliances. The
 * first partition in the list is PKCS #11 slot 1. The appliance's own shell passes NULL for 'host'
 * to list all partitions.
 */
MUST_CHECK int luna_client_slots(struct store *store, const char *host,
    struct luna_partition **partitions, size_t *count, struct error *err);

/* Syslog */

struct luna_log_entry {
	int64_t at; /* Time of the entry, on the simulated clock. */
	char text[384];
};
MUST_CHECK int luna_syslog_read(struct store *store, uint64_t appliance,
    struct luna_log_entry **entries, size_t *count, struct error *err);
MUST_CHECK int luna_syslog_clear(struct store *store, uint64_t appliance, struct error *err);

#endif
