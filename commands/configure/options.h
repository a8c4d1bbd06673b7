/* Options that configure-cli takes with and without add-cluster. */
#ifndef LOCALHSM_COMMANDS_CONFIGURE_OPTIONS_H
#define LOCALHSM_COMMANDS_CONFIGURE_OPTIONS_H

#include "cli/command.h"
#include "commands/common/complete-place.h"

/* Groups of options that are given together. */
enum together { MTLS = 1, TUNNEL };

#define ENDPOINT_OPTION                                                                            \
	{                                                                                          \
		.name = "endpoint", .type = OPTION_STRING, .metavar = "URL",                       \
		.help = "Where to look the cluster up. Accepted and not used: it is looked up in " \
			"the estate",                                                              \
	}
#define REGION_OPTION                                                                              \
	{                                                                                          \
		.name = "region", .complete = complete_regions, .type = OPTION_STRING,             \
		.default_text = "that of AWS CLI", .help = "The region to look the cluster up in", \
	}
#define MTLS_CERTIFICATE_OPTION                                                                    \
	{                                                                                          \
		.name = "client-cert-hsm-tls-file", .type = OPTION_PATH, .metavar = "FILE",        \
		.together = MTLS, .help = "Certificate of the client, for mutual TLS",             \
	}
#define MTLS_KEY_OPTION                                                                            \
	{                                                                                          \
		.name = "client-key-hsm-tls-file", .type = OPTION_PATH, .metavar = "FILE",         \
		.together = MTLS, .help = "Private key of that certificate, not encrypted",        \
	}

#endif
