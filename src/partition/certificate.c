/*
 * This file stores application certificates in an HSM. Any user can access them, if the HSM type
 * supports certificate storage.
 */
#include "partition/private.h"
#include "store/rows/certificate.h"

int partition_certificate_list(const struct partition *partition, struct certificate **certificates,
    size_t *count, struct error *err)
{
	int rc = partition_check_policy(partition, POLICY_CERTIFICATES, err);

	return rc != 0 ? rc
		       : store_certificate_list(
			     partition->store, partition->row.id, certificates, count, err);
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
