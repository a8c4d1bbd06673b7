/*
 * Defines the global options that the AWS CLI accepts for every operation. Options that choose an
 * endpoint or credentials are ignored, because every call goes to the simulator.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_OPTIONS_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_OPTIONS_H

#include "commands/common/complete-place.h"
#include "commands/localhsm/aws/skeleton.h"

#define REGION_OPTION                                                                              \
	{                                                                                          \
	    .name = "region",                                                                      \
	    .type = OPTION_STRING,                                                                 \
	    .flags = OPTION_ANYWHERE,                                                              \
	    .complete = complete_regions,                                                          \
	    .default_text = "the first Region found in AWS_REGION, AWS_DEFAULT_REGION, or "        \
			    "your profile, and otherwise us-east-1",                               \
	}
#define PROFILE_OPTION                                                                             \
	{                                                                                          \
	    .name = "profile",                                                                     \
	    .type = OPTION_STRING,                                                                 \
	    .flags = OPTION_ANYWHERE,                                                              \
	    .help = "The AWS CLI profile that supplies the default Region and output format. "     \
		    "The profile's credentials are ignored, because localhsm simulates a "         \
		    "single account",                                                              \
	}
#define ENDPOINT_OPTION                                                                            \
	{                                                                                          \
	    .name = "endpoint-url",                                                                \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = "URL",                                                                      \
	    .flags = OPTION_ANYWHERE,                                                              \
	    .help = "Accepted for compatibility with the AWS CLI, but ignored. The call "          \
		    "always goes to the simulator",                                                \
	}
#define INPUT_OPTION                                                                               \
	{                                                                                          \
	    .name = "cli-input-json",                                                              \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = "JSON",                                                                     \
	    .flags = OPTION_SUFFICES,                                                              \
	    .help = "The parameters as a JSON object that uses their API names, or file://PATH "   \
		    "to read the object from a file. Other options override these parameters",     \
	}
#define SKELETON_OPTION                                                                            \
	{                                                                                          \
	    .name = "generate-cli-skeleton",                                                       \
	    .type = OPTION_ENUM,                                                                   \
	    .choices = aws_skeletons,                                                              \
	    .n_choices = AWS_SKELETONS,                                                            \
	    .later_choices = aws_later_skeletons,                                                  \
	    .flags = OPTION_SUFFICES | OPTION_BARE,                                                \
	    .help = "Instead of making the call, print either a sample response or a "             \
		    "template for --cli-input-json",                                               \
	}

/* The global options, which go at the end of each command's option table. */
#define AWS_GLOBAL_OPTIONS                                                                         \
	REGION_OPTION, PROFILE_OPTION, ENDPOINT_OPTION, AWS_IGNORED_OPTION("debug", OPTION_FLAG),  \
	    AWS_IGNORED_OPTION("color", OPTION_STRING),                                            \
	    AWS_IGNORED_OPTION("no-verify-ssl", OPTION_FLAG),                                      \
	    AWS_IGNORED_OPTION("no-sign-request", OPTION_FLAG),                                    \
	    AWS_IGNORED_OPTION("ca-bundle", OPTION_STRING),                                        \
	    AWS_IGNORED_OPTION("cli-read-timeout", OPTION_STRING),                                 \
	    AWS_IGNORED_OPTION("cli-connect-timeout", OPTION_STRING),                              \
	    AWS_IGNORED_OPTION("cli-binary-format", OPTION_STRING),                                \
	    AWS_IGNORED_OPTION("no-cli-auto-prompt", OPTION_FLAG),                                 \
	    AWS_UNSIMULATED_OPTION("cli-auto-prompt", OPTION_FLAG, "Prompt for the parameters"),   \
	    INPUT_OPTION,                                                                          \
	    AWS_UNSIMULATED_OPTION("cli-input-yaml", OPTION_STRING, "Parameters in YAML"),         \
	    SKELETON_OPTION

/* Defines a hidden option that is accepted but ignored, such as a connection or display setting. */
#define AWS_IGNORED_OPTION(option_name, option_type)                                               \
	{                                                                                          \
	    .name = (option_name),                                                                 \
	    .type = (option_type),                                                                 \
	    .help = "Accepted for compatibility with the AWS CLI, but ignored",                    \
	    .flags = OPTION_ANYWHERE | OPTION_HIDDEN,                                              \
	}
#define AWS_UNSIMULATED_OPTION(option_name, option_type, text)                                     \
	{                                                                                          \
	    .name = (option_name),                                                                 \
	    .type = (option_type),                                                                 \
	    .help = (text),                                                                        \
	    .flags = OPTION_LATER,                                                                 \
	}

/* These macros define the pagination options of list operations. */
#define PAGING_NUMBER_OPTION(option_name, text)                                                    \
	{                                                                                          \
	    .name = (option_name),                                                                 \
	    .type = OPTION_U64,                                                                    \
	    .min = 1,                                                                              \
	    .max = UINT32_MAX,                                                                     \
	    .help = (text),                                                                        \
	}
#define PAGING_TOKEN_OPTION(option_name, text)                                                     \
	{                                                                                          \
	    .name = (option_name),                                                                 \
	    .type = OPTION_STRING,                                                                 \
	    .help = (text),                                                                        \
	}
#define AUTOMATIC_PAGING_OPTIONS                                                                   \
	PAGING_NUMBER_OPTION("max-items", "The maximum number of items to print. If more items "   \
					  "are available, the output includes a NextToken value"), \
	    PAGING_NUMBER_OPTION("page-size",                                                      \
		"The number of items to request in each API call. This option "                    \
		"doesn't limit the total number of items printed"),                                \
	    PAGING_TOKEN_OPTION("starting-token", "The NextToken value from a previous response, " \
						  "to continue where that response ended")

#endif
