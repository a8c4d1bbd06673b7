/* Implements the sign and verify commands of key_mgmt_util. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "commands/sdk3/key_mgmt_util/options.h"
#include "localhsm/digest.h"
#include "localhsm/held-token.h"

static const struct option_choice choices[] = {
    {"0", "SHA1_RSA_PKCS"},
    {"1", "SHA256_RSA_PKCS"},
    {"2", "SHA384_RSA_PKCS"},
    {"3", "SHA512_RSA_PKCS"},
    {"4", "SHA224_RSA_PKCS"},
    {"5", "SHA1_RSA_PKCS_PSS"},
    {"6", "SHA256_RSA_PKCS_PSS"},
    {"7", "SHA384_RSA_PKCS_PSS"},
    {"8", "SHA512_RSA_PKCS_PSS"},
    {"9", "SHA224_RSA_PKCS_PSS"},
    {"15", "ECDSA_SHA1"},
    {"16", "ECDSA_SHA224"},
    {"17", "ECDSA_SHA256"},
    {"18", "ECDSA_SHA384"},
    {"19", "ECDSA_SHA512"},
};

static const struct {
	enum sign_mechanism mechanism;
	enum hash_function hash;
} mechanisms[] = {
    [0] = {SIGN_RSA_PKCS, HASH_SHA1},
    [1] = {SIGN_RSA_PKCS, HASH_SHA256},
    [2] = {SIGN_RSA_PKCS, HASH_SHA384},
    [3] = {SIGN_RSA_PKCS, HASH_SHA512},
    [4] = {SIGN_RSA_PKCS, HASH_SHA224},
    [5] = {SIGN_RSA_PKCS_PSS, HASH_SHA1},
    [6] = {SIGN_RSA_PKCS_PSS, HASH_SHA256},
    [7] = {SIGN_RSA_PKCS_PSS, HASH_SHA384},
    [8] = {SIGN_RSA_PKCS_PSS, HASH_SHA512},
    [9] = {SIGN_RSA_PKCS_PSS, HASH_SHA224},
    [15] = {SIGN_ECDSA, HASH_SHA1},
    [16] = {SIGN_ECDSA, HASH_SHA224},
    [17] = {SIGN_ECDSA, HASH_SHA256},
    [18] = {SIGN_ECDSA, HASH_SHA384},
    [19] = {SIGN_ECDSA, HASH_SHA512},
};

static int read_request(const struct args *args, struct sign_parameters *parameters,
    struct bytes *message, struct error *err)
{
	uint64_t number = kmu_number(args, "m");
	enum hash_function hash = mechanisms[number].hash;

	*parameters = (struct sign_parameters){
	    .mechanism = mechanisms[number].mechanism,
	    .data_type = SIGN_DATA_RAW,
	    .hash = hash,
	    .mgf = hash,
	    .salt_length = digest_length(hash),
	    /* Three signature files from a real cluster are DER, padded with zeros to 72 bytes. */
	    .uses_der = true,
	};
	if (parameters->mechanism != SIGN_RSA_PKCS)
		guess_record(GUESS_KMU_SIGNATURES);
	return key_read_message(args_text_by_name(args, "f"), parameters, message, err);
}

static int sign(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes message = BYTES_INIT, signature = BYTES_INIT;
	uint64_t handle = kmu_number(args, "k");
	struct quorum_approval *approval = NULL;
	struct sign_parameters parameters;
	int rc = read_request(args, &parameters, &message, err);

	if (rc == 0)
		rc = kmu_check_output(args_text_by_name(args, "out"), err);
	if (rc == 0)
		rc = held_approval(app->connection, QUORUM_KEY_USAGE, handle, &approval, err);
	if (rc == 0)
		rc = key_sign(app->connection, &parameters, KEY_HANDLE(handle), message.data,
		    message.len, approval, &handle, &signature, err);
	if (rc == 0)
		rc = kmu_write(args, &signature, err);
	if (rc == 0)
		kmu_dialect(app)->print_signed(context->app, reply, args_text_by_name(args, "out"));
	quorum_approval_free(approval);
	bytes_done(&message);
	bytes_done(&signature);
	return rc;
}

static const struct option_spec sign_options[] = {
    IN_OPTION("the message"),
    HANDLE_OPTION("k", "the private key"),
    CHOICE_OPTION("m", "mechanism", "the signature mechanism", choices, OPTION_REQUIRED),
    OUT_OPTION("the signature"),
};

const struct command kmu_sign = {
    .path = "sign",
    .summary = "Generates a signature",
    .description = "Hashes a file, and signs the hash with an RSA or EC private key. An ECDSA "
		   "signature is DER-encoded.",
    OPTIONS(sign_options),
    EXAMPLE("Sign with RSA key 9 and SHA-256", "sign -f message.txt -k 9 -m 1 -out message.sig"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3Sign", KMU_NO_INDENT | KMU_NODES | KMU_NODES_NO_INDENT),
    .run = sign,
};

static int verify(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes message = BYTES_INIT, signature = BYTES_INIT;
	struct sign_parameters parameters;
	int rc = read_request(args, &parameters, &message, err);

	if (rc == 0)
		rc = kmu_read(args, "s", &signature, err);
	if (rc == 0)
		rc = key_verify(app->connection, &parameters, KEY_HANDLE(kmu_number(args, "k")),
		    message.data, message.len, signature.data, signature.len, err);
	if (rc == 0) {
		reply_print_lines(reply, kmu_dialect(app)->verified_message);
		reply_print(reply, "\n\n");
		kmu_print_success(app, reply);
	}
	bytes_done(&message);
	bytes_done(&signature);
	return rc;
}

static const struct option_spec verify_options[] = {
    IN_OPTION("the message"),
    FILE_OPTION("s", "the file with the signature", OPTION_REQUIRED),
    HANDLE_OPTION("k", "the public key"),
    CHOICE_OPTION("m", "mechanism", "the signature mechanism", choices, OPTION_REQUIRED),
};

const struct command kmu_verify = {
    .path = "verify",
    .summary = "Verifies a signature",
    .description = "Checks the signature of a file with an RSA or EC public key. An ECDSA "
		   "signature is DER-encoded, and can be padded with zeros.",
    OPTIONS(verify_options),
    EXAMPLE("Verify with RSA key 8 and SHA-256", "verify -f message.txt -s message.sig -k 8 -m 1"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3Verify", KMU_NO_INDENT),
    .run = verify,
};
