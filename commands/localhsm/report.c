/*
 * Implements 'localhsm report', which summarizes a rehearsal and estimates its time and cost on
 * AWS.
 */
#include "lab/rehearsal.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"

#include <math.h>
#include <string.h>

/*
 * The default rate for estimating how long a migration takes on AWS. It is low because each
 * cloudhsm-cli command must first connect and log in.
 */
#define CALLS_PER_SECOND_DEFAULT 1
#define CALLS_PER_SECOND_MAX 10000

enum option { OPT_OUTPUT, OPT_SAVE, OPT_ALL, OPT_PRICE, OPT_CALLS_PER_SECOND };

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html or .md"),
    [OPT_ALL] =
	{
	    .name = "all",
	    .type = OPTION_FLAG,
	    .help = "Show the full command log and the details of every migrated key",
	},
    [OPT_PRICE] =
	{
	    .name = "price",
	    .type = OPTION_STRING,
	    .metavar = "PRICE",
	    .flags = OPTION_NOT_EMPTY,
	    .help = "Hourly price of an HSM in US dollars, such as 1.45, for the cost estimate",
	},
    [OPT_CALLS_PER_SECOND] =
	{
	    .name = "calls-per-second",
	    .type = OPTION_U64,
	    .metavar = "NUMBER",
	    .min = 1,
	    .max = CALLS_PER_SECOND_MAX,
	    .default_text = "1",
	    .help =
		"Number of commands and API calls per second, used to estimate the migration time",
	},
};

/* Parses a decimal price such as "1.45". Returns false if the string has any other format. */
static bool read_price(const char *text, double *price)
{
	size_t whole = strspn(text, "0123456789");
	size_t rest = text[whole] == '.' ? strspn(text + whole + 1, "0123456789") : 0;

	*price = 0;
	if (whole == 0 || whole > 9 || rest > 9 ||
	    text[whole + (text[whole] == '.') + rest] != '\0' || (text[whole] == '.' && rest == 0))
		return false;
	for (size_t i = 0; i < whole; i++)
		*price = *price * 10 + (text[i] - '0');
	for (size_t i = 0; i < rest; i++)
		*price += (text[whole + 1 + i] - '0') / pow(10, (double)i + 1);
	return true;
}

static int check(const struct args *args, struct error *err)
{
	const char *price = args_text(args, OPT_PRICE);
	double value;

	return !price || read_price(price, &value)
		   ? 0
		   : error_raisef(err, ERR_USAGE,
			 "--price must be a number such as 1.45, without a currency symbol");
}

static void show(struct command_context *context, const struct rehearsal *rehearsal,
    struct estate *estate, const struct args *args, struct reply *reply)
{
	struct output output = output_begin(args, reply);

	output_name_clusters(&output, estate);
	do {
		if (output.format == OUTPUT_JSON)
			rehearsal_write_json(reply_members(reply), rehearsal);
		else
			rehearsal_write_page(&output.text, rehearsal, output.medium);
	} while (output_next(&output, context));
	output_end(&output, reply);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct rehearsal_options chosen = {
	    .calls_per_second = args_number(args, OPT_CALLS_PER_SECOND, CALLS_PER_SECOND_DEFAULT),
	    .shows_all = args_has(args, OPT_ALL),
	};
	struct rehearsal rehearsal;
	const char *price = args_text(args, OPT_PRICE);
	int rc;

	chosen.has_price = price && read_price(price, &chosen.price);
	rc = rehearsal_read(app->host.estate, &chosen, &rehearsal, err);
	if (rc == 0)
		show(context, &rehearsal, app->host.estate, args, reply);
	rehearsal_done(&rehearsal);
	return rc;
}

const struct command command_report = {
    .path = "report",
    .summary = "Report the results of a rehearsal",
    .description =
	"Creates a report about a rehearsal, which is a practice migration in the simulator. The "
	"report covers everything that happened since localhsm began recording commands. The "
	"'localhsm twin' command turns on recording automatically. To turn on recording yourself, "
	"run 'localhsm set journal on'.\n\n"
	"The first page is a summary that you can attach to a change request. It shows which keys "
	"were migrated, which exist only on the source, and which were deleted. It also shows any "
	"security settings that were weakened, the estimated time and cost on AWS, and how to "
	"roll back. The report works with any migration tool, because localhsm identifies copied "
	"keys by their key material.",
    .details =
	"## Commands and failures\n\n"
	"The rest of the report lists every key, the guesses that the rehearsal relied on, the "
	"failed commands, and the command log. If the command log is long, the report shows only "
	"how often each command ran. To see the full log, specify --all. The report omits "
	"read-only commands that have no AWS equivalent, such as 'localhsm status'. In JSON "
	"format, the report includes every recorded command and its output. The 'counted' field "
	"is false for commands that the other report formats omit.\n\n"
	"The report also lists each failed call to the PKCS #11, JCE, or OpenSSL library, with "
	"its cause, its return code, and any suggested fix. In the JSON output, failed library "
	"calls appear in the 'commands' array, with the 'program' field set to 'library'. If no "
	"keys were migrated, the report begins with the number of failed commands and library "
	"calls. An attempt to read a missing or sensitive key attribute is not counted as a "
	"failure.\n\n"
	"## Inconsistent HSMs and twins\n\n"
	"When AWS adds an HSM, it copies the data from only one of the cluster's HSMs. AWS might "
	"do the same for a backup or an in-place migration. If that HSM is out of sync, users, "
	"keys, or settings can be lost. To simulate such losses and list them in the report, run "
	"'localhsm set strict on' before the rehearsal.\n\n"
	"Twins have dummy keys. As a result, the command log doesn't show the real cluster's key "
	"check values or public keys. To determine whether the real destination already had a "
	"copy of a key, localhsm compares the two clusters' keys in the inventory. If the "
	"inventory doesn't contain enough data, the report shows the key's status as 'unknown'. "
	"For dummy signing keys and incomplete inventories, see localhsm-migration(7).\n\n"
	"## Estimated duration\n\n"
	"The report estimates how long the migration would take on AWS. The estimate assumes that "
	"AWS API operations run one after another. For slow operations, such as creating an HSM, "
	"localhsm uses its own estimates of the duration. To simulate the same delays, run "
	"'localhsm set lag realistic'. All other requests are assumed to take one second each, "
	"unless you specify --calls-per-second. The estimate doesn't include manual steps.",
    OPTIONS(options),
    EXAMPLES({
	{"Show the result of a rehearsal", "report"},
	{"Create an HTML report for a change review, with a cost estimate",
	    "report --output html --price 1.45"},
    }),
    .reply = &rehearsal_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
