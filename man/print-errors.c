/* Prints localhsm-errors(7) in mdoc, from the list of errors. */
#include "base/bytes.h"
#include "base/error.h"
#include "cli/man/man.h"
#include "cli/man/text.h"

#include <stdio.h>
#include <string.h>

static const char *const classes[] = {
    [CLASS_USAGE] = "These errors mean that the command line is invalid. The message is printed on "
		    "standard error. The exit status is 252 for the commands of 'localhsm "
		    "cloudhsmv2', 'localhsm kms', and 'localhsm cloudhsm', and 2 for other commands.",
    [CLASS_START] = "These errors prevent a command from starting. The program prints one line "
		    "that begins with 'Error:' on standard error, and exits with status 1.",
    [CLASS_ANSWER] = "When one of these errors occurs, the command prints a JSON object on "
		     "standard output and exits with status 1. The 'error_code' field is 1, and "
		     "the 'data' field contains the message.",
    [CLASS_API] =
	"These errors are exceptions from the simulated AWS API. They are printed on "
	"standard error in the same format as in the AWS CLI, and the exit status is "
	"254. Each exception can have many different messages. localhsm uses AWS's wording where a "
	"public example is available. The other messages might be worded differently on AWS. To "
	"see which of those messages appeared during your tests, run 'localhsm report'.",
};

/* The subheading for each hundred error numbers, as errors.def groups them. */
static const char *const areas[] = {
    [1] = "General errors",
    [2] = "The command line",
    [3] = "Configuration and connections",
    [4] = "Users and logins",
    [5] = "Keys",
    [6] = "Cryptographic operations",
    [7] = "Quorums, MFA, and mutual TLS",
    [8] = "AWS APIs and CloudHSM Classic",
    [9] = "The tools of localhsm",
};

/* Text for a page: what the text would name is shown as dots. */
static void put(const char *text, struct bytes *out)
{
	struct sentence sentence;
	char plain[ERROR_TEXT_MAX];

	sentence_begin(&sentence, sizeof(plain));
	while ((text = sentence_add_template(&sentence, text)) != NULL)
		sentence_add(&sentence, PLACEHOLDER_VALUE, "[...]");
	sentence_end(&sentence, plain, NULL);
	/* Some messages have no fixed words, because the caller supplies the whole text. */
	if (plain[strspn(plain, "[.]: ")] == '\0')
		man_sentences("The text of this message depends on the cause of the error.", out);
	else
		man_sentences(plain, out);
}

static void print_class(enum error_class class, const char *title, struct bytes *out)
{
	size_t area = 0;

	bytes_append_format(out, ".Sh %s\n", title);
	man_sentences(classes[class], out);
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		enum error_code code = error_at(i);

		if (error_class_of(code) != class)
			continue;
		if ((size_t)code / 100 != area) {
			bytes_append_text(out, area != 0 ? ".El\n" : "");
			area = (size_t)code / 100;
			bytes_append_format(out, ".Ss %s\n.Bl -tag -width 10n\n", areas[area]);
		}
		bytes_append_format(out, ".It %d %s\n", (int)code, error_name(code));
		put(error_text(code), out);
		if (error_is_guess(code))
			bytes_append_text(
			    out, ".Pp\nOn AWS, this message might be worded differently.\n");
		if (*error_hint(code)) {
			bytes_append_text(out, ".Pp\n");
			put(error_hint(code), out);
		}
	}
	bytes_append_text(out, ".El\n");
}

int main(void)
{
	static const char *const programs[] = {"cloudhsm-cli", "configure-cli", "localhsm"};
	struct bytes page = BYTES_INIT;
	int rc;

	bytes_append_text(&page,
	    ".Dd " MAN_DATE "\n"
	    ".Dt LOCALHSM-ERRORS 7\n"
	    MAN_PROLOGUE_END
	    ".Sh NAME\n"
	    ".Nm localhsm-errors\n"
	    ".Nd error messages of cloudhsm-cli, configure-cli, and localhsm\n"
	    ".Sh DESCRIPTION\n"
	    "Every error has a number and a name.\nError numbers and names stay the same in every "
	    "release.\n"
	    "To use them in a script, set\n"
	    ".Ev LOCALHSM_ERROR_DETAIL\n"
	    "to 1.\n"
	    "The JSON output then includes an 'error' object with the fields 'code',\n\\&'name', "
	    "and 'hint'.\n"
	    "For errors that have no JSON output, these details are printed on standard\n"
	    "error after the message.\n"
	    ".Pp\n"
	    "In the messages below, [...] represents text that varies, such as a file name.\n"
	    "An estate is a simulated AWS account.\n"
	    "If AWS's wording of a message is unknown, a note below the message says so.\n");
	print_class(CLASS_ANSWER, "COMMAND ERRORS", &page);
	print_class(CLASS_START, "STARTUP ERRORS", &page);
	print_class(CLASS_USAGE, "USAGE ERRORS", &page);
	print_class(CLASS_API, "API ERRORS", &page);
	bytes_append_text(&page, ".Sh SEE ALSO\n");
	for (size_t i = 0; i < ARRAY_LENGTH(programs); i++) {
		man_reference(programs[i], &page);
		bytes_append_text(&page, i + 1 < ARRAY_LENGTH(programs) ? " ,\n" : "\n");
	}
	rc = bytes_failed(&page) || fwrite(page.data, 1, page.len, stdout) != page.len;
	bytes_done(&page);
	return rc || fflush(stdout) != 0;
}
