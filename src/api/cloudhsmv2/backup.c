/* Implements the cloudhsmv2 operations on backups. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"
#include "base/guess.h"
#include "json/json-typed.h"

#include <stdlib.h>

/* The DescribeBackups operation. */

static const struct api_member describe_backups_members[] = {
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
    {"Filters", &shape_filters, false,
	"Filter the backups by backupIds, sourceBackupIds, clusterIds, states, or neverExpires. "
	"For example, specify 'clusterIds=ID1,ID2,states=READY' or the JSON object {\"states\": "
	"[\"READY\"]}",
	.metavar = "NAME=VALUE,..."},
    {"Shared", &shape_flag, false,
	"Show backups that other accounts have shared with you. The result is always empty, "
	"because localhsm simulates a single account",
	.negation_help = "Show the account's own backups. This is the default"},
    {"SortAscending", &shape_flag, false, "Show the oldest backup first",
	.negation_help = "Show the newest backup first. This is the default"},
};

static const struct reply_node backup_element = {"", REPLY_OBJECT, 0, backup_fields, BACKUP_FIELDS};
static const struct reply_node backups_members[] = {
    {"Backups", REPLY_ARRAY, 0, &backup_element, 1}, NEXT_TOKEN_NODE};

static const struct api_help describe_backups_help = {
    .summary = "Show backups",
    .description =
	"Shows backups, starting with the newest. A cluster is backed up when it is activated, and "
	"then every 24 hours of simulated time. It is also backed up whenever an HSM is added "
	"or deleted, and before each HSM is replaced during a change of HSM type.\n\n"
	"Backups are deleted at the end of their cluster's retention period. The exceptions are "
	"each cluster's last backup, backups that are set to never expire, and copies from other "
	"Regions. An expired backup remains in the PENDING_DELETION state for seven days. After "
	"that, it is shown only if you filter by its ID or by the DELETED state.\n\n"
	"The command returns all pages of results, unless you request a single page with "
	"--no-paginate, --max-results, or --next-token.",
    .examples = {{"Show a cluster's backups, starting with the newest",
		     "cloudhsmv2 describe-backups --filters clusterIds=<CLUSTER_ID>"},
	{"Print the ID of a cluster's newest backup",
	    "cloudhsmv2 describe-backups --filters clusterIds=<CLUSTER_ID> --output text --query "
	    "'sort_by(Backups,&CreateTimestamp)[-1].BackupId'"}},
};

static int describe_backups(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct describe_backups_request request = {
	    .shared = input_flag(input, "Shared"),
	    .sort_ascending = input_value(input, "SortAscending")
				  ? input_flag(input, "SortAscending")
				  : !guess_holds(GUESS_LIST_ORDER),
	    .max_results = input_number(input, "MaxResults"),
	    .next_token = input_text(input, "NextToken"),
	};
	const struct input_filter filters[] = {
	    {"backupIds", &request.backup_ids, &request.n_backup_ids},
	    {"sourceBackupIds", &request.source_backup_ids, &request.n_source_backup_ids},
	    {"clusterIds", &request.cluster_ids, &request.n_cluster_ids},
	    {"states", &request.states, &request.n_states},
	    {"neverExpires", &request.never_expires, &request.n_never_expires},
	};
	struct backup_view *backups = NULL;
	char *next_token = NULL;
	size_t count = 0;
	int rc = input_filters(input, filters, ARRAY_LENGTH(filters), err);

	if (rc == 0)
		rc = estate_describe_backups(estate, &request, &backups, &count, &next_token, err);
	if (rc == 0) {
		json_write_array(answer, "Backups");
		for (size_t i = 0; i < count; i++)
			output_backup(answer, NULL, true, &backups[i]);
		json_write_end(answer);
		json_write_optional(answer, "NextToken", next_token);
		backup_views_free(backups, count);
		free(next_token);
	}
	for (size_t i = 0; i < ARRAY_LENGTH(filters); i++)
		input_texts_free(*filters[i].values);
	return rc;
}

/* The CopyBackupToRegion operation. */

static const struct api_member copy_backup_members[] = {
    {"DestinationRegion", &shape_text, true, "The Region to copy the backup to"},
    {"BackupId", &shape_text, true, "The ID of the backup to copy"},
    TAG_LIST_MEMBER(
	false, "Tags for the copy, which by default gets the tags of the original backup"),
};

static const struct reply_node copy_fields[] = {
    {.name = "CreateTimestamp", .type = REPLY_STRING},
    {.name = "SourceRegion", .type = REPLY_STRING},
    {.name = "SourceBackup", .type = REPLY_STRING},
    {.name = "SourceCluster", .type = REPLY_STRING},
};
static const struct reply_node copy_members[] = {
    {"DestinationBackup", REPLY_OBJECT, 0, copy_fields, ARRAY_LENGTH(copy_fields)}};

