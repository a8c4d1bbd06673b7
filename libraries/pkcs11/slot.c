/*
 * This file describes slots and tokens. Each configured cluster appears as one slot with one token.
 */
#include "libraries/pkcs11/module.h"

#include "base/guess.h"
#include "libraries/pkcs11/slot-id.h"
#include "libraries/pkcs11/watch.h"
#include "localhsm/client.h"
#include "localhsm/config.h"

#include <stdlib.h>
#include <string.h>

/* The default token label, which is the same for all HSM types. */
#define TOKEN_LABEL "hsm1"
#define PIN_MIN 8
#define PIN_MAX 32

void slot_fill_text(unsigned char *field, size_t size, const char *text)
{
	size_t len = strnlen(text, size);

	memset(field, ' ', size);
	memcpy(field, text, len);
}

struct result slot_find(CK_SLOT_ID id, size_t *slot)
{
	if (slot_index(id) >= module.application.n_clusters)
		return refuse(CKR_SLOT_ID_INVALID,
		    "No slot has the ID 0x%lx" FIX
		    "Get slot IDs from C_GetSlotList. Slot IDs are not indexes. The first slot's "
		    "ID is 0x%lx. For SunPKCS11, set slotListIndex instead of slot",
		    id, slot_id(0));
	*slot = slot_index(id);
	return RESULT_OK;
}

struct result slot_info(CK_SLOT_INFO *info)
{
	*info = (CK_SLOT_INFO){.flags = CKF_TOKEN_PRESENT | CKF_HW_SLOT};
	slot_fill_text(info->slotDescription, sizeof(info->slotDescription), TOKEN_LABEL);
	slot_fill_text(info->manufacturerID, sizeof(info->manufacturerID), "CloudHSM");
	return RESULT_OK;
}

/*
 * The 'cluster hsm-info' command reports the HSM model as "LIQUIDSECURITY2 LS2-G-AXI-M", but
 * C_GetTokenInfo reports the same model as "LS2".
 */
#define HSM2_INFO "LIQUIDSECURITY2"
#define HSM2_MODEL "LS2"

/* Copies an HSM's vendor, model, serial number, and versions into the token information. */
static void describe(const struct hsm_info *hsm, CK_TOKEN_INFO *info)
{
	slot_fill_text(info->manufacturerID, sizeof(info->manufacturerID), hsm->vendor);
	slot_fill_text(info->model, sizeof(info->model),
	    strncmp(hsm->model, HSM2_INFO, strlen(HSM2_INFO)) == 0 ? HSM2_MODEL : hsm->model);
	slot_fill_text(info->serialNumber, sizeof(info->serialNumber), hsm->serial_number);
	info->hardwareVersion.major = (unsigned char)strtoul(hsm->hardware_version_major, NULL, 10);
	info->hardwareVersion.minor = (unsigned char)strtoul(hsm->hardware_version_minor, NULL, 10);
	info->firmwareVersion.major = (unsigned char)strtoul(hsm->firmware_version_major, NULL, 10);
	info->firmwareVersion.minor = (unsigned char)strtoul(hsm->firmware_version_minor, NULL, 10);
}

/*
 * Returns the token's label. We assume that AWS always uses "hsm1" (TOKEN_LABEL), but it might use
 * the cluster ID instead. The user can configure localhsm to simulate either behavior. If the
 * client configuration has no cluster ID, the label is always "hsm1".
 */
static const char *token_label(size_t slot)
{
	const char *cluster_id = config_cluster_id(module.application.host.config, slot);

	return cluster_id[0] == '\0' || guess_holds(GUESS_PKCS11_TOKEN_LABEL) ? TOKEN_LABEL
									      : cluster_id;
}

struct result slot_token_info(size_t slot, CK_TOKEN_INFO *info)
{
	struct error err = ERROR_INIT;
	struct hsm_info *hsms = NULL;
	size_t count = 0;

	if (client_hsm_info(module.application.clusters[slot].connection, &hsms, &count, &err) != 0)
		return refuse_error(&err);
	*info = (CK_TOKEN_INFO){
	    .flags = CKF_RNG | CKF_LOGIN_REQUIRED | CKF_TOKEN_INITIALIZED,
	    .ulMaxSessionCount = SESSIONS_MAX,
	    .ulSessionCount = CK_UNAVAILABLE_INFORMATION,
	    .ulMaxRwSessionCount = SESSIONS_MAX,
	    .ulRwSessionCount = CK_UNAVAILABLE_INFORMATION,
	    .ulMaxPinLen = PIN_MAX,
	    .ulMinPinLen = PIN_MIN,
	    .ulTotalPublicMemory = CK_UNAVAILABLE_INFORMATION,
	    .ulFreePublicMemory = CK_UNAVAILABLE_INFORMATION,
	    .ulTotalPrivateMemory = CK_UNAVAILABLE_INFORMATION,
	    .ulFreePrivateMemory = CK_UNAVAILABLE_INFORMATION,
	};
	slot_fill_text(info->label, sizeof(info->label), token_label(slot));
	watch_token_label(token_label(slot));
	slot_fill_text(info->utcTime, sizeof(info->utcTime), "");
	if (count > 0)
		describe(&hsms[0], info);
	free(hsms);
	return RESULT_OK;
}
