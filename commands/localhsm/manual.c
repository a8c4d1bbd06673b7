/* localhsm: what its manual page says beside the tables. */
#include "commands/localhsm/commands.h"

const struct manual_section manual_sections[MANUAL_SECTIONS] = {
    {"ENVIRONMENT",
	"LOCALHSM_HOME\tThe directory of the estate. Without it, $XDG_STATE_HOME/localhsm or "
	"~/.local/state/localhsm.\n"
	"LOCALHSM_CLIENT\tThe directory of the client host that up and join configure. Without it, the "
	"program chooses as configure-cli(1) does.\n"
	"LOCALHSM_ADMIN_PASSWORD\tThe first admin's password for up, if --admin-password is not "
	"given.\n"
	"LOCALHSM_SECRET_ACCESS_KEY\tThe secret that clients of serve must sign with.\n"
	"AWS_REGION, AWS_DEFAULT_REGION\tThe region, if --region is not given. The default is the "
	"profile's region, or us-east-1.\n"
	"AWS_DEFAULT_OUTPUT\tThe output format of cloudhsmv2 and kms, if --output is not given. "
	"The default is the profile's format, or json.\n"
	"AWS_PROFILE, AWS_DEFAULT_PROFILE\tThe profile, if --profile is not given. Otherwise the "
	"profile named default is used.\n"
	"AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE\tThe files that hold profiles, by default "
	"~/.aws/config and ~/.aws/credentials. Credentials are not used.\n\n"
	"Under sudo without LOCALHSM_HOME, ~ is the home directory of the user who called sudo, "
	"and new files belong to that user. If sudo has dropped a variable that named another "
	"directory, the program refuses to run, and prints the command that keeps it, such as sudo "
	"-E."},
    {"AWS CLI",
	"The operations of cloudhsmv2 and kms take the same options and give the same output as "
	"AWS CLI. localhsm-kms(1) lists those of kms. Global options can also come first, as in "
	"localhsm --region us-east-1 cloudhsmv2 describe-clusters. If an option is given more "
	"than once, the last one wins.\n\n"
	"Lists and structures are given in the shorthand of AWS CLI or in JSON. A value that "
	"begins with file:// is read from the file of that name; inside the shorthand, write @= "
	"in place of = for that. --cli-input-json takes the parameters by their names in the API, "
	"and then no option is required; --generate-cli-skeleton prints a template for it.\n\n"
	"--query takes JMESPath with all its functions, such as sort_by, max_by, contains and "
	"join. --output is json, text, table, yaml or yaml-stream. With text, --query is applied "
	"to each page of a list separately, as in AWS CLI.\n\n"
	"AWS CLI differs as follows:\n\n"
	"- It needs credentials and a region. localhsm needs neither.\n"
	"- It has different messages for invalid JSON and --query, and it notices an unknown "
	"JMESPath function only after the call.\n"
	"- The token that --max-items returns works only with AWS CLI. localhsm returns the "
	"service's token, which works with --next-token, too.\n"
	"- It accepts 0 and negative numbers for --max-items.\n"
	"- It colours tables on a terminal, and starts a pager.\n"
	"- It also has --cli-input-yaml, and --generate-cli-skeleton yaml-input.\n\n"
	"These options are accepted and ignored: --debug, --color, --no-verify-ssl, "
	"--no-sign-request, --ca-bundle, --cli-read-timeout, --cli-connect-timeout and "
	"--no-cli-auto-prompt."},
    {"FILES",
	"estate.db\tThe estate: clusters, HSMs, backups, users and keys.\n"
	"estate.key\tThe key that everything in the estate is encrypted with. Without this file, "
	"the estate cannot be opened again.\n"
	"estate.new\tAn estate that snapshot load had checked, but not yet put in place, when the "
	"machine stopped. The next command finishes that.\n"
	"etc/cloudhsm-cli.cfg\tThe configuration of the client host. up adds its cluster to it.\n"
	"etc/customerCA.crt\tThe CA certificate of the first cluster that up makes for a client "
	"host. The names of further CA certificates contain the id of their cluster.\n"
	"etc/customerCA-previous.crt\tThe previous customerCA.crt, whose cluster was deleted."},
    {"CAVEATS",
	"Where the behaviour of AWS is unknown, localhsm does what is likely. report lists the "
	"guesses that a rehearsal relied on. These are guesses:"},
};
