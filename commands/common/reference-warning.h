/*
 * Defines the warning that commands print after they write a reference PEM file, which looks like a
 * private key but only refers to a key in the HSM.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H
#define LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H

#define REFERENCE_PEM_WARNING                                                                      \
	"Without the CloudHSM engine or provider, a program may make invalid signatures with "     \
	"this file and report no error. 'cloudhsm-cli key generate-file --encoding "               \
	"cloudhsm-reference-pem' writes a safe file, which only the provider reads."

#endif
