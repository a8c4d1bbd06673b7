/* The members of plan's answer, which are also those of plan.json. */
#include "commands/localhsm/plan-reply.h"

#include "lab/verdict.h"

#include "localhsm/key-table.h"

#define STRING(member)                                                                             \
	{                                                                                          \
		.name = (member), .type = REPLY_STRING                                             \
	}
#define NUMBER(member)                                                                             \
	{                                                                                          \
		.name = (member), .type = REPLY_NUMBER                                             \
	}
#define BOOL(member)                                                                               \
	{                                                                                          \
		.name = (member), .type = REPLY_BOOL                                               \
	}
#define DECISION STRING("route"), STRING("reason"), OPTIONAL_STRING("guess")

static const struct reply_node text_node = STRING("");

#define TYPE_OF_BOOL REPLY_BOOL
#define TYPE_OF_NUMBER REPLY_NUMBER
#define TYPE_OF_TEXT REPLY_STRING
#define TYPE_OF_HEX REPLY_STRING
#define TYPE_OF_WORD REPLY_STRING
#define ATTRIBUTE(constant, value, field, kind, pkcs11, traits)                                    \
	{(field), TYPE_OF_##kind, REPLY_OPTIONAL},
static const struct reply_node attribute_fields[] = {EACH_PRINTED_ATTRIBUTE(ATTRIBUTE)};

#define LISTED(flags)                                                                              \
	{"attributes", REPLY_OBJECT, (flags), attribute_fields, ARRAY_LENGTH(attribute_fields)},   \
	    {"sharees", REPLY_ARRAY, (flags), &text_node, 1},                                      \
	    {"manage-quorum", REPLY_NUMBER, REPLY_OPTIONAL},                                       \
	    {"use-quorum", REPLY_NUMBER, REPLY_OPTIONAL},                                          \
	    OPTIONAL_STRING("destination-reference"), OPTIONAL_STRING("may-be-same-as")

static const struct reply_node other_key_fields[] = {
    STRING("key-reference"),
    STRING("label"),
    OPTIONAL_STRING("owner"),
    OPTIONAL_STRING("key-type"),
    OPTIONAL_STRING("class"),
    LISTED(REPLY_OPTIONAL),
};
static const struct reply_node other_key_node = OBJECT_NODE("", other_key_fields);
static const struct reply_node other_user_fields[] = {STRING("username"), STRING("role")};
static const struct reply_node other_user_node = OBJECT_NODE("", other_user_fields);
static const struct reply_node tag_fields[] = {STRING("key"), STRING("value")};
static const struct reply_node tag_node = OBJECT_NODE("", tag_fields);

static const struct reply_node quorum_fields[] = {
    NUMBER("user"), NUMBER("quorum"), NUMBER("cluster")};
static const struct reply_node source_fields[] = {
    STRING("cluster-id"),
    STRING("region"),
    STRING("hsm-type"),
    STRING("mode"),
    NUMBER("hsms"),
    {"quorum-values", REPLY_OBJECT, REPLY_OPTIONAL, quorum_fields, ARRAY_LENGTH(quorum_fields)},
    BOOL("twin"),
    OPTIONAL_STRING("certificate-sha256"),
    {"presumed", REPLY_ARRAY, REPLY_OPTIONAL, &text_node, 1},
    OPTIONAL_STRING("lists-date"),
};
static const struct reply_node destination_fields[] = {
    STRING("kind"),
    OPTIONAL_STRING("cluster-id"),
    STRING("region"),
    OPTIONAL_STRING("hsm-type"),
    OPTIONAL_STRING("mode"),
    {"hsms", REPLY_NUMBER, REPLY_OPTIONAL},
    {"rehearsal-subnet-ids", REPLY_ARRAY, REPLY_OPTIONAL, &text_node, 1},
    {"backup-retention-days", REPLY_NUMBER, REPLY_OPTIONAL},
    {"tags", REPLY_ARRAY, REPLY_OPTIONAL, &tag_node, 1},
    {"quorum-values", REPLY_OBJECT, REPLY_OPTIONAL, quorum_fields, ARRAY_LENGTH(quorum_fields)},
    {"twin", REPLY_BOOL, REPLY_OPTIONAL},
    OPTIONAL_STRING("certificate-sha256"),
    {"presumed", REPLY_ARRAY, REPLY_OPTIONAL, &text_node, 1},
    {"other-users", REPLY_ARRAY, REPLY_OPTIONAL, &other_user_node, 1},
    {"other-keys", REPLY_ARRAY, REPLY_OPTIONAL, &other_key_node, 1},
};
static const struct reply_node extra_hsm_fields[] = {STRING("availability-zone")};

static const struct reply_node left_fields[] = {NUMBER("keys"), DECISION};
static const struct reply_node left_node = OBJECT_NODE("", left_fields);
static const struct reply_node verdict_fields[] = {
    STRING("summary"),
    NUMBER("source-keys"),
    NUMBER("selected-keys"),
    NUMBER("moving-keys"),
    LIST_NODE("left", &left_node),
    LIST_NODE("method", &text_node),
    LIST_NODE("destination", &text_node),
    LIST_NODE("first", &text_node),
    LIST_NODE("split", &text_node),
    LIST_NODE("present", &text_node),
    LIST_NODE("lost", &text_node),
    LIST_NODE("downtime", &text_node),
    LIST_NODE("way-back", &text_node),
    LIST_NODE("presumed", &text_node),
    LIST_NODE("unknown", &text_node),
    LIST_NODE("guesses", &text_node),
    LIST_NODE("not-checked", &text_node),
    LIST_NODE("cut-over", &text_node),
};

static const struct reply_node gap_fields[] = {
    OPTIONAL_STRING("cluster-id"), STRING("what"), STRING("reason")};
static const struct reply_node gap_node = OBJECT_NODE("", gap_fields);

static const struct reply_node route_fields[] = {STRING("route"), NUMBER("keys")};
static const struct reply_node route_node = OBJECT_NODE("", route_fields);

static const struct reply_node key_fields[] = {
    STRING("key-reference"),
    STRING("label"),
    STRING("owner"),
    DECISION,
    STRING("key-type"),
    STRING("class"),
    OPTIONAL_STRING("new-label"),
    {"approvals", REPLY_NUMBER, REPLY_OPTIONAL},
    OPTIONAL_STRING("key-spec"),
    OPTIONAL_STRING("key-usage"),
    OPTIONAL_STRING("private-key"),
    LISTED(0),
    {"label-taken-by", REPLY_ARRAY, REPLY_OPTIONAL, &text_node, 1},
};
static const struct reply_node key_node = OBJECT_NODE("", key_fields);

static const struct reply_node user_fields[] = {STRING("username"), STRING("role"), DECISION,
    BOOL("mfa"), BOOL("quorum"), BOOL("logs-in"), BOOL("approves")};
static const struct reply_node user_node = OBJECT_NODE("", user_fields);

static const struct reply_node members[] = {
    VERDICT_FIELDS,
    NUMBER("format"),
    STRING("date"),
    BOOL("complete"),
    BOOL("all-keys-move"),
    OBJECT_NODE("source", source_fields),
    OBJECT_NODE("destination", destination_fields),
    {"extra-hsm", REPLY_OBJECT, REPLY_OPTIONAL, extra_hsm_fields, ARRAY_LENGTH(extra_hsm_fields)},
    LIST_NODE("iam-actions", &text_node),
    LIST_NODE("optional-iam-actions", &text_node),
    OBJECT_NODE("verdict", verdict_fields),
    {"gaps", REPLY_ARRAY, REPLY_OPTIONAL, &gap_node, 1},
    {"remarks", REPLY_ARRAY, REPLY_OPTIONAL, &gap_node, 1},
    LIST_NODE("routes", &route_node),
    LIST_NODE("keys", &key_node),
    LIST_NODE("other-keys", &other_key_node),
    LIST_NODE("users", &user_node),
};
const struct reply_node plan_reply = OBJECT_NODE("", members);
