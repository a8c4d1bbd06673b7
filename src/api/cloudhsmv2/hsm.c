/* Operations on HSMs. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"

/* CreateHsm */

static const struct api_member create_hsm_members[] = {
    {"ClusterId", &shape_text, true},
    {"AvailabilityZone", &shape_text, true},
    {"IpAddress", &shape_text, false},
};

static const struct reply_node hsm_members[] = {{"Hsm", REPLY_OBJECT, 0, hsm_fields, HSM_FIELDS}};
ANSWER(create_hsm, hsm_members);

static int create_hsm(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct hsm_view hsm;
	int rc = estate_create_hsm(estate, input_text(input, "ClusterId"),
	    input_text(input, "AvailabilityZone"), input_text(input, "IpAddress"), &hsm, err);

	if (rc == 0)
		output_hsm(answer, "Hsm", &hsm);
	return rc;
}

/* DeleteHsm */

static const struct api_member delete_hsm_members[] = {
    {"ClusterId", &shape_text, true},
    {"HsmId", &shape_text, false},
    {"EniId", &shape_text, false},
    {"EniIp", &shape_text, false},
};

static const struct reply_node hsm_id_members[] = {{.name = "HsmId", .type = REPLY_STRING}};
ANSWER(delete_hsm, hsm_id_members);

static int delete_hsm(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char deleted[RESOURCE_ID_MAX + 1];
	int rc =
	    estate_delete_hsm(estate, input_text(input, "ClusterId"), input_text(input, "HsmId"),
		input_text(input, "EniId"), input_text(input, "EniIp"), deleted, err);

	if (rc == 0)
		json_write_text(answer, "HsmId", deleted);
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateHsm", false, INPUT(create_hsm_members), create_hsm, &cloudhsmv2_create_hsm_answer},
    {"DeleteHsm", false, INPUT(delete_hsm_members), delete_hsm, &cloudhsmv2_delete_hsm_answer},
};
const struct api_group hsm_operations = {operations, ARRAY_LENGTH(operations)};
