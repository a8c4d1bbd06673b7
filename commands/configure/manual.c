/* configure-cli: what its manual page says beside the tables. */
#include "commands/configure/app.h"

const struct manual_section manual_sections[MANUAL_SECTIONS] = {
    {"ENVIRONMENT",
	"LOCALHSM_CLIENT\tThe client directory, which contains the configuration and logs. By "
	"default, the program uses your private client directory ($LOCALHSM_HOME/client) if a "
	"cluster is configured there. Otherwise, it uses the installation prefix, such as "
	"/opt/cloudhsm, if you can write to the prefix's etc and run directories. If neither "
	"applies, the program creates your private client directory.\n"
	"LOCALHSM_HOME\tThe directory of the estate in which clusters are looked up. The default "
	"is $XDG_STATE_HOME/localhsm or ~/.local/state/localhsm.\n\n"
	"If you run the program with sudo and LOCALHSM_HOME is unset, it uses your home directory "
	"instead of root's. New files then belong to you. If sudo removed a variable that selects "
	"a different directory, the program exits with an error. The error shows how to preserve "
	"the variable, for example with 'sudo -E'."},
    {"FILES",
	"etc/cloudhsm-cli.cfg\tThe JSON configuration file. The path is relative to the client "
	"directory. You can edit the file by hand, and localhsm keeps any settings that it doesn't "
	"recognize.\n"
	"etc/customerCA.crt\tThe default CA certificate, for clusters configured without "
	"--hsm-ca-cert. If your private client directory doesn't contain this file, the file under "
	"the installation prefix is used.\n"
	"run/cloudhsm-cli.log\tThe default log file, which --log-file overrides. If logs are "
	"rotated, a timestamp is appended to the name, as in cloudhsm-cli.log.2026-11-20. When a "
	"log file reaches 16 MiB, localhsm appends .1 to its name and starts a new file. Only the "
	"most recent .1 file is kept. This limit doesn't apply if the log file is a symbolic link."},
};
