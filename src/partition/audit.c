/* Writes down management commands, in the transaction of what they did. */
#include "base/error.h"
#include "partition/private.h"
#include "store/rows/audit.h"
#include "store/rows/journal.h"

#include <string.h>

static struct audit_row row_of(const struct partition *partition,
    const struct partition_session *session, const struct audit_entry *entry)
{
	struct audit_row row = {
	    .partition = partition->row.id,
	    .at = session && session->request_time ? session->request_time
						   : store_now(partition->store),
	    .opcode = (int)entry->opcode,
	    .response = (int)entry->response,
	    .session = session ? session->login : 0,
	    .secret_handle = entry->secret_handle,
	    .public_handle =
		entry->quorum.is_known ? audit_quorum_pack(&entry->quorum) : entry->public_handle,
	};
	const char *username = entry->username;

	row.role = entry->role;
	if (!username && session) {
		username = session->username;
		row.role = session->role;
	}
	if (username)
		memcpy(row.username, username, strnlen(username, USERNAME_MAX));
	return row;
}

int partition_audit(const struct partition *partition, const struct partition_session *session,
    const struct audit_entry *entry, struct error *err)
{
	struct audit_row row = row_of(partition, session, entry);

	return store_audit_add(partition->store, &row, err);
}

static int audit_both(const struct partition *partition, enum audit_opcode begin,
    enum audit_opcode end, struct error *err)
{
	int rc = partition_audit(partition, NULL, &(struct audit_entry){.opcode = begin}, err);

	return rc != 0
		   ? rc
		   : partition_audit(partition, NULL, &(struct audit_entry){.opcode = end}, err);
}

int partition_audit_backup(const struct partition *partition, struct error *err)
{
	return audit_both(partition, AUDIT_BACKUP_BEGIN, AUDIT_BACKUP_END, err);
}

int partition_audit_restore(const struct partition *partition, struct error *err)
{
	return audit_both(partition, AUDIT_RESTORE_BEGIN, AUDIT_RESTORE_END, err);
}

void partition_audit_refusal(const struct partition *partition,
    const struct partition_session *session, const struct audit_entry *entry)
{
	struct audit_row row = row_of(partition, session, entry);

	store_audit_keep(partition->store, &row);
}

int partition_write_refusals(struct store *store, struct error *err)
{
	return store_audit_write_kept(store, err);
}

bool partition_logs_key(const struct partition *partition, const struct key_view *key)
{
	return key_view_flag(key, ATTR_TOKEN) || !store_logs_only_changes(partition->store);
}

int partition_audit_key(const struct partition *partition, const struct partition_session *session,
    enum audit_opcode opcode, const struct key_view *key, struct error *err)
{
	/*
	 * A deletion has the handle in the field for secret keys, even if the key is public. See
	 * "Interpreting HSM audit logs" in the CloudHSM User Guide.
	 */
	const bool is_public = key->class == KEY_CLASS_PUBLIC && opcode != AUDIT_DESTROY_OBJECT &&
			       opcode != AUDIT_TOMBSTONE_OBJECT;
	const struct audit_entry entry = {
	    .opcode = opcode,
	    .secret_handle = is_public ? 0 : key->reference,
	    .public_handle = is_public ? key->reference : 0,
	};
	int rc = partition_audit(partition, session, &entry, err);

	if (rc != 0 || !audit_opcode_change((int)opcode))
		return rc;
	return store_note_label(partition->store, key->label, err);
}

int partition_audit_pair(const struct partition *partition, const struct partition_session *session,
    const struct key_view *public_key, const struct key_view *private_key, struct error *err)
{
	const struct audit_entry entry = {
	    .opcode = AUDIT_GENERATE_KEY_PAIR,
	    .secret_handle = private_key->reference,
	    .public_handle = public_key->reference,
	};
	int rc = partition_audit(partition, session, &entry, err);

	/* The journal reads the labels in the order of audit_split(). */
	if (rc == 0)
		rc = store_note_label(partition->store, public_key->label, err);
	return rc != 0 ? rc : store_note_label(partition->store, private_key->label, err);
}
