/* Shapes of members that several operations have. */
#include "api/kms/private.h"

#define SMALL 4096
#define LARGE 6144

const struct api_shape kms_key_name = {.type = JSON_STRING, .min = 1, .max = 2048};
const struct api_shape kms_flag = {.type = JSON_BOOL};
const struct api_shape kms_any_text = {.type = JSON_STRING};
const struct api_shape kms_description = {.type = JSON_STRING, .max = 8192};
const struct api_shape kms_store_id = {.type = JSON_STRING, .min = 1, .max = 64};
const struct api_shape kms_message = {
    .type = JSON_STRING, .min = 1, .max = SMALL, .flags = API_BLOB | API_SECRET};
const struct api_shape kms_plaintext = {
    .type = JSON_STRING, .min = 1, .max = SMALL, .flags = API_BLOB | API_SECRET};
const struct api_shape kms_message_type = {
    .type = JSON_STRING, .words = (const char *const[]){"RAW", "DIGEST", "EXTERNAL_MU", NULL}};
const struct api_shape kms_signature = {
    .type = JSON_STRING, .min = 1, .max = LARGE, .flags = API_BLOB};
const struct api_shape kms_ciphertext = {
    .type = JSON_STRING, .min = 1, .max = LARGE, .flags = API_BLOB};
const struct api_shape kms_context = {.type = JSON_OBJECT, .elements = &kms_any_text};
const struct api_shape kms_limit = {.type = JSON_NUMBER, .min = 1, .max = 1000};
const struct api_shape kms_marker = {.type = JSON_STRING, .min = 1, .max = 1024};

static int refuse_recipient(const struct json *value UNUSED, struct error *err)
{
	return kms_refuse_missing("Recipient is", err);
}

const struct api_shape kms_recipient = {.type = JSON_OBJECT, .check = refuse_recipient};
