/* Defines the jce_info command and its man page. */
#include "commands/programs.h"

#include "base/bytes.h"
#include "base/files.h"
#include "cli/args.h"
#include "cli/command.h"
#include "commands/jce_info/collect.h"
#include "localhsm/host.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUFFIX ".txt"

enum option { OPT_FILE };

static const struct option_spec options[] = {
    [OPT_FILE] = {.name = "file",
	.type = OPTION_PATH,
	.flags = OPTION_WRITTEN,
	.metavar = "FILE",
	.help = "Save the report in this file instead of a new file in /tmp. AWS's jce_info might "
		"not have this option"},
};

static int save(
    struct command_context *context, const char *path, const struct bytes *text, struct error *err)
{
	const struct host *host = context->app;
	struct bytes line = BYTES_INIT;
	int rc = file_write(path, text->data, text->len, S_IRUSR | S_IWUSR | FILE_ALLOW_IN_PLACE,
	    home_owner(&host->home), err);

	bytes_append_format(&line, "%s\n", path);
	if (rc == 0)
		rc = bytes_failed(&line) ? error_raise(err, ERR_MEMORY)
					 : context_print(context, bytes_text(&line), err);
	bytes_done(&line);
	return rc;
}

/*
 * Saves the report in the temporary directory. The file name must be unpredictable, because other
 * users can write to that directory.
 */
static int save_temporary(
    struct command_context *context, const struct bytes *text, struct error *err)
{
	const char *directory = getenv("TMPDIR");
	char *path = path_join(
	    directory && directory[0] != '\0' ? directory : "/tmp", "jce_info-XXXXXX" SUFFIX);
	int fd, rc;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	fd = mkstemps(path, sizeof(SUFFIX) - 1);
	if (fd < 0) {
		rc = error_raise(err, ERR_FILE_WRITE, path, strerror(errno));
	} else {
		close(fd);
		rc = save(context, path, text, err);
		if (rc != 0)
			(void)unlink(path);
	}
	free(path);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply UNUSED,
    struct error *err)
{
	struct host *host = context->app;
	struct bytes text = BYTES_INIT;
	int rc = host_find(host, HOME_READ, err);

	if (rc != 0)
		return rc;
	jce_info_collect(&host->home, &text);
	if (bytes_failed(&text))
		rc = error_raise(err, ERR_MEMORY);
	else if (args_has(args, OPT_FILE))
		rc = save(context, args_text(args, OPT_FILE), &text, err);
	else
		rc = save_temporary(context, &text, err);
	bytes_done(&text);
	return rc;
}

static const struct command command = {
    .path = "",
    .summary = "Save the configuration and the logs of the JCE provider in one file",
    .description =
	"Saves a text report for a support request, and prints the report's path. The report "
	"contains the versions of the JCE provider and the operating system, and the provider's "
	"configuration and logs. It contains no keys or passwords, and only you can read it. If a "
	"file can't be read, the report contains the error message instead.\n\n"
	"AWS's jce_info collects the same information. AWS doesn't document the name or format of "
	"its report, so they may differ from localhsm's.",
    OPTIONS(options),
    EXAMPLES({{"Save the report in the current directory", "--file support.txt"}}),
    .style = ANSWER_SILENT,
    .run = run,
};

static const struct command *const commands[] = {&command};

static const struct manual_section sections[] = {
    {"ENVIRONMENT",
	"LOCALHSM_CLIENT, LOCALHSM_HOME, CLOUDHSM_CONFIG_FILENAME\tThese variables are described "
	"in configure-jce(1).\n"
	"TMPDIR\tThe directory in which to save the report. The default is /tmp."},
};

const struct program jce_info = {
    .name = "jce_info",
    .version = "jce_info " SDK_VERSION,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of AWS CloudHSM on this machine: no real HSM is reached",
    .about = "Collect support information about the JCE provider",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .manual = sections,
    .n_manual = ARRAY_LENGTH(sections),
};
