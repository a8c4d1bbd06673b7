/* Implements the menu items that administer and test the HSM. */
#include "commands/classic/ckdemo/demo.h"

#include "base/guess.h"

#include <string.h>

static void ask_token(struct demo *demo, struct form *form)
{
	ask_slot(demo, form);
	reply_print(demo->reply, "This erases all partitions of the HSM.\n");
	(void)ask_text(demo, "Enter HSM label    : ", &form->second_text);
	ask_pin(demo, "Enter SO PIN       : ", &form->text);
}

static int init_token(struct demo *demo, struct form *form, struct error *err)
{
	struct luna_partition partition = {0};
	int rc = demo_partition(demo, form, &partition, err);

	if (rc != 0)
		return rc;
	if (form->slot.is_group)
		return luna_refuse(err, LUNA_CKR_FUNCTION_NOT_SUPPORTED,
		    "an HA group has no security officer; select the slot of one of its "
		    "partitions");
	guess_record(GUESS_CKDEMO_SO);
	rc = luna_hsm_init(demo->store, partition.appliance.serial, secret_text(&form->second_text),
	    &form->text, NULL, err);
	return rc == ERR_LUNA_INPUT ? luna_refuse(err, LUNA_CKR_ARGUMENTS_BAD, "%s", err->text)
				    : rc;
}

static void ask_new_pin(struct demo *demo, struct form *form)
{
	ask_pin(demo, "Enter new PIN      : ", &form->text);
}

static int init_pin(struct demo *demo, struct form *form, struct error *err)
{
	guess_record(GUESS_CKDEMO_SO);
	return luna_session_init_pin(demo->session, &form->text, err);
}

static int refuse_reset(struct demo *demo UNUSED, struct form *form UNUSED, struct error *err)
{
	return luna_refuse(err, LUNA_CKR_FUNCTION_NOT_SUPPORTED,
	    "a factory reset requires the appliance's serial console; run 'hsm factoryReset' in "
	    "lunash");
}

/* Checks SHA-256 against a NIST test vector, and checks that two random blocks differ. */
static int self_test(struct demo *demo, struct form *form, struct error *err)
{
	static const char known[] =
	    "\xba\x78\x16\xbf\x8f\x01\xcf\xea\x41\x41\x40\xde\x5d\xae\x22\x23"
	    "\xb0\x03\x61\xa3\x96\x17\x7a\x9c\xb4\x10\xff\x61\xf2\x00\x15\xad";
	const struct luna_call call = {.mechanism = "CKM_SHA256", .data = "abc", .len = 3};
	unsigned char blocks[2][16];
	int rc = luna_digest(demo->session, &call, &form->out, err);

	if (rc == 0)
		rc = luna_random(demo->session, blocks, sizeof(blocks), err);
	if (rc != 0)
		return rc;
	if (form->out.len != sizeof(known) - 1 ||
	    memcmp(form->out.data, known, form->out.len) != 0 ||
	    memcmp(blocks[0], blocks[1], sizeof(blocks[0])) == 0)
		return luna_refuse(err, LUNA_CKR_DEVICE_ERROR,
		    "the self-test failed; check your OpenSSL installation");
	reply_print(demo->reply, "SHA-256 and the random number generator passed.\n");
	return 0;
}

const struct entry hsm_entries[] = {
    {6, "Init Token", ask_token, init_token, .is_sessionless = true},
    {7, "Init PIN", ask_new_pin, init_pin},
    {18, "Factory Reset", NULL, refuse_reset, .is_sessionless = true},
    {90, "Self Test", NULL, self_test},
    {0},
};
