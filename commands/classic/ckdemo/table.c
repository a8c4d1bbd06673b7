/* Defines the ckdemo program and its man page. */
#include "commands/programs.h"

#include "commands/classic/ckdemo/demo.h"
#include "commands/common/journal-entry.h"

static const struct command start = {
    .path = "",
    .description =
	"Displays a menu of PKCS #11 functions for the partitions and high-availability (HA) "
	"groups that this client can use. ckdemo reads one response per line from standard input. "
	"Enter 1 to open a session, 3 to log in, and 0 to quit. Enter an empty line to display the "
	"menu again.\n\n"
	"ckdemo prints a status line after each operation. Scripts must check these lines, because "
	"ckdemo exits with status 0 even if the HSM rejects an operation. If standard error is a "
	"terminal, ckdemo also explains why the operation failed.",
    .style = ANSWER_LINES,
    .flags = COMMAND_PRIVATE,
    .run = demo_run,
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory that stores the estate.\n"
		    "LOCALHSM_LUNA_CLIENT\tThe host name under which this client is registered on "
		    "the appliances. The default is localhost."},
    {"FILES",
	"ckdemo writes its results to the following files in the current directory, and overwrites "
	"them if they exist:\n\n"
	"ENCRYPT.BIN\tThe output of Encrypt File (menu item 40).\n"
	"DECRYPT.TXT\tThe output of Decrypt File (menu item 41).\n"
	"SIGN.BIN\tThe signature that Sign (menu item 42) writes and Verify (menu item 43) reads.\n"
	"DIGEST.HSH\tThe output of Hash File (menu item 44).\n"
	"wrapped.key\tThe output of Wrap Key (menu item 60)."},
    {"CAVEATS",
	"The real ckdemo has more menu items, such as those for slot events and options. localhsm "
	"doesn't simulate DES, CAST, SEED, ARIA, DSA, Diffie-Hellman, or RSA keys shorter than "
	"2048 bits. It also doesn't simulate the TRANSLA, IPSEC, and SET mechanisms.\n\n"
	"The real ckdemo is only partly documented, so the following behavior is unconfirmed:"},
};

static const struct line_style line_style = {.start = &start};

const struct program ckdemo = {
    .name = "ckdemo",
    .version = "ckdemo " LUNA_SOFTWARE,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of a Luna SA on this machine: no real HSM is reached",
    .about = "Use the keys of a Luna partition from a menu",
    .line_style = &line_style,
    .record = record_in_journal,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
};
