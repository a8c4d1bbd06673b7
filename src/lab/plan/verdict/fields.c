/* Determines whether the destination keeps each field of the source's DescribeClusters output. */
#include "lab/plan/private.h"

#include <string.h>

/* Returns a sentence that describes how a field changes, or NULL if the field is preserved. */
typedef const char *loss_fn(struct planner *planner);

static bool is_in_place(const struct planner *planner)
{
	return planner->plan->kind == DESTINATION_IN_PLACE;
}

static const char *no_loss(struct planner *planner UNUSED)
{
	return NULL;
}

static const char *lost_id(struct planner *planner)
{
	return is_in_place(planner) ? NULL : "The destination has a different cluster ID.";
}

static const char *lost_history(struct planner *planner)
{
	return is_in_place(planner) ? NULL
				    : "The destination doesn't inherit the source's creation time, "
				      "source backup ID, or status message.";
}

static const char *lost_security_group(struct planner *planner)
{
	return is_in_place(planner) ? NULL
				    : "The destination has its own security group, and the "
				      "source's rules aren't copied.";
}

static const char *lost_hsms(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	if (is_in_place(planner))
		return "The HSMs get new IDs.";
	if (plan->destination.n_hsms >= plan->source.n_hsms ||
	    ((plan->source.presumed | plan->destination.presumed) & SHOWN_HSMS))
		return "The HSMs have different IDs and IP addresses.";
	return pool_format(&planner->plan->pool,
	    "The number of HSMs drops from %zu to %zu. The HSMs have different IDs and IP "
	    "addresses.",
	    plan->source.n_hsms, plan->destination.n_hsms);
}

static const char *lost_type(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	return plan->destination.type == plan->source.type
		   ? NULL
		   : pool_format(&planner->plan->pool, "The HSM type changes from %s to %s.",
			 hsm_type_name(plan->source.type), hsm_type_name(plan->destination.type));
}

static const char *lost_mode(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	return plan->destination.mode == plan->source.mode
		   ? NULL
		   : pool_format(&planner->plan->pool, "The cluster mode changes from %s to %s.",
			 cluster_mode_name(plan->source.mode),
			 cluster_mode_name(plan->destination.mode));
}

static const char *lost_certificates(struct planner *planner)
{
	return plan_is_unrelated(planner->plan)
		   ? "The destination's cluster certificates differ from the source's."
		   : NULL;
}

static bool has_subnets_of(const struct inventory *cluster, const struct inventory *other)
{
	size_t shared = 0;

	for (size_t i = 0; i < other->n_subnets; i++) {
		for (size_t j = 0; j < cluster->n_subnets; j++)
			shared +=
			    strcmp(other->subnets[i].subnet_id, cluster->subnets[j].subnet_id) == 0;
	}
	return shared == other->n_subnets;
}

static const char *lost_subnets(struct planner *planner)
{
	const bool keeps =
	    !plan_changes_region(planner->plan) &&
	    (!plan_uses_existing_cluster(planner->plan) ||
		has_subnets_of(&planner->destination.cluster, &planner->source.cluster));

	return keeps ? NULL : "The destination uses different subnets.";
}

static const char *lost_vpc(struct planner *planner)
{
	const bool keeps =
	    !plan_changes_region(planner->plan) &&
	    (!plan_uses_existing_cluster(planner->plan) ||
		strcmp(planner->destination.cluster.vpc_id, planner->source.cluster.vpc_id) == 0);

	return keeps ? NULL : "The destination is in a different VPC.";
}

static const char *lost_network_type(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	return plan->source.is_dual_stack && !plan->destination.is_dual_stack
		   ? "The destination doesn't use the DUALSTACK network type, so its HSMs have no "
		     "IPv6 addresses."
		   : NULL;
}

static const char *lost_retention(struct planner *planner)
{
	const unsigned days = planner->source.cluster.retention_days;

	if (!plan_uses_existing_cluster(planner->plan) ||
	    planner->destination.cluster.retention_days == days)
		return NULL;
	return pool_format(&planner->plan->pool,
	    "The backup retention period changes from %u to %u days.", days,
	    planner->destination.cluster.retention_days);
}

/* Returns the value that the destination will have for a tag, or NULL if it won't have the tag. */
static const char *destination_tag(const struct planner *planner, const char *key)
{
	const struct inventory *existing = &planner->destination.cluster;
	const bool exists = plan_uses_existing_cluster(planner->plan);
	const struct tag *tags = exists ? existing->tags : planner->plan->tags;

	for (size_t i = 0; i < (exists ? existing->n_tags : planner->plan->n_tags); i++) {
		if (strcmp(tags[i].key, key) == 0)
			return tags[i].value;
	}
	return NULL;
}

/* Ends a sentence about tags with the keys that are safe to print. */
static void append_tag_keys(
    struct planner *planner, const struct name_list *keys, struct bytes *text)
{
	if (keys->named > 0)
		bytes_append_format(text, ": %s", name_list_text(planner, keys));
	bytes_append_char(text, '.');
}

