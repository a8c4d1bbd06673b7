/*
 * Makes one call to the simulated AWS API, so that tests can run the AWS CLI without a server.
 *
 * usage: api-call HOME REGION OPERATION <input >output
 *
 * OPERATION is a cloudhsmv2 operation, unless it has the target prefix of KMS ("TrentService.") or
 * CloudHSM Classic. If the call fails, the program prints the exception name and the message on
 * separate lines, and exits with status 1.
 */
#include "base/bytes.h"
#include "base/error.h"
#include "base/ports.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"

#include <stdio.h>
#include <string.h>

static struct api_caller caller = {"127.0.0.1", "api-call", .service = &api_cloudhsmv2};

static void read_input(struct bytes *input)
{
	char part[4096];
	size_t len;

	while ((len = fread(part, 1, sizeof(part), stdin)) > 0)
		bytes_append(input, part, len);
}

static int call(char **words, struct bytes *output, struct error *err)
{
	struct bytes input = BYTES_INIT;
	struct estate *estate = NULL, *regional = NULL;
	struct ports ports;
	int rc;

	machine_ports(&ports);
	read_input(&input);
	rc = estate_open(words[0], true, NULL, &ports, &estate, err);
	if (rc == 0)
		rc = estate_in_region(estate, words[1], &regional, err);
	if (rc == 0)
		rc = api_call(regional, &caller, words[2], &input, output, err);
	estate_close(estate);
	bytes_done(&input);
	return rc;
}

int main(int argc, char **argv)
{
	struct bytes output = BYTES_INIT;
	struct error err = ERROR_INIT;
	int rc;

	if (argc != 4) {
		(void)fputs("usage: api-call HOME REGION OPERATION\n", stderr);
		return 2;
	}
	if (strncmp(argv[3], api_kms.target, strlen(api_kms.target)) == 0) {
		caller.service = &api_kms;
		argv[3] += strlen(api_kms.target);
	} else if (strncmp(argv[3], api_cloudhsm.target, strlen(api_cloudhsm.target)) == 0) {
		caller.service = &api_cloudhsm;
		argv[3] += strlen(api_cloudhsm.target);
	}
	rc = call(argv + 1, &output, &err);
	if (rc == 0)
		(void)fwrite(output.data, 1, output.len, stdout);
	else
		printf("%s\n%s\n", caller.service->exception_name(err.code), err.text);
	bytes_done(&output);
	return rc == 0 ? 0 : 1;
}
