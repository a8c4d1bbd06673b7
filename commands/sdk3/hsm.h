/*
 * Declares functions that key_mgmt_util and cloudhsm_mgmt_util share. The functions print HSM
 * information, print quorum tokens, and save certificates.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_HSM_H
#define LOCALHSM_COMMANDS_SDK3_HSM_H

#include "cli/lines.h"
#include "localhsm/held-token.h"
#include "localhsm/hsm-user.h"
#include "localhsm/hsm.h"

/* Returns a user type such as "PCO" or "CU". */
const char *sdk3_user_type(const struct hsm_user *user);
const char *sdk3_yes_no(bool value);

/* The next three functions query only the connection's first HSM. */
MUST_CHECK int sdk3_print_hsm_info(
    struct reply *reply, struct connection *connection, struct error *err);
MUST_CHECK int sdk3_print_partition_info(
    struct reply *reply, struct connection *connection, struct error *err);
MUST_CHECK int sdk3_print_tokens(
    struct reply *reply, struct connection *connection, struct error *err);
void sdk3_print_token(struct reply *reply, const struct held_token *token, unsigned node);

#define SDK3_CERTIFICATES 5
extern const struct option_choice sdk3_certificates[SDK3_CERTIFICATES];
/* Writes a certificate to a PEM file. 'choice' is an index into sdk3_certificates. */
MUST_CHECK int sdk3_save_certificate(
    struct connection *connection, int choice, const char *path, struct error *err);

/*
 * A quorum service is a category of operations that can require quorum approval, such as user
 * management. Client SDK 3 has four quorum services, two of which apply to crypto officers (COs).
 */
enum { SDK3_CO_SERVICES = 2, SDK3_SERVICES = 4 };
/*
 * The number ('value') and name ('help') of each quorum service. The services for crypto officers
 * come first.
 */
extern const struct option_choice sdk3_services[SDK3_SERVICES];
/* Returns the quorum service for an index into sdk3_services. */
enum quorum_service sdk3_service(int choice);

#define SDK3_APPROVAL_FORMAT                                                                       \
	"Each approver signs the token file with 'openssl dgst -sha256 -sign'. You then list the " \
	"signatures in an approval file. Each line of that file has the form 'name = value;', "    \
	"and # starts a comment. The first three fields are Multi Token File Path, Token File "    \
	"Path, and Number of Approvals. One of the two paths can be empty. After those fields, "   \
	"add Approver Type, Approver Name, and Approval File for each approver, in that order. "   \
	"Approver Type is 1 for a crypto user (CU) or 2 for a crypto officer (CO). Approval File " \
	"is the path of the approver's signature."

#endif
