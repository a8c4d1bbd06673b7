/* What a command says after it has written a reference PEM. */
#ifndef LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H
#define LOCALHSM_COMMANDS_COMMON_REFERENCE_WARNING_H

#define REFERENCE_PEM_WARNING                                                                      \
	"Without the CloudHSM engine or provider, a program may make invalid signatures with "     \
	"this file and report no error. 'cloudhsm-cli key generate-file --encoding "               \
	"cloudhsm-reference-pem' writes a safe file, which only the provider reads."

#endif
