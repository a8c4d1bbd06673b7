/* A cluster with its HSMs, as up and status show it. */
#include "commands/localhsm/cluster-reply.h"

#include "cli/reply.h"
#include "localhsm/estate.h"

static const struct reply_node hsm_fields[] = {
    {.name = "hsm-id", .type = REPLY_STRING},
    {.name = "eni-ip", .type = REPLY_STRING},
    {.name = "availability-zone", .type = REPLY_STRING},
    {.name = "state", .type = REPLY_STRING},
};

const struct reply_node cluster_reply_hsm = OBJECT_NODE("", hsm_fields);

void cluster_reply_fill(struct reply *reply, const struct cluster_view *cluster)
{
	reply_string(reply, "cluster-id", cluster->cluster_id);
	reply_string(reply, "hsm-type", hsm_type_name(cluster->type));
	reply_string(reply, "mode", cluster_mode_name(cluster->mode));
	reply_string(reply, "state", cluster_state_name(cluster->state));
	reply_array(reply, "hsms");
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		reply_object(reply, NULL);
		reply_string(reply, "hsm-id", cluster->hsms[i].hsm_id);
		reply_string(reply, "eni-ip", cluster->hsms[i].eni_ip);
		reply_string(reply, "availability-zone", cluster->hsms[i].availability_zone);
		reply_string(reply, "state", hsm_state_name(cluster->hsms[i].state));
		reply_end(reply);
	}
	reply_end(reply);
}
