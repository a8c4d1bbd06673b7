/* Collects findings, and builds repair commands that users can paste into a shell. */
#include "lab/doctor/findings.h"

#include "base/files.h"
#include "base/quoted.h"
#include "base/text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RENAME_ATTEMPTS_MAX 1000

void doctor_end_finding(struct doctor *doctor)
{
	const char *command = pool_take(&doctor->pool, &doctor->command);

	if (doctor->n_findings > 0)
		doctor->findings[doctor->n_findings - 1].command = command;
}

void doctor_report(
    struct doctor *doctor, const char *check, enum doctor_result result, const char *format, ...)
{
	va_list list;

	doctor_end_finding(doctor);
	va_start(list, format);
	*POOL_ADD(&doctor->pool, doctor->findings, doctor->n_findings) =
	    (struct doctor_finding){.check = check,
		.result = result,
		.message = pool_vformat(&doctor->pool, format, list),
		.command = ""};
	va_end(list);
}

struct bytes *doctor_command(struct doctor *doctor)
{
	assert(doctor->n_findings > 0 || doctor->pool.failed);
	return &doctor->command;
}

void doctor_append(struct doctor *doctor, const char *text)
{
	bytes_append_text(doctor_command(doctor), text);
}

const char *doctor_variable(const struct doctor *doctor, const char *name)
{
	const char *value = doctor->host->variable(name);

	return value && value[0] != '\0' ? value : NULL;
}

bool doctor_find_program(const struct doctor *doctor, const char *name, char path[PATH_MAX])
{
	char found[PATH_MAX];

	return path_search(doctor->host->variable("PATH"), name, found) && realpath(found, path);
}

bool doctor_is_our_program(const struct doctor *doctor, const char *path)
{
	const size_t len = strlen(doctor->host->programs);

	return strncmp(path, doctor->host->programs, len) == 0 && strrchr(path, '/') == path + len;
}

static void append_program(struct doctor *doctor, const char *name)
{
	char found[PATH_MAX], *path = NULL;

	if (doctor->host->programs[0] != '\0' &&
	    !(doctor_find_program(doctor, name, found) && doctor_is_our_program(doctor, found)))
		path = path_join(doctor->host->programs, name);
	quoted_append_word(doctor_command(doctor), path ? path : name);
	free(path);
}

void doctor_program(struct doctor *doctor, const char *name)
{
	doctor_append(doctor, steps_next(doctor_command(doctor))->len > 0 ? " " : "");
	append_program(doctor, name);
}

void doctor_add_steps(struct doctor *doctor, const char *line)
{
	static const char *const programs[] = {"localhsm", "cloudhsm-cli", "configure-cli"};
	struct bytes *command = steps_next(doctor_command(doctor));

	bytes_append_text(command, command->len > 0 ? " " : "");
	while (*line != '\0') {
		const char *step = line;
		const size_t len = steps_take(&line), first = strcspn(step, " ");
		size_t taken = 0;

		for (size_t i = 0; i < ARRAY_LENGTH(programs); i++) {
			if (strlen(programs[i]) == first && starts_with(step, programs[i])) {
				append_program(doctor, programs[i]);
				taken = first;
			}
		}
		bytes_append(command, step + taken, len - taken);
	}
}

static void assign(struct doctor *doctor, const char *first, const char *name, const char *value)
{
	doctor_step(doctor, first);
	bytes_append_format(doctor_command(doctor), " %s=", name);
	quoted_append_word(doctor_command(doctor), value);
}

void doctor_localhsm_with_variable(
    struct doctor *doctor, const char *runner, const char *name, const char *value)
{
	assign(doctor, runner, name, value);
	doctor_append(doctor, " ");
	append_program(doctor, "localhsm");
}

void doctor_install(struct doctor *doctor, const char *debian_name, const char *rpm_name)
{
	if (file_exists("/etc/debian_version"))
		doctor_step(doctor, "sudo", "apt-get", "install", debian_name);
	else
		doctor_step(doctor, "sudo", "dnf", "install", rpm_name);
}

void doctor_export(struct doctor *doctor, const char *name, const char *value)
{
	assign(doctor, "export", name, value);
}

void doctor_rename_broken(struct doctor *doctor, const char *path)
{
	struct bytes target = BYTES_INIT;
	int len = (int)strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	bytes_append_format(&target, "%.*s.broken", len, path);
	for (int i = 2; i < RENAME_ATTEMPTS_MAX && file_exists(bytes_text(&target)); i++) {
		bytes_clear(&target);
		bytes_append_format(&target, "%.*s.broken-%d", len, path, i);
	}
	doctor->pool.failed |= bytes_failed(&target);
	doctor_step(doctor, "mv", "-n", path, bytes_text(&target));
	bytes_done(&target);
}
