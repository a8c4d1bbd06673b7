/*
 * Defines the warning that commands print after they write a reference file, which looks like a
 * private key but only refers to a key in the HSM.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H
#define LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H

#define REFERENCE_PEM_WARNING                                                                      \
	"A program that uses this file without the CloudHSM OpenSSL engine or provider may "       \
	"create invalid signatures and report no error. To avoid this risk, create the file with " \
	"'cloudhsm-cli key generate-file --encoding cloudhsm-reference-pem'. Only the provider "   \
	"can read that format."

#endif
