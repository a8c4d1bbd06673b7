/* What the lists of a cluster have shown, and what remains to be put together. */
#ifndef LOCALHSM_LAB_LISTS_EVIDENCE_H
#define LOCALHSM_LAB_LISTS_EVIDENCE_H

#include "lab/lists.h"

struct lists_evidence {
	bool is_described;                         /* by the control plane */
	bool is_active, is_migrating, is_degraded; /* by that description */
	const char *state_message;                 /* may be NULL */
	bool is_collected;                         /* by scripts/collect */
	bool is_by_address;                  /* so the client that it used refuses --cluster-id */
	struct listed_backup deleted_backup; /* the newest one that can still be restored */
	bool has_unfinished_backup;
	bool has_type, has_mode, has_network_type, has_hsms, has_users, has_anchors;
	bool users_are_cut, anchors_are_cut; /* so an entry does not stand for a whole list */
	const char *certificate;             /* the cluster's, as it is described */
	uint64_t torn_anchors;               /* a bit for each anchor that some HSMs lack */
	const char **two_roles;              /* users about whose role the HSMs disagree */
	size_t n_two_roles;
	size_t described_hsms;
	unsigned quorum_services; /* a bit for each whose value is known */
	struct lists_page *pages;
	size_t n_pages;
	const char **listed_by; /* users whose keys are known to be all there */
	size_t n_listed_by;
	bool relies_on_admin; /* for the keys of a user without a list */
	bool has_admin_list;  /* of keys */
	const char **serials; /* of HSMs */
	size_t n_serials;
	const char **folders; /* taken for this cluster without having its id */
	size_t n_folders;
	const char *
	    *described_in; /* the folders of the files that describe it, with their last slash */
	size_t n_described_in;
	char only_unlisted[USERNAME_MAX + 1]; /* the crypto user without a list, if there is one */
	struct sdk3_answer *answers;
	size_t n_answers;
	const char *numbered_file; /* one whose name was taken for a handle or a user's id */
	uint64_t sdk3_users;       /* how many the last listUsers found */
	uint64_t sdk3_servers;     /* a bit for each whose users are listed */
};

#endif
