/* The names that CloudHSM's audit log has for opcodes, responses, users and kinds of entries. */
#include "partition/audit-names.h"

#include <string.h>

/*
 * Where the number of an opcode is not known, only its name is printed. Names that begin with
 * LOCALHSM_ stand for commands of which it is not known what the service writes.
 */
static const struct {
	const char *text;
	enum audit_log_type type;
	const char *change; /* see audit_opcode_change */
} opcodes[AUDIT_OPCODES] = {
    [AUDIT_INIT_TOKEN] = {"CN_INIT_TOKEN (0x1)", AUDIT_MINIMAL},
    [AUDIT_GEN_PSWD_ENC_KEY] = {"CN_GEN_PSWD_ENC_KEY (0x1d)", AUDIT_MINIMAL},
    [AUDIT_CREATE_APPLIANCE_USER] = {"CN_CREATE_APPLIANCE_USER (0xfc)", AUDIT_USER_DETAILS},
    [AUDIT_INIT_DONE] = {"CN_INIT_DONE (0x95)", AUDIT_MINIMAL},
    [AUDIT_LOGIN] = {"CN_LOGIN (0xd)", AUDIT_USER_DETAILS},
    [AUDIT_LOGOUT] = {"CN_LOGOUT (0xe)", AUDIT_USER_DETAILS},
    [AUDIT_CLOSE_SESSION] = {"CN_CLOSE_SESSION", AUDIT_USER_DETAILS},
    [AUDIT_CREATE_USER] = {"CN_CREATE_USER (0x3)", AUDIT_USER_DETAILS, "user created"},
    [AUDIT_CREATE_CO] = {"CN_CREATE_CO (0x4)", AUDIT_USER_DETAILS, "admin created"},
    [AUDIT_DELETE_USER] = {"CN_DELETE_USER (0xa1)", AUDIT_USER_DETAILS, "user deleted"},
    [AUDIT_CHANGE_PSWD] = {"CN_CHANGE_PSWD (0x9)", AUDIT_USER_DETAILS, "password changed"},
    [AUDIT_SET_M_VALUE] = {"CN_SET_M_VALUE", AUDIT_USER_DETAILS, "quorum value set"},
    [AUDIT_GET_TOKEN] = {"CN_GET_TOKEN", AUDIT_USER_DETAILS, "quorum token made"},
    [AUDIT_APPROVE_TOKEN] = {"CN_APPROVE_TOKEN", AUDIT_USER_DETAILS, "approval used"},
    [AUDIT_DELETE_TOKEN] = {"CN_DELETE_TOKEN", AUDIT_USER_DETAILS, "quorum token deleted"},
    [AUDIT_GENERATE_KEY] = {"CN_GENERATE_KEY (0x17)", AUDIT_KEY_DETAILS, "key generated"},
    [AUDIT_GENERATE_KEY_PAIR] = {"CN_GENERATE_KEY_PAIR (0x19)", AUDIT_KEY_DETAILS,
	"key of a pair generated"},
    [AUDIT_CREATE_OBJECT] = {"CN_CREATE_OBJECT", AUDIT_KEY_DETAILS, "public key imported"},
    [AUDIT_MODIFY_OBJECT] = {"CN_MODIFY_OBJECT", AUDIT_KEY_DETAILS, "attributes of a key changed"},
    [AUDIT_DESTROY_OBJECT] = {"CN_DESTROY_OBJECT (0x11)", AUDIT_KEY_DETAILS, "session key deleted"},
    [AUDIT_TOMBSTONE_OBJECT] = {"CN_TOMBSTONE_OBJECT", AUDIT_KEY_DETAILS, "key deleted"},
    [AUDIT_SHARE_OBJECT] = {"CN_SHARE_OBJECT (0x12)", AUDIT_KEY_DETAILS,
	"sharing of a key changed"},
    [AUDIT_WRAP_KEY] = {"CN_WRAP_KEY (0x1a)", AUDIT_KEY_DETAILS, "key wrapped"},
    [AUDIT_UNWRAP_KEY] = {"CN_UNWRAP_KEY (0x1b)", AUDIT_KEY_DETAILS, "key unwrapped"},
    [AUDIT_NIST_AES_WRAP] = {"CN_NIST_AES_WRAP (0x1e)", AUDIT_KEY_DETAILS},
    [AUDIT_EXTRACT_MASKED_OBJECT] = {"CN_EXTRACT_MASKED_OBJECT_USER (0xf0)", AUDIT_KEY_DETAILS},
    [AUDIT_INSERT_MASKED_OBJECT] = {"CN_INSERT_MASKED_OBJECT_USER (0xf1)", AUDIT_KEY_DETAILS,
	"key replicated"},
    [AUDIT_REGISTER_PUBLIC_KEY] = {"LOCALHSM_REGISTER_PUBLIC_KEY", AUDIT_USER_DETAILS,
	"public key registered"},
    [AUDIT_CERT_REGISTER] = {"LOCALHSM_REGISTER_TRUST_ANCHOR", AUDIT_USER_DETAILS,
	"trust anchor registered"},
    [AUDIT_CERT_DEREGISTER] = {"LOCALHSM_DEREGISTER_TRUST_ANCHOR", AUDIT_USER_DETAILS,
	"trust anchor deregistered"},
    [AUDIT_SET_POLICY] = {"LOCALHSM_SET_MTLS_ENFORCEMENT", AUDIT_USER_DETAILS,
	"enforcement of mutual TLS changed"},
    [AUDIT_REGISTER_MFA] = {"LOCALHSM_REGISTER_MFA", AUDIT_USER_DETAILS,
	"second factor registered"},
    [AUDIT_DEREGISTER_MFA] = {"LOCALHSM_DEREGISTER_MFA", AUDIT_USER_DETAILS,
	"second factor deregistered"},
    [AUDIT_EXTRACT_USER] = {"LOCALHSM_EXTRACT_USER", AUDIT_USER_DETAILS},
    [AUDIT_IMPORT_KEY] = {"CN_UNWRAP_KEY (0x1b)", AUDIT_KEY_DETAILS, "key imported in clear"},
    [AUDIT_DERIVE_KEY] = {"CN_GENERATE_KEY (0x17)", AUDIT_KEY_DETAILS, "key derived"},
    [AUDIT_BACKUP_BEGIN] = {"CN_BACKUP_BEGIN", AUDIT_BACKUP_RESTORE},
    [AUDIT_BACKUP_END] = {"CN_BACKUP_END", AUDIT_BACKUP_RESTORE},
    [AUDIT_RESTORE_BEGIN] = {"CN_RESTORE_BEGIN", AUDIT_BACKUP_RESTORE},
    [AUDIT_RESTORE_END] = {"CN_RESTORE_END", AUDIT_BACKUP_RESTORE},
};

