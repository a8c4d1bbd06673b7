/*
 * Finds outdated copies of the JCE provider in Maven's cache. Every release of localhsm has the
 * Maven coordinates of AWS's provider, so Maven never replaces its copy after an upgrade.
 */
#include "base/files.h"
#include "lab/doctor/checks.h"
#include "lab/run.h"

#include <stdio.h>
#include <string.h>

#define JAR_SIZE_MAX ((size_t)256 << 20)
/* The names of a JAR file's members aren't compressed, and AWS's file has no such member. */
#define OUR_PACKAGE "localhsm/"

static void compare_jars(struct doctor *doctor, const char *cached, const char *installed)
{
	struct bytes theirs = BYTES_INIT, ours = BYTES_INIT;
	struct error error = ERROR_INIT;

	if (file_read_regular(cached, JAR_SIZE_MAX, &theirs, &error) != 0 ||
	    file_read_regular(installed, JAR_SIZE_MAX, &ours, &error) != 0) {
		doctor_report(doctor, "maven", DOCTOR_SKIPPED,
		    "Can't compare Maven's cached JAR file with the installed one: %s", error.text);
	} else if (!memmem(bytes_text(&theirs), theirs.len, OUR_PACKAGE, strlen(OUR_PACKAGE))) {
		doctor_report(doctor, "maven", DOCTOR_SKIPPED,
		    "Maven's cached file %s is not localhsm's provider, so it is probably AWS's",
		    cached);
	} else if (theirs.len == ours.len && memcmp(theirs.data, ours.data, ours.len) == 0) {
		doctor_report(doctor, "maven", DOCTOR_OK,
		    "Maven's cached file %s matches the installed JAR file", cached);
	} else {
		doctor_report(doctor, "maven", DOCTOR_WARNING,
		    "Maven's cached file %s differs from the installed JAR file, so Maven builds "
		    "use another build of localhsm, which might lack this version's checks",
		    cached);
		doctor_step(doctor, "cp", "--", installed, cached);
	}
	bytes_done(&theirs);
	bytes_done(&ours);
}

static int check_library(
    void *context, const char *variable, const char *path, struct error *err UNUSED)
{
	static const char *const artifacts[] = {"cloudhsm", "cloudhsm-jce"};
	struct doctor *doctor = context;
	const char *home = doctor_variable(doctor, "HOME");
	char cached[PATH_MAX];

	if (!home || strcmp(variable, "LOCALHSM_JCE_JAR") != 0)
		return 0;
	for (size_t i = 0; i < ARRAY_LENGTH(artifacts); i++) {
		(void)snprintf(cached, sizeof(cached),
		    "%s/.m2/repository/com/amazonaws/%s/" SDK_VERSION "/%s-" SDK_VERSION ".jar",
		    home, artifacts[i], artifacts[i]);
		if (file_exists(cached))
			compare_jars(doctor, cached, path);
	}
	return 0;
}

void doctor_check_maven(struct doctor *doctor)
{
	(void)!run_each_library(doctor->host->programs, check_library, doctor, NULL);
}
