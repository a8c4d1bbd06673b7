/* The audit logs of a cluster's HSMs, as they are shown. */
#include "estate/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "partition/audit-names.h"
#include "store/rows/audit.h"
#include "localhsm/cluster-name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void show(const struct audit_row *row, struct audit_event *event)
{
	*event = (struct audit_event){
	    .at = row->at,
	    .sequence = row->sequence,
	    .opcode = audit_opcode_text(row->opcode),
	    .session = (uint64_t)row->session,
	    .response = audit_response_text(row->response),
	    .type = audit_opcode_log_type(row->opcode),
	    .role = row->role,
	    .has_failed = row->response != AUDIT_SUCCESS,
	    .secret_handle = row->secret_handle,
	    .public_handle = row->public_handle,
	};
	if (event->type == AUDIT_USER_DETAILS)
		event->quorum = audit_quorum_unpack(row->public_handle);
	if (event->quorum.is_known || strstr(event->opcode, "LOCALHSM_"))
		guess_record(GUESS_AUDIT_NAMES);
	audit_describe(row->opcode, row->response, event->what);
	memcpy(event->hsm_id, row->hsm_id, sizeof(event->hsm_id));
	memcpy(event->username, row->username, sizeof(event->username));
}

/* Any earlier event of the session knows who is logged in. */
static const char *find_actor(const struct audit_row *rows, const struct audit_event *events, size_t at)
{
	if (audit_names_actor(rows[at].opcode))
		return rows[at].username;
	for (size_t i = at; rows[at].session != 0 && i-- > 0;) {
		if (rows[i].session == rows[at].session && rows[i].partition == rows[at].partition)
			return events[i].actor;
	}
	return "";
}

/* Explains why there is no log. Must be called inside a transaction. */
static int refuse(
    struct estate *estate, const char *cluster_id, const char *hsm_id, struct error *err)
{
	struct cluster_row cluster;
	bool found = false;
	int rc;

	if (hsm_id)
		return error_raisef(err, ERR_LAB,
		    "There is no audit log for HSM %s in cluster %s. Check both IDs with "
		    "'localhsm status'",
		    hsm_id, cluster_id);
	rc = store_cluster_get(estate->store, cluster_id, &cluster, &found, err);
	if (rc != 0)
		return rc;
	if (!found)
		return cluster_refuse_unknown(cluster_id, err);
	cluster_row_done(&cluster);
	return error_raisef(err, ERR_LAB,
	    "Cluster %s has no audit log, because it has never had an HSM. The log begins when you "
	    "add an HSM with 'localhsm cloudhsmv2 create-hsm'",
	    cluster_id);
}

int estate_audit_log(struct estate *estate, const char *cluster_id, const char *hsm_id,
    struct audit_event **events, size_t *count, struct error *err)
{
	struct audit_row *rows = NULL;
	size_t n = 0;
	bool found = false;
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = store_audit_list(estate->store, cluster_id, hsm_id, &rows, &n, &found, err);
	if (rc == 0 && !found)
		rc = refuse(estate, cluster_id, hsm_id, err);
	store_end_read(estate->store);
	if (rc == 0) {
		*events = calloc(n > 0 ? n : 1, sizeof(**events));
		if (!*events)
			rc = error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < n; i++) {
		show(&rows[i], &(*events)[i]);
		(void)snprintf((*events)[i].actor, sizeof((*events)[i].actor), "%s",
		    find_actor(rows, *events, i));
	}
	if (rc == 0)
		*count = n;
	free(rows);
	return rc;
}
