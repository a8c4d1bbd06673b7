/*
 * Declares the request shapes and response helpers that the cloudhsmv2 operations share. An
 * operation converts its request into a call to an estate_*() function, which enforces the rules
 * and runs its own transaction.
 */
#ifndef LOCALHSM_API_CLOUDHSMV2_CLOUDHSMV2_H
#define LOCALHSM_API_CLOUDHSMV2_CLOUDHSMV2_H

#include "api/private.h"
#include "base/attributes.h"
#include "json/writer.h"
#include "localhsm/estate.h"

#include <stddef.h>
#include <stdint.h>

/* Each source file defines one group of operations, and cloudhsmv2.c combines the groups. */
extern const struct api_group cluster_operations, hsm_operations, backup_operations,
    resource_operations;

/* Shapes of common request fields (shapes.c). */

extern const struct api_shape shape_text;
extern const struct api_shape shape_nonempty_text;
extern const struct api_shape shape_flag;
extern const struct api_shape shape_max_results;
/* A non-empty list of objects with Key and Value fields. */
extern const struct api_shape shape_tags;
extern const struct api_shape shape_filters;   /* A map from filter names to lists of strings. */
extern const struct api_shape shape_retention; /* The BackupRetentionPolicy structure. */
extern const struct api_shape shape_mode, shape_network_type;

/* Declares a TagList request field. 'text' is the first sentence of the option's help. */
#define TAG_LIST_MEMBER(is_required, text)                                                         \
	{"TagList", &shape_tags, (is_required),                                                    \
	    text ". Specify a JSON array of tags, or specify each tag as a separate argument, "    \
		 "in shorthand syntax or as {\"Key\": \"KEY\", \"Value\": \"VALUE\"}",             \
	    "Key=KEY,Value=VALUE"}
/*
 * Reads the request's TagList into an array that the caller must free(). If the request has no
 * TagList, *tags and *count are unchanged.
 */
MUST_CHECK int input_tags(
    const struct json *input, struct tag **tags, size_t *count, struct error *err);

/* Specifies where to store the values of one filter. Free *values with input_texts_free(). */
struct input_filter {
	const char *name; /* Filter name, such as "clusterIds". */
	const char *const **values;
	size_t *count;
};
/*
 * Reads the request's Filters map. Returns ERR_API_INVALID_REQUEST if the map contains a name that
 * isn't in 'filters'.
 */
MUST_CHECK int input_filters(
    const struct json *input, const struct input_filter *filters, size_t n, struct error *err);

/*
 * The following helpers write API responses (see output.c). They write the fields in the same order
 * as the AWS CLI prints them.
 */

/* Declares an operation's response, given a table of its fields. */
#define ANSWER(table)                                                                              \
	(&(const struct reply_node){"", REPLY_OBJECT, 0, (table), ARRAY_LENGTH(table)})
#define NEXT_TOKEN_NODE {.name = "NextToken", .type = REPLY_STRING, .flags = REPLY_OPTIONAL}

#define CLUSTER_FIELDS 17
#define HSM_FIELDS 10
#define BACKUP_FIELDS 14
extern const struct reply_node cluster_fields[CLUSTER_FIELDS];
extern const struct reply_node hsm_fields[HSM_FIELDS];
extern const struct reply_node backup_fields[BACKUP_FIELDS];
extern const struct reply_node tag_element[1]; /* Describes one element of a tag list. */

/*
 * The fields that DescribeClusters returns, but that AWS omits from some other responses. For the
 * sources, see tests/aws/recorded_responses.py.
 */
enum omitted_field {
	OMIT_ENI_ID = 1U << 0,
	OMIT_ENI_IP = 1U << 1,
	OMIT_ENI_IP_V6 = 1U << 2,
	OMIT_SECURITY_GROUP = 1U << 3,
	OMIT_TAG_LIST = 1U << 4,
};

/*
 * The following functions write a value to the response. Pass NULL as 'name' to write an array
 * element. 'omitted' is a set of flags from enum omitted_field.
 */

void output_tags(struct json_writer *out, const struct tag *tags, size_t count);
void output_hsm(
    struct json_writer *out, const char *name, const struct hsm_view *hsm, unsigned omitted);
void output_cluster(struct json_writer *out, const char *name, const struct cluster_view *cluster,
    unsigned omitted);
/*
 * Writes a backup. Its tags are included only if 'has_tags' is set, because only DescribeBackups
 * returns them.
 */
void output_backup(
    struct json_writer *out, const char *name, bool has_tags, const struct backup_view *backup);

#endif
