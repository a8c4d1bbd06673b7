/*
 * A random walk over users, sharing, outages, and new HSMs. After each new HSM, it checks that:
 * - No HSM gives a user a key that no HSM gave that user before. A namesake is another user.
 * - If an HSM has missed no change, the new HSM has the same contents.
 *
 * The walk tracks the identity of each user itself, and never reads the audit logs. Set
 * LOCALHSM_TEST_SEED for another walk, and LOCALHSM_TEST_ROUNDS for more rounds.
 */
#include "client-quorum-fixture.h"

enum { HSMS_MAX = 4, USERS = 3, KEYS_MAX = 64, STEPS = 100, ROUNDS = 4 };

static const char *const names[USERS] = {"alice", "bob", "dora"};

/* What one HSM has under one username. */
struct account {
	bool exists;
	unsigned char hash[32];
	int person;           /* The step that last deleted the name before the user's creation. */
	int secret;           /* The step that set the password. */
	uint64_t keys, owned; /* Bit masks of indexes into 'handles'. */
};

static struct cluster {
	struct member {
		struct hsm_view view;
		bool is_down, may_have_missed;
		struct account accounts[USERS];
		uint64_t unextractable;
		unsigned quorum;
	} members[HSMS_MAX];
	size_t count;
} now;

static uint64_t handles[KEYS_MAX];
static size_t n_keys;
static uint64_t synchronized; /* The keys that some HSM has received by synchronization. */
static int step, last_deletion[USERS];
static uint64_t seed, chance;
/* In every other round, this HSM is never unreachable or deleted. */
static size_t sheltered;
/* A copy that was made in strict mode can be outdated although it has missed no change since. */
static bool is_strict, was_strict;

static size_t below(size_t limit)
{
	chance = chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (size_t)(chance >> 33) % limit;
}

/* Prints a step, so that a failed walk can be read in the test's output. */
static void tell(const char *what, const char *whom, size_t number, int rc)
{
	ck_assert_msg(!error_is_fault((enum error_code)rc), "%s", err.text);
	if (getenv("LOCALHSM_TEST_SEED"))
		(void)fprintf(stderr, "%d: %s %s %zu: %d\n", step, what, whom, number, rc);
}

static void use_password(int secret)
{
	char text[32] = "Passw0rd!";

	if (secret > 0)
		(void)snprintf(text, sizeof(text), "Passw0rd-%d", secret);
	ck_assert_int_eq(secret_set_text(&password, text), 0);
}

static void read_account(const struct partition *hsm, size_t user, struct account *account)
{
	const struct account before = *account;
	struct user_row row = {.failures = 0};

	succeed(store_user_get(hsm->store, hsm->row.id, names[user], &row, &account->exists, &err));
	account->keys = account->owned = 0;
	memcpy(account->hash, row.verifier.hash, sizeof(account->hash));
	if (!before.exists)
		account->person = last_deletion[user];
	else if (!account->exists)
		last_deletion[user] = step;
	if (memcmp(account->hash, before.hash, sizeof(before.hash)) != 0)
		account->secret = step;
}

static void read_key(const struct partition *hsm, size_t index, struct member *member)
{
	const uint64_t bit = UINT64_C(1) << index;
	struct key_object key;

	if (partition_inspect_key(hsm, handles[index], &key, &err) != 0)
		return;
	member->unextractable |= key_view_flag(&key.view, ATTR_EXTRACTABLE) ? 0 : bit;
	for (size_t i = 0; i < USERS; i++) {
		struct account *account = &member->accounts[i];

		account->owned |= strcmp(key.view.owner, names[i]) == 0 ? bit : 0;
		account->keys |=
		    account->owned | (key_object_is_shared_with(&key, names[i]) ? bit : 0);
	}
	key_object_done(&key);
}

static void read_cluster(void)
{
	struct store *store = estate_store(estate);

	succeed(store_begin_read(store, &err));
	for (struct member *member = now.members; member < now.members + now.count; member++) {
		struct partition hsm;
		struct hsm_row row;
		bool found = false;

		succeed(store_hsm_get(store, member->view.hsm_id, &row, &found, &err));
		succeed(partition_open(store, row.partition, &hsm, &err));
		member->quorum = hsm.row.quorum[QUORUM_CLUSTER];
		member->unextractable = 0;
		for (size_t i = 0; i < USERS; i++)
			read_account(&hsm, i, &member->accounts[i]);
		for (size_t i = 0; i < n_keys; i++)
			read_key(&hsm, i, member);
	}
	store_end_read(store);
}

/*
 * Logs in as the admin if 'user' is USERS, or else with the password that a random HSM has for the
 * user. Notes which HSMs won't see the next change.
 */
