/*
 * Generates the 'localhsm cloudhsmv2', 'localhsm kms', and 'localhsm cloudhsm' commands from the
 * API models at startup.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H

struct program;

/*
 * Returns a copy of 'program' with the cloudhsmv2 commands added, or NULL if memory runs out. These
 * are the only generated commands that have their own man pages. Call this function only once,
 * because the result is stored in a static variable.
 */
const struct program *derive_with_pages(const struct program *program);
/* Like derive_with_pages(), but adds the commands of all services. */
const struct program *derive_all(const struct program *program);
/*
 * Adds the AWS API commands to 'program', and then calls program_main(). To save startup time, the
 * kms and cloudhsm commands are skipped if 'argv' names a different command.
 */
int program_main_with_derived(const struct program *program, void *app, int argc, char **argv);

#endif
