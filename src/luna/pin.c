/*
 * Sets and verifies the passwords of the four Luna roles, and locks out a role or erases data after
 * too many failed logins.
 */
#include "luna/record.h"

#include "base/guess.h"
#include "base/ports.h"
#include "base/stray.h"
#include "crypto/crypto.h"
#include "partition/partition.h"

#include <stdio.h>
#include <string.h>

static const char *const role_names[] = {
    [LUNA_SO] = "HSM Administrator",
    [LUNA_CRYPTO_OFFICER] = "Crypto Officer",
    [LUNA_CRYPTO_USER] = "Crypto User",
    [LUNA_AUDITOR] = "auditor",
};

struct account {
	uint64_t appliance;
	uint64_t partition; /* Serial number of the partition, or 0 if no partition is involved. */
	enum luna_role role;
};

static bool is_partition_role(enum luna_role role)
{
	return role == LUNA_CRYPTO_OFFICER || role == LUNA_CRYPTO_USER;
}

static struct luna_pin *pin_of(struct appliance_txn *txn, enum luna_role role)
{
	if (is_partition_role(role))
		return role == LUNA_CRYPTO_USER ? &txn->partition.user : &txn->partition.officer;
	return role == LUNA_SO ? &txn->hsm.so : &txn->hsm.auditor;
}

static int check_length(const struct secret *password, size_t min, struct error *err)
{
	char number[24];

	if (password->len >= min && password->len <= LUNA_PIN_MAX)
		return 0;
	(void)snprintf(number, sizeof(number), "%zu", min);
	return error_raise(err, ERR_LUNA_PIN_LENGTH, number);
}

int luna_pin_check(const struct secret *password, struct error *err)
{
	return check_length(password, LUNA_PIN_MIN, err);
}

int luna_pin_hash(
    struct store *store, const struct secret *password, struct luna_pin *pin, struct error *err)
{
	int rc = luna_pin_check(password, err);

	*pin = (struct luna_pin){.cost = 0};
	ports_offer_password(store_ports(store), password);
	if (rc == 0)
		rc = partition_password_cost(store, &pin->cost, err);
	if (rc == 0)
		rc = ports_random(store_ports(store), pin->salt, sizeof(pin->salt), err);
	return rc == 0
		   ? crypto_password_verifier(password, pin->salt, pin->cost, pin->verifier, err)
		   : rc;
}

int luna_domain_digest(
    struct store *store, const struct secret *domain, unsigned char digest[32], struct error *err)
{
	struct secret data = SECRET_INIT;
	int rc;