static bool enter(size_t user)
{
	const int secret = user < USERS ? now.members[below(now.count)].accounts[user].secret : 0;

	if (client_connect(client, NULL, &connection, &err) != 0)
		return false;
	if (connection_role(connection) != ROLE_NONE)
		tell("logout", "", 0, client_logout(connection, &err));
	use_password(secret);
	if (client_login(connection, user < USERS ? names[user] : "admin",
		user < USERS ? ROLE_CRYPTO_USER : ROLE_ADMIN, &password, &err) != 0)
		return false;
	for (struct member *member = now.members; member < now.members + now.count; member++)
		member->may_have_missed |=
		    member->is_down ||
		    (user < USERS && (!member->accounts[user].exists ||
					 member->accounts[user].secret != secret));
	return true;
}

static void change_user(void)
{
	const char *name = names[below(USERS)];
	const size_t action = below(5);

	if (!enter(USERS))
		return;
	use_password(step);
	if (action < 2)
		tell("create", name, 0, create(name, ROLE_CRYPTO_USER, NULL));
	else if (action < 4)
		tell(
		    "delete", name, 0, user_delete(connection, name, ROLE_CRYPTO_USER, NULL, &err));
	else
		tell("password", name, 0,
		    user_change_password(
			connection, name, ROLE_CRYPTO_USER, &password, NULL, &err));
}

static void change_quorum(void)
{
	const unsigned value = 1 + (unsigned)below(2);

	if (enter(USERS))
		tell("quorum", "", value, set_value(QUORUM_CLUSTER, value));
}

static void lock_user(void)
{
	const char *name = names[below(USERS)];

	if (!enter(USERS))
		return;
	succeed(client_logout(connection, &err));
	use_password(step);
	for (int i = 0; i < 8; i++)
		tell("lock", name, 0,
		    client_login(connection, name, ROLE_CRYPTO_USER, &password, &err));
}

static void add_key(const char *owner)
{
	struct key_view key;
	const int rc = n_keys < KEYS_MAX ? make_aes("key", &key) : ERR_KEY_LIMIT;

	tell("generate as", owner, n_keys, rc);
	if (rc != 0)
		return;
	handles[n_keys++] = key.reference;
	key_view_done(&key);
}

/* Most keys are alice's, because a user who owns keys can't be deleted. */
static void change_key(void)
{
	const size_t owner = below(4) > 0 ? 0 : below(USERS), action = below(8);
	const size_t index = n_keys > 0 ? n_keys - 1 - below(n_keys < 3 ? n_keys : 3) : 0;
	const size_t sharee = 1 + below(USERS - 1);
	const char *other = names[sharee];
	const struct attribute_value value = {.attribute = below(3) ? ATTR_SIGN : ATTR_EXTRACTABLE};
	const struct key_filter *key = KEY_HANDLE(handles[index]);

	if (!enter(owner))
		return;
	/* An HSM doesn't log a repeated extractable=false, so it appears to have missed a change.
	 */
	for (size_t i = 0; i < now.count && (action == 5 || action == 6); i++)
		now.members[i].may_have_missed |= value.attribute == ATTR_EXTRACTABLE &&
						  (now.members[i].unextractable >> index & 1);
	/* So does an HSM that ignores a repeated share or unshare of a synchronized key. */
	for (size_t i = 0; i < now.count && action > 0 && action < 5; i++) {
		const uint64_t shared = now.members[i].accounts[sharee].keys;
		const uint64_t unchanged = action < 4 ? shared : ~shared;

		now.members[i].may_have_missed |= ((synchronized & unchanged) >> index & 1) != 0;
	}
	if (action == 0 || n_keys == 0)
		add_key(names[owner]);
	else if (action < 4)
		tell("share", other, index,
		    key_share(connection, key, other, ROLE_CRYPTO_USER, NULL, &err));
	else if (action < 5)
		tell("unshare", other, index,
		    key_unshare(connection, key, other, ROLE_CRYPTO_USER, NULL, &err));
	else if (action < 7)
		tell("clear", key_attribute_name(value.attribute), index,
		    key_set_attribute(connection, key, &value, NULL, &err));
	else
		tell("delete key", "", index, key_delete(connection, key, &err));
}

static void set_down(size_t index, bool is_down)
{
	if (now.members[index].is_down != is_down)
		fault(now.members[index].view.hsm_id, is_down);
	now.members[index].is_down = is_down;
}

static void change_outages(void)
{
	const size_t reachable = sheltered < now.count ? sheltered : below(now.count);

	for (size_t i = 0; i < now.count; i++)
		set_down(i, false);
	look();
	for (size_t i = 0; i < now.count; i++) {
		set_down(i, i != reachable && below(2));
		tell(now.members[i].is_down ? "down" : "up", "", i, 0);
	}
}

