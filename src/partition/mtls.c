/* Mutual TLS at one HSM: trust anchors, whom it takes, and whether it takes others. */
#include "base/error.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "base/names.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "partition/private.h"
#include "partition/user/login-record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int64_t seconds_now(const struct partition *partition)
{
	return store_now(partition->store) / USEC_PER_SEC;
}

static const char *const level_names[] = {
    [MTLS_NONE] = "none",
    [MTLS_CLUSTER] = "cluster",
    [MTLS_INCONSISTENT] = "inconsistent",
};

const char *mtls_level_name(enum mtls_level level)
{
	return level_names[level];
}

/* What is amiss under the anchor that the chain leads to; under the others it is only unknown. */
static void explain(const char *chain, const struct anchor_row *anchors, size_t count,
    const int64_t *now, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct bytes all = BYTES_INIT;

	for (size_t i = 0; i < count; i++)
		bytes_append_text(&all, anchors[i].certificate);
	if (!bytes_failed(&all) && crypto_verify_client(chain, bytes_text(&all), now, &reason) != 0)
		*err = reason;
	bytes_done(&all);
}

/*
 * If the trust anchor is an intermediate certificate, the client must present its entire chain
 * (CloudHSM User Guide, getting-started-setup-mtls). Such an anchor is stored with its issuers.
 */
static int check_whole_chain(const char *chain, const char *anchor, struct error *err)
{
	struct error ignored = ERROR_INIT;

	if (!strstr(anchor + 1, "-----BEGIN") ||
	    crypto_verify_client(chain, chain, NULL, &ignored) == 0 ||
	    leniency_allows(LENIENCY_CLIENT_CHAIN))
		return 0;
	error_raisef(err, ERR_CERTIFICATE_INVALID, "the client's certificate chain is incomplete");
	return leniency_blame(LENIENCY_CLIENT_CHAIN, err);
}

/* Identifies a trust anchor on any HSM, which its reference doesn't do. The result is never 0. */
static uint32_t hash_anchor(const struct anchor_row *anchor)
{
	return names_hash(anchor->certificate, strlen(anchor->certificate)) | 1;
}

/* One by one: two anchors of one name would stand in each other's way. */
static int check_under_any(const char *chain, const struct anchor_row *anchors, size_t count,
    const int64_t *now, uint32_t *anchor, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; i < count; i++) {
		rc = crypto_verify_client(chain, anchors[i].certificate, now, err);
		if (!rc) {
			error_clear(err);
			*anchor = hash_anchor(&anchors[i]);
			return check_whole_chain(chain, anchors[i].certificate, err);
		}
	}
	if (rc == ERR_CERTIFICATE_INVALID && count > 1)
		explain(chain, anchors, count, now, err);
	return rc;
}

/* An HSM without anchors does not ask for a certificate, so that none is looked at. */
int partition_handshake(const struct partition *partition, const char *chain,
    struct partition_session *session, struct error *err)
{
	const int64_t now = seconds_now(partition);
	struct anchor_row *anchors = NULL;
	size_t count = 0;
	int rc;

	session->mtls = false;
	session->anchor = 0;
	if (!chain)
		return partition->row.mtls_level == MTLS_CLUSTER
			   ? error_raisef(err, ERR_CERTIFICATE_INVALID,
				 "the HSM requires a client certificate")
			   : 0;
	rc = store_anchor_list(partition->store, partition->row.id, &anchors, &count, err);
	if (!rc && !count && !guess_holds(GUESS_MTLS_WITHOUT_ANCHOR))
		rc = error_raisef(err, ERR_CERTIFICATE_INVALID, "the HSM has no trust anchor");
	if (!rc && count)
		rc = check_under_any(chain, anchors, count, &now, &session->anchor, err);
	else if (!rc && partition->row.mtls_level == MTLS_CLUSTER)
		rc = error_raisef(err, ERR_CERTIFICATE_INVALID,
		    "the HSM requires a client certificate, but has no trust anchor to verify it "
		    "with");
	session->mtls = !rc && count;
	anchor_rows_free(anchors, count);
	return rc;
}

int partition_admit(
    const struct partition *partition, const char *chain, bool *mtls, struct error *err)
{
	struct partition_session session = {.mtls = false};
	int rc = partition_handshake(partition, chain, &session, err);

	*mtls = session.mtls;
	return rc;
}

int partition_allows_connection(
    const struct partition *partition, uint32_t anchor, bool *is_allowed, struct error *err)
{
	struct anchor_row *anchors = NULL;
	size_t count = 0;
	int rc;

	*is_allowed = !anchor && partition->row.mtls_level == MTLS_NONE;
	if (!anchor)
		return 0;
	rc = store_anchor_list(partition->store, partition->row.id, &anchors, &count, err);
	for (size_t i = 0; !rc && i < count; i++)
		*is_allowed |= hash_anchor(&anchors[i]) == anchor;
	anchor_rows_free(anchors, count);
	return rc;
}

int partition_anchor_list(const struct partition *partition, struct anchor_row **anchors,
    size_t *count, struct error *err)
{
	int rc = partition_check_policy(partition, POLICY_MTLS, err);

	return rc ? rc
		  : store_anchor_list(partition->store, partition->row.id, anchors, count, err);
}