	if (!domain || domain->len == 0 || domain->len > LUNA_DOMAIN_MAX)
		return error_raisef(err, ERR_LUNA_INPUT,
		    "A cloning domain must have 1 to %d characters", LUNA_DOMAIN_MAX);
	if (secret_set_text(&data, "luna domain ") != 0 ||
	    secret_append(&data, domain->data, domain->len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = store_mac(store, data.data, data.len, digest, err);
	secret_done(&data);
	return rc;
}

static int save_event(
    struct appliance_txn *txn, enum luna_role role, const char *event, int rc, struct error *err)
{
	if (is_partition_role(role))
		return appliance_txn_save(txn, rc, err, "%s of %s: %s", role_names[role],
		    txn->partition.view.name, event);
	return appliance_txn_save(txn, rc, err, "%s: %s", role_names[role], event);
}

/* Begins a transaction, and checks that the role exists and isn't locked out. */
static int begin_account(struct store *store, enum luna_access access,
    const struct account *account, struct appliance_txn *txn, struct error *err)
{
	int rc = appliance_txn_begin(store, access, account->appliance, txn, err);
	const struct luna_pin *pin = pin_of(txn, account->role);

	if (rc == 0)
		rc = luna_appliance_check_reachable(&txn->hsm.view, err);
	if (rc == 0 && account->partition != 0)
		rc = appliance_txn_load_partition(txn, account->partition, err);
	if (rc != 0)
		return rc;
	if (pin->cost == 0)
		return account->role == LUNA_SO
			   ? error_raise(err, ERR_LUNA_ZEROIZED)
			   : error_raise(err, ERR_LUNA_NO_ROLE, role_names[account->role]);
	return pin->is_locked ? error_raise(err, ERR_LUNA_LOCKED, role_names[account->role]) : 0;
}

/*
 * Records a failed login and ends the transaction. After too many failures, this locks out the
 * user, erases the partition, or erases the HSM, depending on the role and the HSM's policy.
 */
static int fail_login(struct appliance_txn *txn, enum luna_role role, struct error *err)
{
	struct luna_pin *pin = pin_of(txn, role);
	unsigned allowed = role == LUNA_SO ? LUNA_SO_ATTEMPTS
					   : txn->partition.view.policies[LUNA_MAX_FAILED_LOGINS];
	const char *event;
	int rc = 0;

	if (role == LUNA_AUDITOR)
		guess_record(GUESS_LUNA_AUDITOR_LOCKOUT);
	if (role == LUNA_AUDITOR || ++pin->failures < allowed) {
		event = "login failed";
	} else if (role == LUNA_SO) {
		event = "login failed, HSM zeroized";
		rc = luna_zeroize(txn, err);
	} else if (role == LUNA_CRYPTO_USER || txn->hsm.view.policies[LUNA_SO_RESETS_PIN]) {
		event = "login failed, locked out";
		pin->is_locked = true;
	} else {
		event = "login failed, partition erased";
		rc = luna_partition_erase(txn, err);
	}
	rc = save_event(txn, role, event, rc, err);
	return rc == 0 ? error_raise(err, ERR_LUNA_PIN) : rc;
}

/*
 * Verifies a password. On success, leaves a write transaction open for the caller to end. On
 * failure, no transaction is left open.
 */
static int authenticate(struct store *store, const struct account *account,
    const struct secret *password, struct appliance_txn *txn, struct error *err)
{
	int rc = begin_account(store, LUNA_READ, account, txn, err);
	struct luna_pin *pin = pin_of(txn, account->role), tried = *pin;

	rc = appliance_txn_end(txn, rc, err);
	ports_offer_password(store_ports(store), password);
	/* An empty password is never sent to the HSM, so it doesn't count as a failed login. */
	if (rc == 0 && password->len == 0)
		rc = error_raise(err, ERR_LUNA_PIN);
	if (rc == 0)
		rc =
		    crypto_password_verifier(password, tried.salt, tried.cost, tried.verifier, err);
	if (rc != 0)
		return rc;
	rc = begin_account(store, LUNA_WRITE, account, txn, err);
	/*
	 * The password was hashed outside a transaction. If the stored salt has changed since then,
	 * another process has set a new password, so compute the hash again.
	 */
	if (rc == 0 && memcmp(tried.salt, pin->salt, sizeof(tried.salt)) != 0)
		rc = crypto_password_verifier(password, pin->salt, pin->cost, tried.verifier, err);
	if (rc != 0)
		return appliance_txn_end(txn, rc, err);
	if (!secret_bytes_equal(tried.verifier, pin->verifier, sizeof(tried.verifier))) {
		rc = fail_login(txn, account->role, err);
		return rc == ERR_LUNA_PIN && err ? stray_advise_login("", password, err) : rc;
	}
	pin->failures = 0;
	return 0;
}

static int login(struct store *store, const struct account *account, const struct secret *password,
    uint64_t *epoch, struct error *err)
{
	struct appliance_txn txn;
	int rc = authenticate(store, account, password, &txn, err);

	if (rc == 0)
		rc = save_event(&txn, account->role, "logged in", 0, err);
	if (rc == 0 && epoch)
		*epoch = txn.hsm.view.epoch;
	return rc;
}

int luna_so_login(struct store *store, uint64_t serial, const struct secret *password,
    struct luna_so *so, struct error *err)
{
	*so = (struct luna_so){serial, 0};
	return login(store, &(struct account){serial, 0, LUNA_SO}, password, &so->epoch, err);
}

int luna_auditor_login(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err)
{
	return login(store, &(struct account){serial, 0, LUNA_AUDITOR}, password, NULL, err);
}

int luna_partition_login(struct store *store, uint64_t serial, enum luna_role role,
    const struct secret *pin, struct error *err)
{
	return login(
	    store, &(struct account){serial / LUNA_SERIAL_SPAN, serial, role}, pin, NULL, err);
}

/*
 * Saves a new password and ends the transaction. 'hashed' is the result of luna_pin_hash() for
 * 'password'.
 */
static int save_pin(struct appliance_txn *txn, enum luna_role role, const struct secret *password,
    const struct luna_pin *hashed, int rc, struct error *err)
{
	if (rc == 0 && is_partition_role(role))
		rc = check_length(password,
		    LUNA_PIN_MAX - (size_t)txn->partition.view.policies[LUNA_MIN_PIN_INVERTED],
		    err);
	*pin_of(txn, role) = *hashed;
	return save_event(txn, role, "password set", rc, err);
}

int luna_partition_change_pin(struct store *store, uint64_t serial, enum luna_role role,
    const struct secret *old_pin, const struct secret *new_pin, struct error *err)
{
	const struct account account = {serial / LUNA_SERIAL_SPAN, serial, role};
	struct appliance_txn txn;
	struct luna_pin hashed;
	int rc = luna_pin_hash(store, new_pin, &hashed, err);

	if (rc == 0)
		rc = authenticate(store, &account, old_pin, &txn, err);
	return rc == 0 ? save_pin(&txn, role, new_pin, &hashed, 0, err) : rc;
}

int luna_partition_reset_pin(struct store *store, const struct luna_so *so, uint64_t serial,
    enum luna_role role, const struct secret *pin, struct error *err)
{
	struct appliance_txn txn;
	struct luna_pin hashed;
	int rc = luna_pin_hash(store, pin, &hashed, err);

	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_as_so(store, so, serial, &txn, err);
	if (rc == 0 && role == LUNA_AUDITOR)
		rc = error_raise(
		    err, ERR_LUNA_INPUT, "Only the auditor changes the auditor's password");
	if (rc == 0 && is_partition_role(role) && pin_of(&txn, role)->cost != 0 &&
	    !txn.hsm.view.policies[LUNA_SO_RESETS_PIN])
		rc = error_raise(err, ERR_LUNA_HSM_POLICY, "SO can reset partition PIN");
	return save_pin(&txn, role, pin, &hashed, rc, err);
}

int luna_so_set_password(
    struct store *store, const struct luna_so *so, const struct secret *password, struct error *err)
{
	return luna_partition_reset_pin(store, so, 0, LUNA_SO, password, err);
}

int luna_auditor_init(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err)
{
	struct appliance_txn txn;
	struct luna_pin hashed;
	int rc = luna_pin_hash(store, password, &hashed, err);

	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_write(store, serial, &txn, err);
	return save_pin(&txn, LUNA_AUDITOR, password, &hashed, rc, err);
}
