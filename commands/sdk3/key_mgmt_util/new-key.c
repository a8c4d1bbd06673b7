/* Converts a command's options to the attribute template for a new key. */
#include "commands/sdk3/key_mgmt_util/new-key.h"

#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "localhsm/config.h"
#include "localhsm/held-token.h"
#include "localhsm/key-sdk3.h"

#include <inttypes.h>
#include <string.h>

#define BIT(name) (UINT64_C(1) << ATTR_##name)

int kmu_check_new_key(const struct args *args, struct error *err)
{
	if (kmu_number(args, "m_value") > 1 && !args_has_by_name(args, "u"))
		return kmu_only_with(args, "m_value", false, "-u", err);
	return kmu_only_with(args, "timeout", args_has_by_name(args, "min_srv"), "-min_srv", err);
}

int kmu_await_servers(const struct kmu_app *app, const struct args *args, struct error *err)
{
	uint64_t asked = kmu_number(args, "min_srv");
	uint64_t configured = config_minimum_nodes(app->base.host.config);

	return key_await_hsms(app->connection, asked > configured ? asked : configured,
	    kmu_number(args, "timeout"), err);
}

static uint64_t default_usage(enum key_type type, enum key_class class)
{
	if (class == KEY_CLASS_PUBLIC)
		return BIT(VERIFY) | (type == KEY_RSA ? BIT(ENCRYPT) | BIT(WRAP) : 0);
	if (class == KEY_CLASS_PRIVATE)
		return BIT(SIGN) | (type == KEY_RSA ? BIT(DECRYPT) | BIT(UNWRAP) : 0);
	if (type == KEY_GENERIC_SECRET)
		return BIT(SIGN) | BIT(VERIFY);
	return BIT(ENCRYPT) | BIT(DECRYPT) | (type == KEY_AES ? BIT(WRAP) | BIT(UNWRAP) : 0);
}

static void add_flag(struct new_key *key, enum key_attribute attribute, bool flag)
{
	key->values[key->attributes.count++] =
	    (struct attribute_value){.attribute = attribute, .flag = flag};
}

static int add_attributes(const struct args *args, struct new_key *key, struct error *err)
{
	static const enum key_attribute flags[] = {ATTR_ENCRYPT, ATTR_DECRYPT, ATTR_WRAP,
	    ATTR_UNWRAP, ATTR_SIGN, ATTR_VERIFY, ATTR_DERIVE, ATTR_WRAP_WITH_TRUSTED};
	const char *id = args_text_by_name(args, "id");

	key->attributes = (struct attribute_list){key->values, 1};
	key->values[0] = (struct attribute_value){.attribute = ATTR_ID, .text = id};
	if (id)
		bytes_append_text(&key->values[0].binary, id);
	else
		bytes_append(&key->values[0].binary, key->requested.id, key->requested.id_len);
	for (size_t i = 0; i < ARRAY_LENGTH(flags); i++)
		add_flag(key, flags[i], key_view_flag(&key->requested, flags[i]));
	if (key->requested.class != KEY_CLASS_PUBLIC && args_has_by_name(args, "nex"))
		add_flag(key, ATTR_EXTRACTABLE, false);
	return bytes_failed(&key->values[0].binary) ? error_raise(err, ERR_MEMORY) : 0;
}

int kmu_new_key_as_requested(
    const struct kmu_app *app, const struct args *args, struct new_key *key, struct error *err)
{
	bool has_users = key->requested.class != KEY_CLASS_PUBLIC;
	unsigned quorum = has_users ? (unsigned)kmu_number(args, "m_value") : 0;
	int rc = add_attributes(args, key, err);

	if (rc == 0 && has_users)
		rc = kmu_users_read(app->connection, args, &key->shared_users, err);
	key->template = (struct key_template){
	    .label = key->requested.label[0] ? key->requested.label : args_text_by_name(args, "l"),
	    .attributes = &key->attributes,
	    .share_with = (const char *const *)key->shared_users.names,
	    .n_share_with = key->shared_users.count,
	    .session = args_has_by_name(args, "sess"),
	    .has_quorum = quorum > 1,
	    .manage_quorum = quorum,
	    .use_quorum = quorum,
	    .by_sdk3 = true,
	};
	return rc != 0 ? rc : kmu_await_servers(app, args, err);
}

int kmu_new_key(const struct kmu_app *app, const struct args *args, enum key_type type,
    enum key_class class, struct new_key *key, struct error *err)
{
	key->requested =
	    (struct key_view){.type = type, .class = class, .flags = default_usage(type, class)};
	return kmu_new_key_as_requested(app, args, key, err);
}

int kmu_new_key_unwrap(const struct kmu_app *app, const struct args *args,
    const struct wrap_parameters *parameters, const void *data, size_t len, struct new_key *key,
    struct error *err)
{
	uint64_t unwrapping = kmu_number(args, "w");
	struct quorum_approval *approval = NULL;
	int rc = held_approval(app->connection, QUORUM_KEY_MANAGEMENT, unwrapping, &approval, err);

	if (rc == 0)
		rc = key_unwrap(app->connection, parameters, KEY_HANDLE(unwrapping),
		    key->requested.type, key->requested.class, &key->template, data, len, approval,
		    &key->created, err);
	quorum_approval_free(approval);
	return rc;
}

/*
 * Simulates the -attest option, which on AWS verifies the firmware's signature on the response.
 * localhsm has no firmware. Instead, we read the new key back from the HSM and check that its flags
 * and key check value are unchanged.
 */
static int attest(const struct kmu_app *app, struct reply *reply, const struct key_view *created,
    struct error *err)
{
	struct key_view stored;
	int rc = key_get(app->connection, KEY_HANDLE(created->reference), &stored, err);
	bool is_same;

	if (rc != 0)
		return rc;
	is_same = stored.flags == created->flags &&
		  memcmp(stored.check_value, created->check_value, sizeof(stored.check_value)) == 0;
	reply_print(reply, "\n\tAttestation Check : [%s]\n", is_same ? "PASS" : "FAIL");
	key_view_done(&stored);
	return 0;
}

int kmu_print_new_key(const struct kmu_app *app, const struct args *args, struct reply *reply,
    const char *text, const struct new_key *key, struct error *err)
{
	const char *words = kmu_dialect_text(app, text);

	kmu_print_success(app, reply);
	/*
	 * Print the line that reports the new key's handle. Some commands don't indent this line.
	 * However, the line is always indented if it uses the wording of newer key_mgmt_util
	 * releases (words != text).
	 */
	reply_print(
	    reply, (app->call.layout & KMU_NO_INDENT) && words == text ? "\n%s" : "\n\t%s", words);
	reply_print(reply, ": %" PRIu64 "\n", key->created.reference);
	return args_has_by_name(args, "attest") ? attest(app, reply, &key->created, err) : 0;
}

void kmu_new_key_done(struct new_key *key)
{
	bytes_done(&key->values[0].binary);
	kmu_users_done(&key->shared_users);
	key_view_done(&key->created);
}
