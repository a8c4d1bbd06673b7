/* Defines the lunash program, its command syntax, and its man page. */
#include "commands/programs.h"

#include "commands/classic/lunash/app.h"

static int greet(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply, struct error *err UNUSED)
{
	reply_print(reply, "Luna SA " LUNA_SOFTWARE "-1 Command Line Shell\n\n");
	return 0;
}

static const struct command start = {.path = "",
    .style = ANSWER_LINES,
    .needs = LUNASH_APPLIANCE,
    .flags = COMMAND_REPL,
    .run = greet};

static int leave(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	context_end_session(context);
	return 0;
}

static const struct command end = {
    .path = "exit",
    .summary = "Exit the shell",
    .description = "Ends the session, and logs out the HSM Administrator.",
    EXAMPLE("End the session", "exit"),
    .style = ANSWER_LINES,
    .run = leave,
};

static const struct command help = {
    .path = "help",
    .summary = "Get help",
    .description = "Lists the commands in a group, or shows the syntax of a command.",
    EXAMPLE("List the commands for partitions", "help partition"),
    .style = ANSWER_LINES,
    .flags = COMMAND_HELP,
};

static const struct command *const commands[] = {
    &help,
    &end,
#define COMMAND(name) &(name),
#include "commands/classic/lunash/commands.def"
#undef COMMAND
};

static const struct command_group groups[] = {
    {"audit", "Manage the Audit role"},
    {"client", "Manage clients"},
    {"hsm", "Manage the HSM"},
    {"hsm firmware", "Roll back the firmware"},
    {"hsm update", "Update the firmware"},
    {"partition", "Manage partitions"},
    {"syslog", "Read and delete the syslog"},
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory that stores the estate.\n"
		    "LOCALHSM_LUNA\tThe IP address, serial number, or label of the appliance to "
		    "administer. This variable is required if you have more than one appliance."},
    {"CAVEATS",
	"The real lunash runs on the appliance, and you connect to it with SSH. The simulated "
	"lunash runs locally, and has the privileges of the appliance's serial console. The "
	"commands for networking, certificates, SNMP, backup HSMs, and the secure audit log aren't "
	"simulated. Policy listings include only the policies that localhsm enforces.\n\n"
	"The real lunash is only partly documented, so the following behavior is unconfirmed:"},
};

static const struct line_style line_style = {
    .grammar = LINES_PREFIXES | LINES_OPTION_PREFIXES | LINES_ANY_CASE,
    .start = &start,
    .single = "",
    .help_head = "The following commands are available:\n\n",
    .name_column = 1,
    .summary_column = 20,
    .trailer = lunash_trailer,
};

const struct program lunash = {
    .name = "lunash",
    .version = "lunash " LUNA_SOFTWARE,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of a Luna SA on this machine: no real HSM is reached",
    .about = "Administer a Luna SA appliance of CloudHSM Classic",
    .line_style = &line_style,
    .repl_prompt = "lunash:>",
    .prompt = lunash_prompt,
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .groups = groups,
    .n_groups = ARRAY_LENGTH(groups),
    .prepare = lunash_prepare,
    .record = record_in_journal,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
};
