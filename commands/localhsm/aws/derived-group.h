/* localhsm kms and localhsm cloudhsm: groups whose commands are derived when the program starts. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H

struct program;

/* program_main, with the groups added to the program unless argv names another of its commands. */
int program_main_with_derived(const struct program *program, void *app, int argc, char **argv);

#endif
