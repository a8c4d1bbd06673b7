/* Implements the menu items that describe slots, tokens, sessions, and mechanisms. */
#include "commands/classic/ckdemo/demo.h"

#include <inttypes.h>
#include <stdlib.h>

static const char *description_of(const struct luna_slot *slot)
{
	return slot->is_group ? "HA Virtual Card Slot" : "LunaNet Slot";
}

static int print_slots(
    const struct demo *demo, struct luna_slot **slots, size_t *count, struct error *err)
{
	int rc = luna_slots(demo->store, host_luna_client(), slots, count, err);

	if (rc == 0)
		reply_print(demo->reply, "\nSlots available:\n");
	for (size_t i = 0; rc == 0 && i < *count; i++)
		reply_print(demo->reply, " slot#%zu - %s\n", i + 1, description_of(&(*slots)[i]));
	return rc;
}

void ask_slot(struct demo *demo, struct form *form)
{
	struct luna_slot *slots = NULL;
	size_t count = 0, number;

	if (print_slots(demo, &slots, &count, &demo->fatal_error) != 0)
		return;
	number = (size_t)ask_number(demo, "Select a slot: ", 0, UINT32_MAX);
	if (number >= 1 && number <= count)
		form->slot = slots[number - 1];
	free(slots);
}

int demo_check_slot(const struct form *form, struct error *err)
{
	if (form->slot.serial != 0)
		return 0;
	return luna_refuse(err, LUNA_CKR_SLOT_ID_INVALID,
	    "client %s has no such slot; run 'localhsm status' to list the partitions, or 'client "
	    "assignPartition' in lunash to assign one",
	    host_luna_client());
}

int demo_partition(const struct demo *demo, const struct form *form,
    struct luna_partition *partition, struct error *err)
{
	int rc = demo_check_slot(form, err);

	return rc == 0 ? luna_slot_partition(
			     demo->store, host_luna_client(), &form->slot, partition, err)
		       : rc;
}

static int list_mechanisms(struct demo *demo, struct form *form, struct error *err)
{
	struct luna_partition partition;
	int rc = demo_partition(demo, form, &partition, err);

	for (const struct luna_mechanism *at = luna_mechanisms; rc == 0 && at->name; at++) {
		if (luna_supports(&partition, at))
			reply_print(demo->reply, " 0x%08" PRIx32 " - %s\n", at->number, at->name);
	}
	return rc;
}

static void ask_mechanism_number(struct demo *demo, struct form *form)
{
	ask_slot(demo, form);
	form->number = (uint64_t)ask_number(demo, "Enter mechanism number: ", 0, UINT32_MAX);
}

static int show_mechanism(struct demo *demo, struct form *form, struct error *err)
{
	const struct luna_mechanism *mechanism = luna_mechanisms;
	const struct luna_key_sizes *sizes;
	struct luna_partition partition;
	int rc = demo_partition(demo, form, &partition, err);

	if (rc != 0)
		return rc;
	while (mechanism->name && mechanism->number != form->number)
		mechanism++;
	if (!mechanism->name || !luna_supports(&partition, mechanism))
		return luna_refuse(err, LUNA_CKR_MECHANISM_INVALID,
		    "this mechanism isn't available; use menu item 8 to list the mechanisms");
	sizes = mechanism->functions == LUNA_DIGESTS ? NULL : luna_key_sizes(mechanism->key_type);
	reply_print(demo->reply,
	    "Mechanism: %s\nMin Key Size: %u\nMax Key Size: %u\nFlags: 0x%08x\n", mechanism->name,
	    sizes ? sizes->min : 0, sizes ? sizes->max : 0, mechanism->functions);
	return 0;
}

static int show_library(struct demo *demo, struct form *form UNUSED, struct error *err UNUSED)
{
	reply_print(demo->reply,
	    "Cryptoki Version: 2.20\nLibrary: Chrystoki\nLibrary Version: " LUNA_SOFTWARE "\n");
	return 0;
}

static int show_slot(struct demo *demo, struct form *form, struct error *err)
{
	struct luna_partition partition = {0};
	int rc = demo_partition(demo, form, &partition, err);

	if (rc == 0)
		reply_print(demo->reply, "Description: %s\nFirmware Version: %s\n",
		    description_of(&form->slot), luna_firmware_name(partition.appliance.firmware));
	return rc;
}

static int show_token(struct demo *demo, struct form *form, struct error *err)
{
	struct luna_partition partition = {0};
	uint64_t count = 0, used = 0;
	int rc = demo_partition(demo, form, &partition, err);

	if (rc == 0)
		rc = luna_partition_usage(demo->store, &partition, &count, &used, err);
	if (rc != 0)
		return rc;
	reply_print(demo->reply, "Label: %s\nModel: %s\nSerial Number: %" PRIu64 "\n",
	    form->slot.label, form->slot.is_group ? "LunaVirtual" : "LunaSA", form->slot.serial);
	reply_print(demo->reply,
	    "Objects: %" PRIu64 "\nTotal Memory: %" PRIu64 "\nFree Memory: %" PRIu64 "\n", count,
	    partition.size, partition.size - used);
	return 0;
}

static int show_session(struct demo *demo, struct form *form UNUSED, struct error *err)
{
	static const char *const states[] = {
	    [LUNA_SO] = "SO_FUNCTIONS",
	    [LUNA_CRYPTO_OFFICER] = "USER_FUNCTIONS",
	    [LUNA_CRYPTO_USER] = "USER_FUNCTIONS",
	    [LUNA_AUDITOR] = "AUDIT_FUNCTIONS",
	};
	struct luna_session_info info;
	int rc = luna_session_info(demo->session, &info, err);

	if (rc == 0)
		reply_print(demo->reply, "Token: %s\nState: CKS_RW_%s\nConnected Partitions: %zu\n",
		    demo->sessions[demo->selected].slot.label,
		    info.is_logged_in ? states[info.role] : "PUBLIC_SESSION", info.n_members);
	return rc;
}

static int list_slots(struct demo *demo, struct form *form UNUSED, struct error *err)
{
	struct luna_slot *slots = NULL;
	size_t count = 0;
	int rc = print_slots(demo, &slots, &count, err);

	free(slots);
	return rc;
}

const struct entry info_entries[] = {
    {8, "Mechanism List", ask_slot, list_mechanisms, .is_sessionless = true},
    {9, "Mechanism Info", ask_mechanism_number, show_mechanism, .is_sessionless = true},
    {10, "Get Info", NULL, show_library, .is_sessionless = true},
    {11, "Slot Info", ask_slot, show_slot, .is_sessionless = true},
    {12, "Token Info", ask_slot, show_token, .is_sessionless = true},
    {13, "Session Info", NULL, show_session},
    {14, "Get Slot List", NULL, list_slots, .is_sessionless = true},
    {0},
};
