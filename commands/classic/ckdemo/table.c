/* Defines the ckdemo program and its man page. */
#include "commands/programs.h"

#include "commands/classic/ckdemo/demo.h"
#include "commands/common/journal-entry.h"

static const struct command start = {
    .path = "",
    .description =
	"Shows a menu of PKCS #11 functions for the partitions and HA groups of this client, and "
	"reads one answer per line from standard input. Open a session with 1, log in with 3, and "
	"quit with 0. An empty choice shows the menu again.\n\n"
	"Each entry ends with a status line. A refusal does not change the exit status, so a "
	"script must check those lines. "
	"A terminal also shows the cause.",
    .style = ANSWER_LINES,
    .flags = COMMAND_PRIVATE,
    .run = demo_run,
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory of the estate.\n"
		    "LOCALHSM_LUNA_CLIENT\tThe host name under which this client is registered; "
		    "localhost by default."},
    {"FILES", "Results replace these files in the working directory:\n\n"
	      "ENCRYPT.BIN\tThe result of entry 40.\n"
	      "DECRYPT.TXT\tThe result of entry 41.\n"
	      "SIGN.BIN\tThe signature that entry 42 writes and entry 43 verifies.\n"
	      "DIGEST.HSH\tThe result of entry 44.\n"
	      "wrapped.key\tThe result of entry 60."},
    {"CAVEATS", "The real menu has more entries, such as slot events and options. "
		"DES, CAST, SEED, ARIA, DSA, Diffie-Hellman, the TRANSLA, IPSEC and SET "
		"mechanisms, and RSA keys below 2048 bits are not simulated.\n\n"
		"Some behavior of the real program is undocumented, so localhsm guesses it:"},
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