static void write_copy(struct json_writer *answer, const struct backup_view *copy)
{
	json_write_object(answer, "DestinationBackup");
	json_write_timestamp(answer, "CreateTimestamp", copy->created);
	json_write_optional(answer, "SourceRegion", copy->source_region);
	json_write_optional(answer, "SourceBackup", copy->source_backup);
	json_write_optional(answer, "SourceCluster", copy->source_cluster);
	json_write_end(answer);
}

static const struct api_help copy_backup_help = {
    .summary = "Copy a backup to another Region",
    .description = "Copies a backup to another Region, so that you can create clusters from it "
		   "there. The backup must be in the READY state. The copy gets a new ID. To find "
		   "the copy, run describe-backups in the destination Region with --filters "
		   "sourceBackupIds=ID. The copy doesn't expire.",
    .examples = {{"Copy a backup to another Region",
	"cloudhsmv2 copy-backup-to-region --destination-region eu-west-1 --backup-id <BACKUP_ID>"}},
};

static int copy_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view copy;
	struct tag *tags = NULL;
	size_t n_tags = 0;
	int rc = input_tags(input, &tags, &n_tags, err);

	if (rc == 0)
		rc = estate_copy_backup_to_region(estate, input_text(input, "DestinationRegion"),
		    input_text(input, "BackupId"), tags, n_tags, &copy, err);
	if (rc == 0) {
		write_copy(answer, &copy);
		backup_view_done(&copy);
	}
	free(tags);
	return rc;
}

/* The DeleteBackup, RestoreBackup, and ModifyBackupAttributes operations. */

static const struct api_member delete_backup_members[] = {
    {"BackupId", &shape_text, true, "The ID of the backup to delete"}};
static const struct api_member restore_backup_members[] = {
    {"BackupId", &shape_text, true, "The ID of the backup to restore"}};
static const struct api_member modify_backup_members[] = {
    {"BackupId", &shape_text, true, "The ID of the backup to modify"},
    {"NeverExpires", &shape_flag, true,
	"Exempt the backup from its cluster's retention policy, so that it never expires",
	.negation_help = "Let the backup expire at the end of its cluster's retention period"},
};

static const struct reply_node one_backup[] = {
    {"Backup", REPLY_OBJECT, 0, backup_fields, BACKUP_FIELDS}};

static void write_backup(struct json_writer *answer, struct backup_view *backup)
{
	output_backup(answer, "Backup", false, backup);
	backup_view_done(backup);
}

static const struct api_help delete_backup_help = {
    .summary = "Delete a backup",
    .description = "Deletes a backup that is in the READY state. The backup remains in the "
		   "PENDING_DELETION state for seven days, during which you can recover it with "
		   "restore-backup. After that, it is permanently deleted.",
    .examples = {{"Delete a backup", "cloudhsmv2 delete-backup --backup-id <BACKUP_ID>"}},
};

static int delete_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_delete_backup(estate, input_text(input, "BackupId"), &backup, err);

	if (rc == 0)
		write_backup(answer, &backup);
	return rc;
}

static const struct api_help restore_backup_help = {
    .summary = "Recover a backup that is pending deletion",
    .description = "Returns a backup from the PENDING_DELETION state to the READY state. To create "
		   "a cluster from a backup, use create-cluster with --source-backup-id instead."
		   "\n\nBefore you recover an expired backup, increase its cluster's retention "
		   "period with modify-cluster. Otherwise, the backup expires again immediately.",
    .examples = {{"Recover a backup that is pending deletion",
	"cloudhsmv2 restore-backup --backup-id <BACKUP_ID>"}},
};

static int restore_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_restore_backup(estate, input_text(input, "BackupId"), &backup, err);

	if (rc == 0)
		write_backup(answer, &backup);
	return rc;
}

static const struct api_help modify_backup_help = {
    .summary = "Turn a backup's expiration on or off",
    .description = "Sets whether a backup is deleted at the end of its cluster's retention period.",
    .examples = {{"Keep a backup indefinitely",
	"cloudhsmv2 modify-backup-attributes --backup-id <BACKUP_ID> --never-expires"}},
};

static int modify_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_modify_backup_attributes(
	    estate, input_text(input, "BackupId"), input_flag(input, "NeverExpires"), &backup, err);

	if (rc == 0)
		write_backup(answer, &backup);
	return rc;
}

static const struct api_operation operations[] = {
    {"DescribeBackups", true, INPUT(describe_backups_members), describe_backups,
	ANSWER(backups_members), &describe_backups_help, .page_max = 50},
    {"CopyBackupToRegion", false, INPUT(copy_backup_members), copy_backup, ANSWER(copy_members),
	&copy_backup_help},
    {"DeleteBackup", false, INPUT(delete_backup_members), delete_backup, ANSWER(one_backup),
	&delete_backup_help},
    {"RestoreBackup", false, INPUT(restore_backup_members), restore_backup, ANSWER(one_backup),
	&restore_backup_help},
    {"ModifyBackupAttributes", false, INPUT(modify_backup_members), modify_backup,
	ANSWER(one_backup), &modify_backup_help},
};
const struct api_group backup_operations = {operations, ARRAY_LENGTH(operations)};
