/* The command of an operation of KMS, derived from the model. */
#ifndef LOCALHSM_KMS_COMMAND_H
#define LOCALHSM_KMS_COMMAND_H

struct api_operation;
struct command;

/* One allocation, for free. NULL when memory runs out. */
struct command *kms_command_new(const struct api_operation *operation);

#endif
