/*
 * Defines the state that the parser accumulates for each cluster while it reads saved command
 * output. The state is evaluated after all files have been read.
 */
#ifndef LOCALHSM_LAB_INVENTORY_READER_EVIDENCE_H
#define LOCALHSM_LAB_INVENTORY_READER_EVIDENCE_H

#include "lab/inventory-reader.h"

struct reader_evidence {
	bool is_described; /* True if the cluster appears in describe-clusters output. */
	/* The cluster's state, according to describe-clusters. */
	bool is_active, is_migrating, is_degraded;
	const char *state_message; /* The cluster's StateMessage field, or NULL. */
	/* True if the cluster's files were saved by scripts/collect rather than manually. */
	bool is_collected;
	/*
	 * True if cloudhsm-cli was configured with an HSM IP address. Such a client rejects
	 * --cluster-id.
	 */
	bool is_by_address;
	/* The newest deleted backup that can still be restored. */
	struct listed_backup deleted_backup;
	/* The READY backup that the cluster was restored from. Its own cluster may be absent. */
	struct listed_backup source_backup;
	struct listed_backup deleted_source; /* The source backup, if it is pending deletion. */
	bool has_unfinished_backup;
	bool has_type, has_mode, has_network_type, has_hsms, has_users, has_anchors;
	/* True if the saved list of users or of trust anchors is truncated. */
	bool users_are_truncated, anchors_are_truncated;
	const char *certificate;       /* The cluster certificate in its original PEM form. */
	const char **mixed_role_users; /* Names of the users whose role differs between HSMs. */
	size_t n_mixed_role_users;
	size_t described_hsms;
	unsigned quorum_services; /* Bit mask of the services whose quorum value is known. */
	struct reader_page *pages;
	size_t n_pages;
	struct reader_list *lists;
	size_t n_lists;
	const char **listed_by; /* Names of the users whose key lists are known to be complete. */
	size_t n_listed_by;
	/*
	 * True if an admin's key list was used as a substitute for a crypto user's missing key
	 * list.
	 */
	bool relies_on_admin;
	bool has_admin_list;  /* True if an admin's key list was saved. */
	const char **serials; /* Serial numbers of the HSMs. */
	size_t n_serials;
	/*
	 * Directories whose files are assumed to describe this cluster, although their names don't
	 * contain the cluster ID.
	 */
	const char **folders;
	size_t n_folders;
	/*
	 * Directories that contain describe-clusters output for this cluster. Each path includes
	 * its trailing slash.
	 */
	const char **described_in;
	size_t n_described_in;
	/*
	 * If exactly one crypto user has no key list, this is the user's name. Otherwise it is
	 * empty.
	 */
	char only_unlisted_user[USERNAME_MAX + 1];
	struct sdk3_response *responses;
	size_t n_responses;
	/*
	 * Path of a Client SDK 3 output file whose key handle or user ID was inferred from the file
	 * name, or NULL if there is no such file. The output itself doesn't contain those IDs.
	 */
	const char *numbered_file;
	uint64_t sdk3_users;   /* Number of users in the most recent listUsers output. */
	uint64_t sdk3_servers; /* Bit mask of the HSMs that have complete listUsers output. */
};

#endif