/*
 * Describes events for people. An opcode that isn't listed is described by its 'change', which can't
 * be reworded because it is a value in the JSON output of 'localhsm report'.
 */
static const char *const actions[AUDIT_OPCODES] = {
    [AUDIT_INIT_TOKEN] = "HSM initialization started",
    [AUDIT_GEN_PSWD_ENC_KEY] = "password encryption key generated",
    [AUDIT_CREATE_APPLIANCE_USER] = "appliance user created",
    [AUDIT_INIT_DONE] = "HSM initialization finished",
    [AUDIT_LOGIN] = "login",
    [AUDIT_LOGOUT] = "logout",
    [AUDIT_CLOSE_SESSION] = "session closed",
    [AUDIT_GET_TOKEN] = "quorum token created",
    [AUDIT_APPROVE_TOKEN] = "quorum approval used",
    [AUDIT_GENERATE_KEY_PAIR] = "public or private key generated",
    [AUDIT_MODIFY_OBJECT] = "key attributes changed",
    [AUDIT_SHARE_OBJECT] = "key shared or unshared",
    [AUDIT_NIST_AES_WRAP] = "key used to wrap or unwrap",
    [AUDIT_EXTRACT_MASKED_OBJECT] = "key copied out for replication",
    [AUDIT_REGISTER_PUBLIC_KEY] = "signing key registered",
    [AUDIT_SET_POLICY] = "mutual TLS enforcement changed",
    [AUDIT_REGISTER_MFA] = "MFA enabled",
    [AUDIT_DEREGISTER_MFA] = "MFA disabled",
    [AUDIT_EXTRACT_USER] = "user copied out for replication",
    [AUDIT_IMPORT_KEY] = "plaintext key imported",
    [AUDIT_BACKUP_BEGIN] = "backup started",
    [AUDIT_BACKUP_END] = "backup finished",
    [AUDIT_RESTORE_BEGIN] = "restore started",
    [AUDIT_RESTORE_END] = "restore finished",
};

