/* What the tables of the programs that configure a library share. program: see config.h. */
#ifndef LOCALHSM_COMMANDS_CONFIGURE_LIBRARY_H
#define LOCALHSM_COMMANDS_CONFIGURE_LIBRARY_H

#include "commands/configure/app.h"
#include "localhsm/config.h"

#define LIBRARY_ENVIRONMENT                                                                        \
	"LOCALHSM_CLIENT, LOCALHSM_HOME\tAs for configure-cli(1).\n"                               \
	"CLOUDHSM_CONFIG_FILENAME\tAnother configuration file, for applications: the library "     \
	"reads it, and this program does not write it."

#define LIBRARY_FILES(program)                                                                     \
	"etc/cloudhsm-" program ".cfg\tThe configuration, in JSON, in the directory of the "       \
	"client host.\n"                                                                           \
	"etc/cloudhsm-cli.cfg\tThe configuration that the library uses while it has none of its "  \
	"own.\n"                                                                                   \
	"run/cloudhsm-" program ".log\tThe log of the library, unless --log-file names another "   \
	"file. With rotation, the time is added to the name."

/* The members of struct program. */
#define LIBRARY_PROGRAM(library, program, table, sections)                                         \
	.name = "configure-" program, .version = "configure-" program " 5.18.1",                   \
	.notice = "This is localhsm " LOCALHSM_VERSION ", a simulation of AWS CloudHSM on this "   \
		  "machine: no real HSM is reached",                                               \
	.about = "Configure " library " on this client host", .commands = (table),                 \
	.n_commands = ARRAY_LENGTH(table), .prepare = app_prepare, .record = app_record,           \
	.manual = (sections), .n_manual = ARRAY_LENGTH(sections)

#endif
