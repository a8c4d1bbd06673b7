/*
 * Writes the "passed" and "summary" fields that start the JSON output of commands such as verify.
 */
#include "lab/verdict.h"

#include "json/writer.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define SUMMARY_SIZE 1024

void verdict_write_json(struct json_writer *out, bool has_passed, const char *sentences)
{
	char summary[SUMMARY_SIZE];

	(void)snprintf(summary, sizeof(summary), "%s", sentences);
	for (char *stop = summary; (stop = strstr(stop, ". ")) != NULL;) {
		stop[0] = ';';
		stop[2] = (char)tolower((unsigned char)stop[2]);
	}
	json_write_bool(out, "passed", has_passed);
	json_write_text(out, "summary", summary);
}