/* It is not known where the service writes these, if it does: lines of ours, after its own. */
static const char *const fields[AUDIT_FIELDS] = {
    [AUDIT_FIELD_SERVICE] = "LOCALHSM_QUORUM_SERVICE",
    [AUDIT_FIELD_VALUE] = "LOCALHSM_QUORUM_VALUE",
    [AUDIT_FIELD_KEY] = "LOCALHSM_KEY_HANDLE",
};

/* The number of the last one is not known. */
static const char *const responses[AUDIT_RESPONSES] = {
    [AUDIT_SUCCESS] = "0:HSM Return: SUCCESS",
    [AUDIT_NO_SUCH_USER] = "206:HSM Error: This user doesn't exist",
    [AUDIT_LOGIN_FAILURE] = "163:HSM Error: RET_USER_LOGIN_FAILURE",
    [AUDIT_QUORUM_REFUSED] = "HSM Error: RET_MXN_AUTH_FAILED",
};

const char *audit_opcode_text(int opcode)
{
	return opcode >= 0 && opcode < AUDIT_OPCODES ? opcodes[opcode].text : "";
}

enum audit_log_type audit_opcode_log_type(int opcode)
{
	return opcode >= 0 && opcode < AUDIT_OPCODES ? opcodes[opcode].type : AUDIT_MINIMAL;
}

const char *audit_opcode_change(int opcode)
{
	return opcode >= 0 && opcode < AUDIT_OPCODES ? opcodes[opcode].change : NULL;
}

const char *audit_describe(int opcode, int response)
{
	if (opcode < 0 || opcode >= AUDIT_OPCODES)
		return "";
	if (response == AUDIT_QUORUM_REFUSED)
		return "quorum approval rejected";
	return actions[opcode] ? actions[opcode] : opcodes[opcode].change;
}

const char *audit_describe_change(const char *change)
{
	for (int opcode = 0; opcode < AUDIT_OPCODES; opcode++) {
		if (opcodes[opcode].change && strcmp(opcodes[opcode].change, change) == 0)
			return audit_describe(opcode, AUDIT_SUCCESS);
	}
	return change;
}

bool audit_names_actor(int opcode)
{
	return opcode == AUDIT_LOGIN || opcode == AUDIT_LOGOUT || opcode == AUDIT_CLOSE_SESSION ||
	       audit_opcode_log_type(opcode) == AUDIT_KEY_DETAILS;
}

const char *audit_response_text(int response)
{
	return response >= 0 && response < AUDIT_RESPONSES ? responses[response] : "";
}

const char *audit_field_name(enum audit_field field)
{
	return fields[field];
}

uint64_t audit_quorum_pack(const struct audit_quorum *quorum)
{
	return quorum->is_known ? (uint64_t)quorum->value << 8 | ((uint64_t)quorum->service + 1)
				: 0;
}

struct audit_quorum audit_quorum_unpack(uint64_t packed)
{
	uint64_t service = packed & 0xff;

	if (service == 0 || service > QUORUM_SERVICES)
		return (struct audit_quorum){.is_known = false};
	return (struct audit_quorum){.is_known = true,
	    .service = (enum quorum_service)(service - 1),
	    .value = (unsigned)(packed >> 8)};
}

const char *audit_user_type(enum user_role role)
{
	switch (role) {
	case ROLE_CRYPTO_USER:
		return "CN_CRYPTO_USER (1)";
	case ROLE_ADMIN:
		return "CN_CRYPTO_OFFICER (2)";
	case ROLE_APPLIANCE_USER:
		return "CN_APPLIANCE_USER (5)";
	case ROLE_UNACTIVATED_ADMIN:
		return "CN_CRYPTO_PRE_OFFICER (6)";
	case ROLE_NONE:
	case ROLE_INCONSISTENT:
		break;
	}
	return "";
}

const char *audit_log_type_name(enum audit_log_type type)
{
	switch (type) {
	case AUDIT_MINIMAL:
		return "MINIMAL_LOG_ENTRY (0)";
	case AUDIT_KEY_DETAILS:
		return "MGMT_KEY_DETAILS_LOG (1)";
	case AUDIT_USER_DETAILS:
		return "MGMT_USER_DETAILS_LOG (2)";
	case AUDIT_BACKUP_RESTORE:
		return "PARTITION_BACKUP_RESTORE_LOG"; /* its number is not known */
	}
	return "";
}
