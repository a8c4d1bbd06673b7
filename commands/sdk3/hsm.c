/* Prints HSM and partition information, and saves HSM certificates, for both Client SDK 3 tools. */
#include "commands/sdk3/hsm.h"

#include "base/files.h"
#include "base/guess.h"
#include "localhsm/hsm-rules.h"

#include <inttypes.h>
#include <stdlib.h>

const char *sdk3_user_type(const struct hsm_user *user)
{
	if (user->role == ROLE_ADMIN)
		return user->id == 1 ? "PCO" : "CO";
	if (user->role == ROLE_UNACTIVATED_ADMIN)
		return "PRECO";
	return user->role == ROLE_APPLIANCE_USER ? "AU" : "CU";
}

const char *sdk3_yes_no(bool value)
{
	return value ? "YES" : "NO";
}

#define ROW "        %-21s:"

/*
 * Memory and temperature aren't simulated, so their values are copied from an example in AWS's
 * documentation.
 */
static void print_hardware(struct reply *reply, const struct hsm_info *info)
{
	const char *minor = info->firmware_version_minor;
	const char padded[] = {'0', minor[0], '\0'};
	const struct {
		int blank_lines; /* Number of blank lines to print before the row. */
		const char *label, *value;
	} rows[] = {
	    {0, "Label", "cavium"},
	    {0, "Model", info->model},
	    {1, "Serial Number", info->serial_number},
	    {0, "HSM Flags", "0"},
	    {0, "FIPS state", info->fips_state},
	    {1, "Manufacturer ID", ""},
	    {0, "Device ID", "10"},
	    {0, "Class Code", "100000"},
	    {0, "System vendor ID", "177D"},
	    {0, "SubSystem ID", "10"},
	    {2, "TotalPublicMemory", "560596"},
	    {0, "FreePublicMemory", "294568"},
	    {0, "TotalPrivateMemory", "0"},
	    {0, "FreePrivateMemory", "0"},
	    {1, "Hardware Major", info->hardware_version_major},
	    {0, "Hardware Minor", info->hardware_version_minor},
	    {1, "Firmware Major", info->firmware_version_major},
	    {0, "Firmware Minor", minor[1] == '\0' ? padded : minor},
	    {1, "Temperature", "56 C"},
	    {1, "Build Number", info->firmware_build_number},
	    {1, "Firmware ID", info->firmware_id},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
		for (int j = 0; j < rows[i].blank_lines; j++)
			reply_print(reply, "\n");
		reply_print(reply, ROW "%s\n", rows[i].label, rows[i].value);
	}
}

int sdk3_print_hsm_info(struct reply *reply, struct connection *connection, struct error *err)
{
	struct hsm_info *infos = NULL;
	size_t count = 0;
	int rc = client_hsm_info(connection, &infos, &count, err);

	if (rc == 0 && count > 0)
		print_hardware(reply, infos);
	free(infos);
	return rc;
}

int sdk3_print_partition_info(struct reply *reply, struct connection *connection, struct error *err)
{
	struct hsm_status status;
	int rc = hsm_get_status(connection, &status, err);

	if (rc != 0)
		return rc;
	reply_print(reply, ROW "%s\n", "name", status.hsm_id);
	reply_print(reply, ROW "%" PRIu64 "\n", "MaxUsers", hsm_limits(status.type)->users);
	reply_print(reply, ROW "%zu\n", "OccupiedUsers", status.users);
	reply_print(reply, ROW "%" PRIu64 "\n", "MaxKeys", hsm_limits(status.type)->keys);
	reply_print(reply, ROW "%" PRIu64 "\n", "OccupiedKeys", status.keys);
	reply_print(reply, ROW "%zu\n", "SessionCount", status.logins);
	reply_print(reply, ROW "%u\n", "Node ID", status.node);
	for (int i = 0; i < SDK3_CO_SERVICES; i++)
		reply_print(reply, "        MValue[%10s]   :%u\n", sdk3_services[i].help,
		    status.quorum[sdk3_service(i)]);
	if (status.counts_reserved)
		reply_print(reply,
		    "        Note: OccupiedKeys includes capacity that other sessions have "
		    "reserved for session keys, because localhsm's 'logs' setting is 'changes'.\n");
	return 0;
}

const struct option_choice sdk3_certificates[SDK3_CERTIFICATES] = {
    [HSM_MANUFACTURER_ROOT] = {"1", "manufacturer root"},
    [HSM_MANUFACTURER_HARDWARE] = {"2", "manufacturer hardware"},
    [HSM_CUSTOMER_ROOT] = {"4", "customer root"},
    [HSM_CLUSTER_BY_CUSTOMER] = {"8", "cluster, signed by the customer root"},
    [HSM_CLUSTER_BY_MANUFACTURER] = {"16", "cluster, chained to the manufacturer root"},
};

int sdk3_save_certificate(
    struct connection *connection, int choice, const char *path, struct error *err)
{
	struct bytes pem = BYTES_INIT;
	int rc = hsm_get_certificate(connection, (enum hsm_certificate)choice, &pem, err);

	if (rc == 0)
		rc = file_write(path, pem.data, pem.len, 0666 | FILE_ALLOW_IN_PLACE, NULL, err);
	bytes_done(&pem);
	if (rc == 0 && (choice == HSM_MANUFACTURER_ROOT || choice == HSM_MANUFACTURER_HARDWARE))
		guess_record(GUESS_CMU_CERTIFICATES);
	return rc;
}
