/* configure-cli: what its manual page says beside the tables. */
#include "commands/configure/app.h"

const struct manual_section manual_sections[MANUAL_SECTIONS] = {
    {"ENVIRONMENT",
	"LOCALHSM_CLIENT\tThe directory of the client host whose configuration is written. Without "
	"it, the user's own client host is used, the directory client of the estate, if a cluster "
	"is configured there. Otherwise that of the whole machine is used, which is the prefix of "
	"the programs, such as /opt/cloudhsm, if it has the directories etc and run and the user "
	"may write to them. Otherwise the user's own is made.\n"
	"LOCALHSM_HOME\tThe directory of the estate in which --cluster-id is looked up. Without "
	"it, $XDG_STATE_HOME/localhsm or ~/.local/state/localhsm.\n\n"
	"Under sudo without LOCALHSM_HOME, ~ is the home directory of the user who called sudo, "
	"and new files belong to that user. If sudo has dropped a variable that named another "
	"directory, the program refuses to run, and prints the command that keeps it, such as sudo "
	"-E."},
    {"FILES",
	"etc/cloudhsm-cli.cfg\tThe configuration, in JSON, in the directory of the client host. "
	"You "
	"may edit it: settings that localhsm does not know are kept.\n"
	"etc/customerCA.crt\tThe CA certificate of a cluster for which --hsm-ca-cert named none. "
	"If "
	"the user's own client host has no such file, that of the whole machine is used.\n"
	"run/cloudhsm-cli.log\tThe log, unless --log-file names another file. With rotation, the "
	"time is added to the name: cloudhsm-cli.log.2026-11-20."},
};
