/* What the user must do after a run, before applications use the destination. */
#include "lab/plan/private.h"

#include "localhsm/api-kms.h"
#include "localhsm/hsm-rules.h"

static void note_key_stores(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	struct plan_side *source = &planner->source;
	const char *fate = "It can move only to a clone. Keep the source as long as its keys are "
			   "in use, or re-encrypt their data.";

	if (plan->kind == DESTINATION_IN_PLACE)
		fate = "If you have disconnected it, give it the password of " KMS_USER
		       " with 'aws kms update-custom-key-store', and connect it again.";
	else if (!plan_is_unrelated(plan) && plan->kind != DESTINATION_KMS)
		fate =
		    "It stays there until you disconnect it, give it the clone's id with 'aws kms "
		    "update-custom-key-store', and connect it again.";
	if (source->key_stores.count > 0)
		plan_note(planner, NOTE_CUT_OVER,
		    "Key stores: the KMS key store %s is bound to the source. %s",
		    name_list_text(&source->key_stores), fate);
	else if (plan_may_have_key_store(source))
		plan_note(planner, NOTE_CUT_OVER,
		    "Key stores: whether a KMS key store is bound to the source is unknown. If "
		    "'aws "
		    "kms describe-custom-key-stores' shows one, plan for it. %s",
		    fate);
}

static void note_clients(struct planner *planner)
{
	const struct inventory *to = &planner->destination.cluster;
	const bool is_known =
	    inventory_shows(to, SHOWN_SECURITY_GROUP) && name_is_plain(to->security_group);
	const char *group = is_known ? to->security_group : "";

	plan_note(planner, NOTE_CUT_OVER,
	    "Security group: attach %s to the instance of each client. Across VPCs or regions, "
	    "add a route, and admit the clients on the ports 2223 to 2225.",
	    *group ? group : "that of the destination");
	plan_note(planner, NOTE_CUT_OVER,
	    "Client files: each library has its own configuration. Give it the destination with "
	    "configure-cli, configure-pkcs11, configure-jce or the like, and restart the "
	    "application.");
}

static void note_certificates(struct planner *planner)
{
	const bool is_unrelated = plan_is_unrelated(planner->plan);
	const bool uses_mtls = planner->source.cluster.mtls_level != MTLS_NONE;

	plan_note(planner, NOTE_CUT_OVER, "Certificates: %s%s",
	    is_unrelated ? "give each client the destination's CA certificate as customerCA.crt."
			 : "clients keep the source's CA certificate, customerCA.crt.",
	    is_unrelated && uses_mtls ? " Register the trust anchors for mutual TLS there, and "
					"then set its enforcement."
				      : "");
}

static void note_reference_files(struct planner *planner)
{
	static const char files[] = "OpenSSL's reference PEM files and the key reference files of "
				    "Windows (KSP)";
	const struct plan *plan = planner->plan;

	if (plan->kind == DESTINATION_KMS)
		plan_note(
		    planner, NOTE_CUT_OVER, "Reference files: %s do not work with KMS.", files);
	else if (planner->tally.remade > 0)
		plan_note(planner, NOTE_CUT_OVER,
		    "Reference files: make %s again, and change settings that name a key by its "
		    "reference. The run's CSV has the new references.",
		    files);
	else if (hsm_type_takes_sdk3(plan->source.type))
		plan_note(planner, NOTE_CUT_OVER,
		    "Reference files: keys keep their references. A client that moves from SDK 3 "
		    "to "
		    "SDK 5 must still make %s again.",
		    files);
	else
		plan_note(planner, NOTE_CUT_OVER,
		    "Reference files: they stay valid, because keys keep their references.");
}

static void note_versions(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const bool is_old = hsm_type_takes_sdk3(plan->destination.type);

	plan_note(planner, NOTE_CUT_OVER, "Client versions: %s%s%s%s",
	    is_old ? "hsm1.medium takes SDK 3 and SDK 5."
		   : "hsm2m.medium needs SDK 5.9 or later, and 5.13 to verify ECDSA signatures.",
	    planner->source.cluster.mtls_level != MTLS_NONE ? " Mutual TLS needs 5.13." : "",
	    planner->tally.with_quorum > 0 ? " Keys with a quorum need 5.14." : "",
	    planner->tally.ed25519 > 0 ? " Ed25519 keys need 5.17." : "");
	if (!is_old && hsm_type_takes_sdk3(plan->source.type))
		plan_note(planner, NOTE_CUT_OVER,
		    "Known issues of hsm2m.medium: logins and searches for keys are slower, so "
		    "test under load. SDK 5.12.0 cannot read attributes. Before 5.16.2, clients do "
		    "not retry some throttled calls.");
}

static void note_labels(struct planner *planner)
{
	struct name_list keys = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;

	for (size_t i = 0; i < plan->n_keys; i++) {
		if (plan->keys[i].shares_label)
			name_list_add_key(&keys, &plan->keys[i]);
	}
	if (keys.count > 0)
		plan_note(planner, NOTE_CUT_OVER,
		    "Labels: the label of %zu %s (%s) is not unique on the source, and will not be "
		    "on the destination. Java's KeyStore fails if two keys have the label that it "
		    "looks up.",
		    COUNTED(keys.count, "key"), name_list_text(&keys));
}

void plan_note_cut_over(struct planner *planner)
{
	const enum destination_kind kind = planner->plan->kind;

	note_key_stores(planner);
	if (kind == DESTINATION_KMS) {
		plan_note(planner, NOTE_CUT_OVER,
		    "Applications: they call KMS with the ARNs in the run's CSV, and need a key "
		    "policy or an IAM policy that allows it. They need no security group, client "
		    "files or certificates of CloudHSM for that.");
	} else if (kind == DESTINATION_IN_PLACE) {
		plan_note(planner, NOTE_CUT_OVER,
		    "Security group, client files and certificates: they stay as they are.");
	} else {
		note_clients(planner);
		note_certificates(planner);
	}
	note_reference_files(planner);
	if (kind != DESTINATION_KMS)
		note_versions(planner);
	note_labels(planner);
}
