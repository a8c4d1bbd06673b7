/*
 * Fuzzes the files that the Client SDK 3 tools read. The first line of an input selects the file
 * type.
 */
#include "fuzz.h"

#include "commands/programs.h"
#include "commands/sdk3/key_mgmt_util/app.h"
#include "localhsm/config-sdk3.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INPUT "input"
#define WORDS_MAX 24
/* Handles of keys in the test estate. */
#define AES "534488974"
#define RSA_PRIVATE "1088662709"
#define EC_PUBLIC "81750558"

static struct kmu_app app;
static struct line_style line_style;
static struct program program;
static struct bytes masked;

static void check_result(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err)
{
	if (err)
		(void)fuzz_accepted((int)err->code, err);
	kmu_trailer(context, command, reply, err);
}

/*
 * Runs a key_mgmt_util command, and returns true on success. The user stays logged in between
 * calls.
 */
static bool run(const char *command)
{
	char line[256], *rest = line, *words[WORDS_MAX + 1] = {NULL};
	int count = 0;

	(void)snprintf(line, sizeof(line), "key_mgmt_util singlecmd %s", command);
	while (rest && count < WORDS_MAX)
		words[count++] = strsep(&rest, " ");
	return program_main(&program, &app, count, words) == 0;
}

void fuzz_setup(void)
{
	line_style = *key_mgmt_util.line_style;
	line_style.trailer = check_result;
	program = key_mgmt_util;
	program.line_style = &line_style;
	program.record = NULL;
	sdk3_init(&app.base, program.name);
	fuzz_open(&app.base.host);
	fuzz_read("masked.object", &masked);
	REQUIRE(run("loginHSM -u CU -s alice -p Passw0rd!"), "");
}

/* Checks that insertMaskedObject accepts only the masked object that the HSM really produced. */
static bool try_masked(const struct bytes *data)
{
	bool is_genuine = fuzz_equal(data, &masked);

	REQUIRE(run("insertMaskedObject -f " INPUT) == is_genuine, "");
	return is_genuine;
}

static bool try_masked_content(const struct bytes *data)
{
	struct bytes sealed = BYTES_INIT;

	fuzz_seal(&app.base.host, "masked object", data, &sealed);
	fuzz_write(INPUT, sealed.data, sealed.len);
	bytes_done(&sealed);
	return run("insertMaskedObject -f " INPUT);
}

/*
 * An approval file refers to other files. Skip inputs with a slash, so that only the working
 * directory is accessed.
 */
static bool try_approval(const struct bytes *data)
{
	return !memchr(data->data, '/', data->len) && run("approveToken -f " INPUT);
}

static bool try_token(const struct bytes *data UNUSED)
{
	static const char approval[] =
	    "Token File Path = " INPUT "; Number of Approvals = 1;"
	    "Approver Type = 1; Approver Name = bob; Approval File = bob.sig;";

	fuzz_write("approval", approval, strlen(approval));
	return run("approveToken -f approval");
}

static bool load_config(const char *file)
{
	struct config *config = NULL;
	struct error err = ERROR_INIT;
	int rc = config_load_sdk3(app.base.host.home.client, file, &config, &err);

	config_free(config);
	REQUIRE(rc == 0 || rc == ERR_SDK3_CONFIG, err.text);
	return rc == 0;
}

static bool try_servers(const struct bytes *data UNUSED)
{
	return load_config(INPUT);
}

static bool try_client(const struct bytes *data)
{
	fuzz_write("../client/" CONFIG_SDK3_CLIENT, data->data, data->len);
	return load_config(NULL);
}

/*
 * The file types. Each has either its own test function, or a key_mgmt_util command that reads the
 * file.
 */
static const struct form {
	const char *name;
	bool (*run)(const struct bytes *data);
	const char *command;
} forms[] = {
    {"masked", try_masked},
    {"masked-content", try_masked_content},
    {"approval", try_approval},
    {"token", try_token},
    {"servers", try_servers},
    {"client", try_client},
    {"wrapped", NULL, "unWrapKey -m 4 -w " AES " -f " INPUT},
    {"wrapped-gcm", NULL, "unWrapKey -m 11 -w " AES " -f " INPUT},
    {"wrapped-rsa", NULL, "unWrapKey -m 7 -w " RSA_PRIVATE " -f " INPUT},
    {"secret-key", NULL, "imSymKey -t 21 -l new -w " AES " -f " INPUT},
    {"private-key", NULL, "importPrivateKey -l new -w " AES " -f " INPUT},
    {"public-key", NULL, "importPubKey -l new -f " INPUT},
    {"modulus", NULL, "createPublicKey -e 65537 -l new -m " INPUT},
    {"signature", NULL, "verify -m 17 -f message -k " EC_PUBLIC " -s " INPUT},
};

bool fuzz_input(const struct bytes *input)
{
	bool is_accepted = false;
	struct bytes data;

	for (const struct form *form = forms; form < forms + ARRAY_LENGTH(forms); form++) {
		if (!fuzz_has_form(input, form->name, &data))
			continue;
		fuzz_write(INPUT, data.data, data.len);
		fuzz_begin(&app.base.host);
		is_accepted = form->run ? form->run(&data) : run(form->command);
		/* An accepted file must never create a key that the HSM can't read back. */
		REQUIRE(!is_accepted || run("findKey"), form->name);
		fuzz_undo(&app.base.host);
	}
	return is_accepted;
}
