/* localhsm kms: a group whose commands are derived when the program starts. */
#ifndef LOCALHSM_KMS_GROUP_H
#define LOCALHSM_KMS_GROUP_H

struct program;

/* program_main, with the group added to the program unless argv names another of its commands. */
int program_main_with_kms(const struct program *program, void *app, int argc, char **argv);

#endif
