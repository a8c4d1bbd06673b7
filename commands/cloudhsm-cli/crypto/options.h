/* Defines the --data and --data-path options that 'crypto sign' and 'crypto verify' share. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_OPTIONS_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_OPTIONS_H

#include "cli/command.h"

#define MESSAGE_TEXT                                                                               \
	"Specify the data either as a binary file with --data-path, or in base64 with --data. "    \
	"The file can also be a FIFO or a device. If the mechanism hashes the message first, the " \
	"file can be any size, because it isn't loaded into memory. Other data, and any data "     \
	"from a character device, is limited to 1 GiB. To specify an empty message, use --data "   \
	"\"\"."

/* Identifies the groups of mutually exclusive options. */
enum crypto_one_of { ONE_OF_DATA = 1, ONE_OF_SIGNATURE };

#define MESSAGE_PATH_OPTION                                                                        \
	{                                                                                          \
	    .name = "data-path",                                                                   \
	    .type = OPTION_PATH,                                                                   \
	    .one_of = ONE_OF_DATA,                                                                 \
	    .help = "Binary file that contains the data",                                          \
	}

#define MESSAGE_OPTION                                                                             \
	{                                                                                          \
	    .name = "data",                                                                        \
	    .type = OPTION_STRING,                                                                 \
	    .one_of = ONE_OF_DATA,                                                                 \
	    .help = "The data in base64",                                                          \
	}

#endif
