/*
 * This file stores application certificates in an HSM. Any user can access them, if the HSM type
 * supports certificate storage.
 */
#include "partition/private.h"
#include "store/rows/certificate.h"

#include <string.h>

int partition_certificate_list(const struct partition *partition, struct certificate **certificates,
    size_t *count, struct error *err)
{
	int rc = partition_check_policy(partition, POLICY_CERTIFICATES, err);

	return rc != 0 ? rc
		       : store_certificate_list(
			     partition->store, partition->row.id, certificates, count, err);
}

int partition_certificate_check_write(
    const struct partition *partition, bool is_new, struct error *err)
{
	struct certificate *all = NULL;
	size_t count = 0;
	int rc = partition_certificate_list(partition, &all, &count, err);

	certificates_free(all, count);
	/* A migration can restore HSMs from earlier backups, which would undo the write. */
	if (rc == 0 && partition->row.limited_write) {
		rc = error_raise(err, ERR_LIMITED_WRITE);
		error_advise(err,
		    "The cluster is being migrated to another HSM type. Until the "
		    "migration finishes, you can't store, change, or delete certificates.");
	} else if (rc == 0 && is_new && count >= CERTIFICATES_MAX) {
		rc = error_raise(err, ERR_KEY_LIMIT);
		error_advise(err,
		    "A cluster can store at most %d certificates. Delete "
		    "certificates that you no longer need.",
		    CERTIFICATES_MAX);
	}
	return rc;
}

static bool are_equal(const struct bytes *a, const struct bytes *b)
{
	return a->len == b->len && memcmp(bytes_text(a), bytes_text(b), a->len) == 0;
}

int partition_certificate_exists(const struct partition *partition, uint32_t reference,
    const struct bytes *attributes, bool *exists, struct error *err)
{
	struct certificate *all = NULL;
	size_t count = 0;
	const int rc =
	    store_certificate_list(partition->store, partition->row.id, &all, &count, err);

	if (rc != 0)
		return rc;
	*exists = false;
	for (size_t i = 0; i < count; i++) {
		if (all[i].reference == reference)
			*exists = !attributes || are_equal(&all[i].attributes, attributes);
	}
	certificates_free(all, count);
	return 0;
}

int partition_certificate_put(
    struct partition *partition, const struct certificate *certificate, struct error *err)
{
	return store_certificate_put(partition->store, partition->row.id, certificate, err);
}

int partition_certificate_remove(struct partition *partition, uint32_t reference, struct error *err)
{
	return store_certificate_remove(partition->store, partition->row.id, reference, err);
}