static const char *lost_tags(struct planner *planner)
{
	const struct inventory *from = &planner->source.cluster;
	struct name_list missing = NAME_LIST_INIT, changed = NAME_LIST_INIT;
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; !is_in_place(planner) && i < from->n_tags; i++) {
		const struct tag *tag = &from->tags[i];
		const char *value = destination_tag(planner, tag->key);
		struct name_list *keys = value ? &changed : &missing;

		if (value && strcmp(value, tag->value) == 0)
			continue;
		if (plan_name_is_plain(tag->key))
			name_list_add(keys, tag->key);
		else
			keys->count++;
	}
	if (missing.count > 0) {
		bytes_append_format(&text,
		    "The destination cluster is missing %zu of the source cluster's tags",
		    missing.count);
		append_tag_keys(planner, &missing, &text);
	}
	if (changed.count > 0) {
		bytes_append_format(&text,
		    "%sThe destination cluster has a different value for %zu of the source "
		    "cluster's tags",
		    missing.count > 0 ? " " : "", changed.count);
		append_tag_keys(planner, &changed, &text);
	}
	return missing.count + changed.count > 0 ? pool_take(&planner->plan->pool, &text) : NULL;
}

/* The fields of the DescribeClusters response, in the order in which the plan lists changes. */
static const struct field {
	const char *name;
	loss_fn *loss;
	/*
	 * The cluster properties that must be known to compare this field, as a mask of enum
	 * shown_fact values.
	 */
	unsigned facts;
	const char *display_name; /* The name of the setting, for use in a sentence. */
} fields[] = {
    {"Mode", lost_mode, SHOWN_MODE, "the cluster mode"},
    {"HsmType", lost_type, SHOWN_TYPE, "the HSM type"},
    {"NetworkType", lost_network_type, SHOWN_NETWORK_TYPE, "the network type"},
    {"BackupRetentionPolicy", lost_retention, SHOWN_RETENTION, "the backup retention period"},
    {"TagList", lost_tags, SHOWN_TAGS, "the tags"},
    {"Certificates", lost_certificates},
    {"ClusterId", lost_id},
    {"Hsms", lost_hsms},
    {"SecurityGroup", lost_security_group},
    {"SubnetMapping", lost_subnets, SHOWN_SUBNETS, "the subnets"},
    {"VpcId", lost_vpc, SHOWN_SUBNETS, "the VPC"},
    {"CreateTimestamp", lost_history},
    {"SourceBackupId", lost_history},
    {"HsmTypeRollbackExpiration", lost_history},
    {"StateMessage", lost_history},
    {"PreCoPassword", lost_history},
    /* AWS supports only one backup policy, so a migration never changes it. */
    {"BackupPolicy", no_loss},
    {"State", no_loss}, /* Both clusters are ACTIVE, so a migration never changes the state. */
};

/*
 * Returns true if there is too little data to tell whether the migration preserves a cluster
 * setting. In some cases, no data is needed. For example, the runbook copies the source's network
 * settings to a new cluster, and moving to another Region always changes the subnets.
 */
static bool is_unknown(const struct planner *planner, const struct field *field)
{
	const struct plan *plan = planner->plan;

	if (is_in_place(planner) || (field->facts == SHOWN_SUBNETS &&
					(plan_creates_cluster(plan) || plan_changes_region(plan))))
		return false;
	if (field->facts == SHOWN_NETWORK_TYPE && plan_creates_cluster(plan))
		return false;
	if (!inventory_shows(&planner->source.cluster, field->facts))
		return true;
	if (field->facts == SHOWN_NETWORK_TYPE && !plan->source.is_dual_stack)
		return false;
	return plan_uses_existing_cluster(plan) &&
	       !inventory_shows(&planner->destination.cluster, field->facts);
}

static struct plan_field compare_field(struct planner *planner, const struct field *field)
{
	const char *loss;

	if (planner->plan->kind == DESTINATION_KMS)
		return (struct plan_field){field->name, FATE_CHANGED,
		    "The cluster's settings, network configuration, certificates, and tags aren't "
		    "migrated to KMS."};
	if (is_unknown(planner, field))
		return (struct plan_field){field->name, FATE_UNKNOWN, field->display_name};
	loss = field->loss(planner);
	return (struct plan_field){field->name, loss ? FATE_CHANGED : FATE_PRESERVED, loss};
}

/*
 * Adds a note for each changed field. Adjacent fields can share the same sentence, which is added
 * only once.
 */
static void note_changes(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const char *last = "";

	for (size_t i = 0; i < plan->n_fields; i++) {
		const struct plan_field *field = &plan->fields[i];

		if (field->fate != FATE_CHANGED || strcmp(field->what, last) == 0)
			continue;
		plan_note(planner, NOTE_CHANGE, "%s", field->what);
		last = field->what;
	}
}

void plan_note_cluster_fields(struct planner *planner)
{
	struct name_list unknown = NAME_LIST_INIT;
	struct plan *plan = planner->plan;

	for (size_t i = 0; i < ARRAY_LENGTH(fields); i++) {
		const struct plan_field field = compare_field(planner, &fields[i]);

		*POOL_ADD(&plan->pool, plan->fields, plan->n_fields) = field;
		if (field.fate == FATE_UNKNOWN)
			name_list_add(&unknown, field.what);
	}
	note_changes(planner);
	if (unknown.count > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "The inventory doesn't have enough data to show whether the migration "
		    "preserves these cluster settings: %s.",
		    name_list_text(planner, &unknown));
}
