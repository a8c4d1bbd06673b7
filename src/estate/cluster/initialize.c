/* InitializeCluster: the customer's CA claims a cluster by signing its certificate. */
#include "estate/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"
#include "base/time.h"
#include "crypto/crypto.h"

#include <string.h>

static const char message[] =
    "Cluster is initializing. State will change to INITIALIZED upon completion.";

static int check_request(const char *cluster_id, const char *signed_certificate,
    const char *trust_anchor, struct error *err)
{
	int rc = shape_check(SHAPE_CLUSTER_ID, "clusterId", cluster_id, err);

	if (rc == 0)
		rc = shape_check(SHAPE_CERTIFICATE, "signedCert", signed_certificate, err);
	if (rc == 0)
		rc = shape_check(SHAPE_CERTIFICATE, "trustAnchor", trust_anchor, err);
	return rc;
}

static int check_state(struct estate *estate, const struct cluster_row *row, struct error *err)
{
	bool is_active = false;
	int rc;

	if (row->source_backup_id[0] != '\0')
		return error_raisef(err, ERR_API_INVALID_REQUEST,
		    "Cluster '%s' was created from a backup and cannot be initialized again.",
		    row->cluster_id);
	if (row->state != CLUSTER_UNINITIALIZED)
		return error_raisef(err, ERR_API_INVALID_REQUEST,
		    "Cluster '%s' is in state %s. Only a cluster in state UNINITIALIZED can be "
		    "initialized.",
		    row->cluster_id, cluster_state_name(row->state));
	if (!row->csr)
		return error_raisef(err, ERR_API_INVALID_REQUEST,
		    "Cluster '%s' does not contain an HSM. Create one before you initialize the "
		    "cluster.",
		    row->cluster_id);
	rc = estate_find_active_hsm(estate, row->cluster_id, NULL, &is_active, err);
	if (rc == 0 && !is_active)
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "The HSM of cluster '%s' is not ACTIVE yet.", row->cluster_id);
	return rc;
}

/* The certificates of one parameter, without what stands around them. */
static int read_certificates(
    const char *text, const char *subject, struct bytes *pem, struct error *cause)
{
	int rc = crypto_certificates_from_pem("", text, strlen(text), pem, cause);

	if (rc == ERR_CERTIFICATE_INVALID)
		error_prefix(cause, subject);
	return rc;
}

static int check_certificates(struct estate *estate, const struct cluster_row *row,
    const char *signed_certificate, const char *trust_anchor, struct bytes *certificate,
    struct bytes *anchor, struct error *err)
{
	struct error cause = ERROR_INIT;
	int rc = read_certificates(
	    signed_certificate, "The signed certificate cannot be read", certificate, &cause);

	if (rc == 0)
		rc = read_certificates(
		    trust_anchor, "The trust anchor cannot be read", anchor, &cause);
	if (rc == 0)
		rc = crypto_check_cluster_certificate(row->csr, bytes_text(certificate),
		    bytes_text(anchor), store_now(estate->store) / USEC_PER_SEC, &cause);
	if (rc == ERR_CERTIFICATE_INVALID)
		return error_raisef(err, ERR_API_INVALID_REQUEST, "%s.", cause.text);
	if (rc != 0 && err)
		*err = cause;
	return rc;
}

/* HsmCertificate has the CSR's key and a valid issuer, but doesn't show who owns the cluster. */
static int check_is_not_hardware_certificate(
    const struct cluster_row *row, const struct bytes *certificate, struct error *err)
{
	if (!row->hsm_certificate || !strstr(bytes_text(certificate), row->hsm_certificate))
		return 0;
	error_raisef(err, ERR_API_INVALID_REQUEST,
	    "The signed certificate is the HSM's hardware certificate, which can't initialize a "
	    "cluster.");
	error_advise(err, "Sign the cluster's ClusterCsr with your own certificate authority (CA), "
			  "and pass that CA's certificate as the trust anchor.");
	return ERR_API_INVALID_REQUEST;
}

static int initialize(struct estate *estate, const char *cluster_id, const char *signed_certificate,
    const char *trust_anchor, struct error *err)
{
	struct bytes certificate = BYTES_INIT, anchor = BYTES_INIT;
	struct cluster_row row;
	int rc = estate_find_cluster(estate, cluster_id, &row, err);

	if (rc != 0)
		return rc;
	rc = check_state(estate, &row, err);
	if (rc == 0)
		rc = check_certificates(
		    estate, &row, signed_certificate, trust_anchor, &certificate, &anchor, err);
	if (rc == 0)
		rc = check_is_not_hardware_certificate(&row, &certificate, err);
	if (rc == 0)
		rc = text_replace(&row.cluster_certificate, bytes_text(&certificate), err);
	if (rc == 0)
		rc = text_replace(&row.trust_anchor, bytes_text(&anchor), err);
	if (rc == 0) {
		row.state = CLUSTER_INITIALIZE_IN_PROGRESS;
		memcpy(row.state_message, message, sizeof(message));
		rc = store_cluster_put(estate->store, &row, err);
	}
	if (rc == 0)
		rc = estate_after(
		    estate, LAG_CLUSTER_INITIALIZE, TASK_CLUSTER_INITIALIZED, cluster_id, err);
	bytes_done(&certificate);
	bytes_done(&anchor);
	cluster_row_done(&row);
	return rc;
}

int estate_initialize_cluster(struct estate *estate, const char *cluster_id,
    const char *signed_certificate, const char *trust_anchor, enum cluster_state *state,
    char state_message[301], struct error *err)
{
	int rc = check_request(cluster_id, signed_certificate, trust_anchor, err);

	if (rc == 0)
		rc = store_begin(estate->store, STORE_FLUSH, err);
	if (rc != 0)
		return rc;
	rc = initialize(estate, cluster_id, signed_certificate, trust_anchor, err);
	rc = estate_finish_change(estate, rc,
	    &(struct change_note){CHANGE_INITIALIZE_CLUSTER, cluster_id, cluster_id, 0}, err);
	if (rc != 0)
		return rc;
	*state = CLUSTER_INITIALIZE_IN_PROGRESS;
	memcpy(state_message, message, sizeof(message));
	return 0;
}
