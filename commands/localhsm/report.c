/* report: what was done in the estate since its journal began, and what it means for the real
 * service. */
#include "lab/rehearsal.h"

#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"

#include <math.h>
#include <string.h>

/* A guess: a single command opens connections and logs in first. */
#define CALLS_A_SECOND 1
#define CALLS_A_SECOND_MAX 10000

enum option { OPT_OUTPUT, OPT_ALL, OPT_PRICE, OPT_CALLS_PER_SECOND };

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_ALL] =
	{
	    .name = "all",
	    .type = OPTION_FLAG,
	    .help = "List every command, and the old and new reference of each moved key",
	},
    [OPT_PRICE] =
	{
	    .name = "price",
	    .type = OPTION_STRING,
	    .metavar = "PRICE",
	    .flags = OPTION_NOT_EMPTY,
	    .help = "Hourly price of an HSM, such as 1.45, for the cost estimate",
	},
    [OPT_CALLS_PER_SECOND] =
	{
	    .name = "calls-per-second",
	    .type = OPTION_U64,
	    .metavar = "NUMBER",
	    .min = 1,
	    .max = CALLS_A_SECOND_MAX,
	    .default_text = "1",
	    .help = "Number of commands and calls that AWS handles per second",
	},
};

static const struct example examples[] = {
    {"Show the verdict on a rehearsal", "report"},
    {"Write it for a change board, with the costs of the HSMs",
	"report --output html --price 1.45"},
};

/* A price is digits, with digits after a point. */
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
		   : error_raisef(
			 err, ERR_USAGE, "--price takes a number such as 1.45, without a currency");
}

static void show(const struct rehearsal *rehearsal, const struct args *args, struct reply *reply)
{
	struct output output = output_begin(args, reply);

	if (output.format == OUTPUT_JSON)
		rehearsal_write_json(reply_members(reply), rehearsal);
	else
		rehearsal_write_page(&output.text, rehearsal, output.medium);
	output_end(&output, reply);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct rehearsal_options chosen = {
	    .calls_per_second = args_number(args, OPT_CALLS_PER_SECOND, CALLS_A_SECOND),
	    .shows_all = args_has(args, OPT_ALL),
	};
	struct rehearsal rehearsal;
	const char *price = args_text(args, OPT_PRICE);
	int rc;

	chosen.has_price = price && read_price(price, &chosen.price);
	rc = rehearsal_read(app->host.estate, &chosen, &rehearsal, err);
	if (rc == 0)
		show(&rehearsal, args, reply);
	rehearsal_done(&rehearsal);
	return rc;
}

const struct command command_report = {
    .path = "report",
    .summary = "Show what a rehearsal moved and left, and what to check on AWS",
    .description =
	"Reports on the rehearsal since the journal began. Page one is for a change board. It "
	"has the verdict, the keys that moved, were left behind or were deleted, the "
	"protection that was lowered, the time and cost on AWS, and the way back. The report "
	"follows the key material, so it does not matter which program moved the keys.\n\n"
	"The details list every key, the guesses about AWS that the rehearsal relied on, and "
	"the refusals. The log of commands comes last. A long log is summed up by kind, unless "
	"you give --all. The counts and the log leave out the commands of localhsm that AWS does "
	"not have and that changed nothing, such as status. JSON has each command "
	"with its answer, and those with counted false.\n\n"
	"Each failed call to the PKCS #11, JCE, or OpenSSL library counts as a refused command "
	"of the program 'library'. Reading an attribute that a key doesn't have or doesn't reveal "
	"is not counted.\n\n"
	"In strict mode a backup, a new HSM and a migration in place copy one HSM. If the HSMs "
	"disagreed, lost names what that one lacked.\n\n"
	"A twin has made-up key material, so check values and public keys in the log are not "
	"the real ones. Keys that two twins had already are paired by their lists. Where those "
	"do not tell, the outcome is unknown. twins names what else the lists did not show.\n\n"
	"Times are estimates. Operations of the control plane take as long as with set lag "
	"realistic, one after the other. Any other request to HSMs or to a service takes a "
	"second, unless you give --calls-per-second. The time that people need is not counted.\n\n"
	"To start the journal, run twin or set journal on.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &rehearsal_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
