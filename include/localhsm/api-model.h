/*
 * The model of AWS's services: one table of their operations, each with what it takes. Checks of
 * inputs, calls by name, and the commands of localhsm with their help are all made from it.
 */
#ifndef LOCALHSM_API_MODEL_H
#define LOCALHSM_API_MODEL_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/reply-node.h"
#include "json/json-object.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct estate;
struct json_writer;
struct validated;
struct validation;

enum api_shape_flag {
	API_BLOB = 1U << 0,   /* a text of base64, whose bytes count */
	API_SECRET = 1U << 1, /* not shown in refusals, and not recorded */
	API_TIME = 1U << 2,   /* a number that may have a fraction */
};

/* What a value is. An object is a structure of members, or a map: its values are of one shape. */
struct api_shape {
	enum json_type type;
	uint64_t min; /* the least number, length of a text or size of a list */
	uint64_t max; /* the same; 0: texts and lists are held to their limits by the operation */
	const char *const *words; /* of an enumeration, NULL-terminated; NULL: any */
	unsigned flags;
	const struct api_shape *elements; /* of a list or a map */
	const struct api_member *members; /* of a structure, in the order of the service's model */
	size_t n_members;
	const char *sample; /* of an enumeration: its first word */
	/* What a text must match: as AWS's model writes it, and as an extended regex of POSIX. */
	const char *pattern, *regex;
	/* Of a member of the input: refuses a value that is within the model. May be NULL. */
	int (*check)(const struct json *value, struct error *err);
	/* Of an enumeration: a word that the service takes, although it does not list it. */
	const char *unlisted_word;
};

struct api_member {
	const char *name; /* "ClusterId" */
	const struct api_shape *shape;
	bool is_required;
	/* Of its option, as in struct option_spec. Without help, both texts come from the shape. */
	const char *help, *metavar;
	const char *default_text;
	const char *negation_help; /* of --no-shared */
	bool is_first_option;      /* the help lists it before the others */
};

/* Checks a text against the words and the pattern of a shape. */
void api_validate_text(struct validation *validation, const struct validated *subject,
    const struct api_shape *shape, const char *text);

#define API_MEMBERS_MAX 16
/* The members of a structure for json_read_object, without places. Returns how many there are. */
size_t api_fields(const struct api_shape *structure, struct json_field fields[API_MEMBERS_MAX]);
/* The shape of a member of a structure or a map; NULL if there is no such member. */
const struct api_shape *api_member_shape(const struct api_shape *shape, const char *name);

/* Carries an operation out. input is as the model says; answer is an open object. */
typedef int api_run_fn(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err);

/* The texts of an operation's command, as in struct command. */
#define API_EXAMPLES_MAX 2
struct api_help {
	const char *summary, *description;
	struct {
		const char *explanation, *command;
	} examples[API_EXAMPLES_MAX];
};

struct api_operation {
	const char *name; /* "CreateHsm" */
	bool is_read_only;
	struct api_shape input; /* a structure */
	api_run_fn *run;
	const struct reply_node *answer; /* NULL: none. Times are strings, as commands show them */
	const struct api_help *help;     /* NULL: the help refers to AWS's API reference */
	/*
	 * Of an operation that lists page by page, whose answer begins with the list: the most
	 * elements that a page has. 0: the shape of the limit says it.
	 */
	uint64_t page_max;
	bool is_void; /* the model gives it no output, not even an empty structure */
};

bool api_takes_secret(const struct api_operation *operation);
/* Whether it takes a secret or may answer one, so that the journal keeps none of its answers. */
bool api_is_private(const struct api_operation *operation);

/* Operations that are about one kind of thing. */
struct api_group {
	const struct api_operation *operations;
	size_t count;
};

/* The members by which a service lists page by page. Without a limit, a list has one page. */
struct api_paging {
	const char *limit, *token; /* of the input: "MaxResults", "NextToken" */
	const char *next_token;    /* of the answer */
};

struct api_service {
	const char *name;         /* in AWS CLI and in the endpoint: "cloudhsmv2" */
	const char *event_source; /* in the record of calls: "cloudhsm.amazonaws.com" */
	const char *target;       /* before the operation in the header X-Amz-Target */
	const char *message;      /* the member of an error that has its text */
	const struct api_group *const *groups;
	size_t n_groups;
	const char *(*exception_name)(enum error_code code); /* as api_exception_name */
	struct api_paging paging;
};
extern const struct api_service api_cloudhsm, api_cloudhsmv2, api_kms;

/* NULL if the service has no operation of that name. */
const struct api_operation *api_operation_find(const struct api_service *service, const char *name);

#endif
