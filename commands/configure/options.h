/* Defines the options that configure-cli and its add-cluster subcommand share. */
#ifndef LOCALHSM_COMMANDS_CONFIGURE_OPTIONS_H
#define LOCALHSM_COMMANDS_CONFIGURE_OPTIONS_H

#include "cli/command.h"
#include "commands/common/complete-place.h"
#include "commands/common/no-effect.h"

/* Identifies the groups of options that must be specified together. */
enum together { MTLS = 1, TUNNEL };

#define ENDPOINT_OPTION                                                                            \
	{                                                                                          \
	    .name = "endpoint",                                                                    \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = "URL",                                                                      \
	    .help = "API endpoint" NO_EFFECT "clusters are looked up in the simulator",            \
	}
#define REGION_OPTION                                                                              \
	{                                                                                          \
	    .name = "region",                                                                      \
	    .complete = complete_regions,                                                          \
	    .type = OPTION_STRING,                                                                 \
	    .default_text = "the AWS CLI's default Region",                                        \
	    .help = "Region of the cluster",                                                       \
	}
#define MTLS_CERTIFICATE_OPTION                                                                    \
	{                                                                                          \
	    .name = "client-cert-hsm-tls-file",                                                    \
	    .type = OPTION_PATH,                                                                   \
	    .metavar = "FILE",                                                                     \
	    .together = MTLS,                                                                      \
	    .help = "Client certificate for mutual TLS",                                           \
	}
#define MTLS_KEY_OPTION                                                                            \
	{                                                                                          \
	    .name = "client-key-hsm-tls-file",                                                     \
	    .type = OPTION_PATH,                                                                   \
	    .metavar = "FILE",                                                                     \
	    .together = MTLS,                                                                      \
	    .help = "Unencrypted private key for the mutual TLS client certificate",               \
	}

#endif
