/* Operations on backups. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"

#include <stdlib.h>

/* DescribeBackups */

static const struct api_member describe_backups_members[] = {
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
    {"Filters", &shape_filters, false},
    {"Shared", &shape_flag, false},
    {"SortAscending", &shape_flag, false},
};

static const struct reply_node backup_element = {"", REPLY_OBJECT, 0, backup_fields, BACKUP_FIELDS};
static const struct reply_node backups_members[] = {
    {"Backups", REPLY_ARRAY, 0, &backup_element, 1}, NEXT_TOKEN_NODE};
ANSWER(describe_backups, backups_members);

static void description_done(struct describe_backups_request *request)
{
	input_texts_free(request->backup_ids);
	input_texts_free(request->source_backup_ids);
	input_texts_free(request->cluster_ids);
	input_texts_free(request->states);
	input_texts_free(request->never_expires);
}

static int describe_backups(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct describe_backups_request request = {
	    .shared = input_flag(input, "Shared"),
	    .sort_ascending = input_flag(input, "SortAscending"),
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
		output_if_any(answer, "NextToken", next_token);
		backup_views_free(backups, count);
		free(next_token);
	}
	description_done(&request);
	return rc;
}

/* CopyBackupToRegion */

static const struct api_member copy_backup_members[] = {
    {"DestinationRegion", &shape_text, true},
    {"BackupId", &shape_text, true},
    {"TagList", &shape_tags, false},
};

static const struct reply_node copy_fields[] = {
    {.name = "CreateTimestamp", .type = REPLY_STRING},
    {.name = "SourceRegion", .type = REPLY_STRING},
    {.name = "SourceBackup", .type = REPLY_STRING},
    {.name = "SourceCluster", .type = REPLY_STRING},
};
static const struct reply_node copy_members[] = {
    {"DestinationBackup", REPLY_OBJECT, 0, copy_fields, ARRAY_LENGTH(copy_fields)}};
ANSWER(copy_backup_to_region, copy_members);

static void answer_copy(struct json_writer *answer, const struct backup_view *copy)
{
	json_write_object(answer, "DestinationBackup");
	output_time(answer, "CreateTimestamp", copy->created);
	output_if_any(answer, "SourceRegion", copy->source_region);
	output_if_any(answer, "SourceBackup", copy->source_backup);
	output_if_any(answer, "SourceCluster", copy->source_cluster);
	json_write_end(answer);
}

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
		answer_copy(answer, &copy);
		backup_view_done(&copy);
	}
	free(tags);
	return rc;
}

/* DeleteBackup, RestoreBackup, ModifyBackupAttributes */

static const struct api_member backup_members[] = {{"BackupId", &shape_text, true}};
static const struct api_member modify_backup_members[] = {
    {"BackupId", &shape_text, true},
    {"NeverExpires", &shape_flag, true},
};

static const struct reply_node one_backup[] = {
    {"Backup", REPLY_OBJECT, 0, backup_fields, BACKUP_FIELDS}};
ANSWER(delete_backup, one_backup);
ANSWER(restore_backup, one_backup);
ANSWER(modify_backup_attributes, one_backup);

static void answer_backup(struct json_writer *answer, struct backup_view *backup)
{
	output_backup(answer, "Backup", false, backup);
	backup_view_done(backup);
}

static int delete_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_delete_backup(estate, input_text(input, "BackupId"), &backup, err);

	if (rc == 0)
		answer_backup(answer, &backup);
	return rc;
}

static int restore_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_restore_backup(estate, input_text(input, "BackupId"), &backup, err);

	if (rc == 0)
		answer_backup(answer, &backup);
	return rc;
}

static int modify_backup(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct backup_view backup;
	int rc = estate_modify_backup_attributes(
	    estate, input_text(input, "BackupId"), input_flag(input, "NeverExpires"), &backup, err);

	if (rc == 0)
		answer_backup(answer, &backup);
	return rc;
}

static const struct api_operation operations[] = {
    {"DescribeBackups", true, INPUT(describe_backups_members), describe_backups,
	&cloudhsmv2_describe_backups_answer, .page_max = 50},
    {"CopyBackupToRegion", false, INPUT(copy_backup_members), copy_backup,
	&cloudhsmv2_copy_backup_to_region_answer},
    {"DeleteBackup", false, INPUT(backup_members), delete_backup, &cloudhsmv2_delete_backup_answer},
    {"RestoreBackup", false, INPUT(backup_members), restore_backup,
	&cloudhsmv2_restore_backup_answer},
    {"ModifyBackupAttributes", false, INPUT(modify_backup_members), modify_backup,
	&cloudhsmv2_modify_backup_attributes_answer},
};
const struct api_group backup_operations = {operations, ARRAY_LENGTH(operations)};