/* The certificates alone, whatever text stood around them. */
static int read_anchor(
    const struct partition *partition, const char *pem, struct bytes *normal, struct error *err)
{
	struct error reason = ERROR_INIT;
	int rc;

	if (strlen(pem) > MTLS_CERTIFICATE_MAX)
		return error_raise(err, ERR_MTLS_OVERSIZED);
	rc = crypto_check_trust_anchor(pem, seconds_now(partition), normal, &reason);
	if (rc == ERR_CERTIFICATE_INVALID)
		return error_raise(err, ERR_MTLS_INVALID, reason.text);
	if (rc)
		*err = reason;
	else if (bytes_failed(normal))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

static int check_place(
    const struct partition *partition, unsigned reference, const char *pem, struct error *err)
{
	struct anchor_row *anchors = NULL;
	size_t count = 0;
	int rc = store_anchor_list(partition->store, partition->row.id, &anchors, &count, err);

	for (size_t i = 0; !rc && i < count; i++) {
		if (strcmp(anchors[i].certificate, pem) == 0)
			rc = error_raise(err, ERR_MTLS_EXISTS);
	}
	for (size_t i = 0; !rc && i < count; i++) {
		if (anchors[i].reference == reference || count >= MTLS_ANCHORS_MAX)
			rc = error_raise(err, ERR_MTLS_LIMIT);
	}
	anchor_rows_free(anchors, count);
	return rc;
}

int partition_anchor_check(const struct partition *partition, unsigned reference, const char *pem,
    struct bytes *normal, struct error *err)
{
	int rc = partition_check_policy(partition, POLICY_MTLS, err);

	if (!rc)
		rc = read_anchor(partition, pem, normal, err);
	return rc ? rc : check_place(partition, reference, bytes_text(normal), err);
}

int partition_anchor_register(struct partition *partition, const struct partition_session *session,
    unsigned reference, const char *pem, const struct quorum_approval *approval, struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_MTLS_REGISTER};
	const struct audit_entry entry = {.opcode = AUDIT_CERT_REGISTER};
	struct bytes normal = BYTES_INIT;
	struct anchor_row row = {.reference = reference};
	int rc = partition_permit(partition, session, request.permission, err);

	if (!rc)
		rc = partition_check_policy(partition, POLICY_MTLS, err);
	if (!rc)
		rc = read_anchor(partition, pem, &normal, err);
	if (!rc)
		rc = partition_approve(partition, session, &request, approval, err);
	if (!rc)
		rc = check_place(partition, reference, bytes_text(&normal), err);
	if (!rc) {
		row.certificate = bytes_detach(&normal, NULL);
		rc = row.certificate
			 ? store_anchor_add(partition->store, partition->row.id, &row, err)
			 : error_raise(err, ERR_MEMORY);
		free(row.certificate);
	}
	bytes_done(&normal);
	return rc ? rc : partition_finish(partition, session, &entry, approval, err);
}

static int find_reference(const struct partition *partition, unsigned reference, struct error *err)
{
	struct anchor_row *anchors = NULL;
	size_t count = 0;
	bool found = false;
	char text[24];
	int rc = store_anchor_list(partition->store, partition->row.id, &anchors, &count, err);

	for (size_t i = 0; i < count; i++)
		found = found || anchors[i].reference == reference;
	anchor_rows_free(anchors, count);
	if (rc || found)
		return rc;
	snprintf(text, sizeof(text), "0x%02x", reference);
	return error_raise(err, ERR_MTLS_UNKNOWN, text);
}

int partition_anchor_deregister(struct partition *partition,
    const struct partition_session *session, unsigned reference,
    const struct quorum_approval *approval, struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_MTLS_DEREGISTER};
	const struct audit_entry entry = {.opcode = AUDIT_CERT_DEREGISTER};
	int rc = partition_permit(partition, session, request.permission, err);

	if (!rc)
		rc = partition_check_policy(partition, POLICY_MTLS, err);
	if (!rc)
		rc = partition_approve(partition, session, &request, approval, err);
	if (!rc)
		rc = find_reference(partition, reference, err);
	if (!rc)
		rc = store_anchor_remove(partition->store, partition->row.id, reference, err);
	if (!rc)
		rc = partition_finish(partition, session, &entry, approval, err);
	return rc ? rc : partition_end_dropped_logins(partition, err);
}

int partition_mtls_get_level(const struct partition *partition,
    const struct partition_session *session, enum mtls_level *level, struct error *err)
{
	int rc = partition_permit(partition, session, PERMIT_MTLS_GET_LEVEL, err);

	if (!rc)
		rc = partition_check_policy(partition, POLICY_MTLS, err);
	if (!rc)
		*level = partition->row.mtls_level;
	return rc;
}

int partition_mtls_set_level(struct partition *partition, const struct partition_session *session,
    enum mtls_level level, const struct quorum_approval *approval, struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_MTLS_SET_LEVEL};
	const struct audit_entry entry = {.opcode = AUDIT_SET_POLICY};
	int rc = partition_permit(partition, session, request.permission, err);

	if (!rc)
		rc = partition_check_policy(partition, POLICY_MTLS, err);
	/* Such a connection is taken only where there is an anchor. */
	if (!rc && !session->mtls)
		rc = error_raise(err, ERR_MTLS_CONNECTION);
	if (!rc)
		rc = partition_approve(partition, session, &request, approval, err);
	if (rc)
		return rc;
	partition->row.mtls_level = level;
	rc = store_partition_update(partition->store, &partition->row, err);
	if (!rc)
		rc = partition_finish(partition, session, &entry, approval, err);
	return rc ? rc : partition_end_dropped_logins(partition, err);
}