static bool same_password(const struct account *a, const struct account *b)
{
	return a->exists && b->exists && memcmp(a->hash, b->hash, sizeof(a->hash)) == 0;
}

/* Users who have the same password can't be told apart, so each of them might be this user. */
static uint64_t keys_of(const struct cluster *cluster, size_t user, const struct account *account)
{
	uint64_t keys = 0;

	for (size_t i = 0; i < cluster->count; i++) {
		const struct account *candidate = &cluster->members[i].accounts[user];

		for (size_t j = 0; same_password(candidate, account) && j < cluster->count; j++) {
			const struct account *other = &cluster->members[j].accounts[user];

			keys |= other->person == candidate->person ? other->keys : 0;
		}
	}
	return keys;
}

#define require(condition)                                                                         \
	ck_assert_msg(condition, "LOCALHSM_TEST_SEED=%llu, step %d: %s", (unsigned long long)seed, \
	    step, #condition)

static void check_copy(const struct member *source, struct member *copy)
{
	const bool is_whole = !source->may_have_missed && !was_strict;

	for (size_t i = 0; i < USERS; i++) {
		const struct account *theirs = &source->accounts[i];
		struct account *own = &copy->accounts[i];

		if (same_password(own, theirs)) {
			own->person = theirs->person;
			own->secret = theirs->secret;
		}
		require(
		    !is_whole || same_password(own, theirs) || (!own->exists && !theirs->exists));
		require(!is_whole || own->keys == theirs->keys);
	}
	require(!is_whole || copy->quorum == source->quorum);
	copy->may_have_missed &= !is_whole;
}

/* Adding an HSM also synchronizes the keys of the other HSMs. */
static void add_hsm(void)
{
	const struct cluster before = now;
	struct member *copy = &now.members[now.count++];

	is_strict = seed % 3 == 0 && below(4) == 0;
	was_strict |= is_strict;
	tell("add HSM", is_strict ? "strictly" : "", before.count, 0);
	succeed(estate_set(estate, "strict", is_strict ? "on" : "off", &err));
	*copy = (struct member){
	    .view = create_hsm(first.cluster_id, "us-east-1a"), .may_have_missed = true};
	read_cluster();
	for (size_t i = 0; i < now.count; i++) {
		for (size_t user = 0; user < USERS; user++) {
			const struct account *account = &now.members[i].accounts[user];

			require((account->keys & ~keys_of(&before, user, account)) == 0);
			if (i < before.count)
				synchronized |=
				    account->owned & ~before.members[i].accounts[user].owned;
		}
	}
	for (size_t i = 0; i < before.count; i++)
		check_copy(&before.members[i], copy);
}

/* The first HSM is never deleted, because the client is configured with its address. */
static void replace_hsm(void)
{
	const size_t index = 1 + below(now.count - 1);

	if (now.count == HSMS_MAX && index != sheltered) {
		tell("delete HSM", "", index, 0);
		set_down(index, false);
		succeed(delete_hsm(first.cluster_id, now.members[index].view.hsm_id));
		now.members[index] = now.members[--now.count];
	}
	if (now.count < HSMS_MAX)
		add_hsm();
}

static uint64_t number_from(const char *variable, uint64_t otherwise)
{
	const char *text = getenv(variable);

	return text && *text ? strtoull(text, NULL, 10) : otherwise;
}

START_TEST(a_new_hsm_invents_no_access)
{
	static void (*const actions[])(void) = {change_user, change_user, change_user, change_user,
	    change_user, change_key, change_key, change_key, change_key, change_key, change_key,
	    change_outages, change_outages, change_outages, replace_hsm, replace_hsm,
	    change_quorum};

	chance = seed = number_from("LOCALHSM_TEST_SEED", 1) + (uint64_t)_i;
	sheltered = seed % 2 ? below(2) : HSMS_MAX;
	n_keys = 0;
	synchronized = 0;
	memset(last_deletion, 0, sizeof(last_deletion));
	was_strict = false;
	succeed(config_set_option_flag(config, 0, "disable_key_availability_check", true, &err));
	now = (struct cluster){{{.view = first}, {.view = second}}, 2};
	read_cluster();
	for (step = 1; step <= STEPS; step++) {
		/* The clock advances too little for any background task to become due. */
		machine.now++;
		(below(40) == 0 ? lock_user : actions[below(ARRAY_LENGTH(actions))])();
		read_cluster();
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-copy-walk");
	TCase *tests = tcase_create("tests");

	tcase_set_timeout(tests, 120);
	add_fixtures(tests, prepare, setup_people);
	tcase_add_loop_test(tests, a_new_hsm_invents_no_access, 0,
	    (int)number_from("LOCALHSM_TEST_ROUNDS", ROUNDS));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
