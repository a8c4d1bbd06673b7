/* What the operations of cloudhsmv2 share. */
#ifndef LOCALHSM_API_CLOUDHSMV2_CLOUDHSMV2_H
#define LOCALHSM_API_CLOUDHSMV2_CLOUDHSMV2_H

#include "api/private.h"
#include "base/attributes.h"
#include "json/writer.h"
#include "localhsm/estate.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The operations, each file's for cloudhsmv2.c. */
extern const struct api_group cluster_operations, hsm_operations, backup_operations,
    resource_operations;

/* shapes.c: what members are */

extern const struct api_shape shape_text;
extern const struct api_shape shape_filled_text; /* not empty */
extern const struct api_shape shape_flag;
extern const struct api_shape shape_max_results;
extern const struct api_shape shape_texts;   /* a list, not empty */
extern const struct api_shape shape_tags;    /* a list of structures of Key and Value, not empty */
extern const struct api_shape shape_filters; /* names with lists of texts */
extern const struct api_shape shape_retention; /* BackupRetentionPolicy */
extern const struct api_shape shape_mode, shape_network_type;

/* text begins the help. */
#define TAG_LIST_MEMBER(is_required, text)                                                         \
	{                                                                                          \
		"TagList", &shape_tags, (is_required),                                             \
		    text                                                                           \
		    ". Specify a JSON array of tags, or specify each tag as a separate argument, " \
		    "in shorthand syntax or as {\"Key\": \"KEY\", \"Value\": \"VALUE\"}",          \
		    "Key=KEY,Value=VALUE"                                                          \
	}
/* TagList; *tags is for the caller to free(), NULL when it is not there. */
MUST_CHECK int input_tags(
    const struct json *input, struct tag **tags, size_t *count, struct error *err);

/* Where the values of one filter go; *values is for input_texts_free. */
struct input_filter {
	const char *name; /* "clusterIds" */
	const char *const **values;
	size_t *count;
};
/* Filters. ERR_API_INVALID_REQUEST for a name that is none of these. */
MUST_CHECK int input_filters(
    const struct json *input, const struct input_filter *filters, size_t n, struct error *err);

/* output.c: what answers consist of, in the order in which AWS CLI prints members */

/* What an operation answers, by a table of its members. */
#define ANSWER(table)                                                                              \
	(&(const struct reply_node){"", REPLY_OBJECT, 0, (table), ARRAY_LENGTH(table)})
#define NEXT_TOKEN_NODE                                                                            \
	{                                                                                          \
		.name = "NextToken", .type = REPLY_STRING, .flags = REPLY_OPTIONAL                 \
	}

#define CLUSTER_FIELDS 17
#define HSM_FIELDS 10
#define BACKUP_FIELDS 14
extern const struct reply_node cluster_fields[CLUSTER_FIELDS];
extern const struct reply_node hsm_fields[HSM_FIELDS];
extern const struct reply_node backup_fields[BACKUP_FIELDS];
extern const struct reply_node tag_element[1]; /* of a list of tags */

/* They write what is declared there. name is NULL for an element. */

/* Seconds, with the milliseconds that the service counts; nothing for 0. */
void output_time(struct json_writer *answer, const char *name, int64_t microseconds);
void output_tags(struct json_writer *answer, const struct tag *tags, size_t count);
void output_hsm(struct json_writer *answer, const char *name, const struct hsm_view *hsm);
void output_cluster(
    struct json_writer *answer, const char *name, const struct cluster_view *cluster);
/* Only lists of backups show their tags. */
void output_backup(
    struct json_writer *answer, const char *name, bool has_tags, const struct backup_view *backup);

#endif
