/* Defines the --data and --data-path options that 'crypto sign' and 'crypto verify' share. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_OPTIONS_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_OPTIONS_H

#include "cli/command.h"

#define MESSAGE_TEXT                                                                               \
	"--data-path reads binary data from a file, a FIFO or a device. A message that is only "   \
	"hashed can have any length, and is not held in memory. Other data, and a character "      \
	"device, can have up to 1 GiB. --data takes the data in base64, and --data \"\" is an "    \
	"empty message."

/* Identifies the groups of mutually exclusive options. */
enum crypto_one_of { ONE_OF_DATA = 1, ONE_OF_SIGNATURE };

#define MESSAGE_PATH_OPTION                                                                        \
	{                                                                                          \
		.name = "data-path", .type = OPTION_PATH, .one_of = ONE_OF_DATA,                   \
		.help = "File with the data, in binary",                                           \
	}

#define MESSAGE_OPTION                                                                             \
	{                                                                                          \
		.name = "data", .type = OPTION_STRING, .one_of = ONE_OF_DATA,                      \
		.help = "The data in base64",                                                      \
	}

#endif
