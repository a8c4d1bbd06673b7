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

static const struct reply_node change_fields[] = {
    {.name = "what", .type = REPLY_STRING},
    OPTIONAL_STRING("cluster-id"),
    OPTIONAL_STRING("name"),
    OPTIONAL_STRING("label"),
    {.name = "hsms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
};
static const struct reply_node change_node = OBJECT_NODE("", change_fields);

static const struct reply_node text_node = {.name = "", .type = REPLY_STRING};

static const struct reply_node command_fields[] = {
    {.name = "time", .type = REPLY_STRING},
    {.name = "program", .type = REPLY_STRING},
    {.name = "line", .type = REPLY_STRING},
    {.name = "status", .type = REPLY_NUMBER},
    {.name = "counted", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    OPTIONAL_STRING("refusal"),
    LIST_NODE("changes", &change_node),
    LIST_NODE("guesses", &text_node),
    LIST_NODE("leniencies", &text_node),
    {.name = "seconds", .type = REPLY_NUMBER},
    {.name = "answer", .type = REPLY_STRING},
};
static const struct reply_node command_node = OBJECT_NODE("", command_fields);

static const struct reply_node difference_fields[] = {
    {.name = "cluster-id", .type = REPLY_STRING},
    OPTIONAL_STRING("username"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "before", .type = REPLY_NUMBER},
    {.name = "after", .type = REPLY_NUMBER},
};
static const struct reply_node difference_node = OBJECT_NODE("", difference_fields);

static const struct reply_node guess_fields[] = {
    OPTIONAL_STRING("guess"),
    OPTIONAL_STRING("refusal"),
    {.name = "commands", .type = REPLY_NUMBER},
};
static const struct reply_node guess_node = OBJECT_NODE("", guess_fields);

static const struct reply_node leniency_fields[] = {
    {.name = "leniency", .type = REPLY_STRING},
    OPTIONAL_STRING("on-aws"),
    {.name = "commands", .type = REPLY_NUMBER},
};
static const struct reply_node leniency_node = OBJECT_NODE("", leniency_fields);

static const struct reply_node copy_fields[] = {
    {.name = "destination", .type = REPLY_STRING},
    {.name = "route", .type = REPLY_STRING},
    OPTIONAL_STRING("key-reference"),
    OPTIONAL_STRING("kms-key-id"),
};
static const struct reply_node copy_node = OBJECT_NODE("", copy_fields);

static const struct reply_node key_fields[] = {
    {.name = "outcome", .type = REPLY_STRING},
    {.name = "place", .type = REPLY_STRING},
    OPTIONAL_STRING("key-reference"),
    {.name = "label", .type = REPLY_STRING},
    OPTIONAL_STRING("owner"),
    OPTIONAL_STRING("key-type"),
    {.name = "class", .type = REPLY_STRING},
    OPTIONAL_STRING("note"),
    OPTIONAL_STRING("backup-id"),
    {.name = "backup-presumed", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    LIST_NODE("copies", &copy_node),
};
static const struct reply_node key_node = OBJECT_NODE("", key_fields);

static const struct reply_node flow_fields[] = {
    {.name = "outcome", .type = REPLY_STRING},
    OPTIONAL_STRING("source"),
    OPTIONAL_STRING("destination"),
    OPTIONAL_STRING("route"),
    {.name = "keys", .type = REPLY_NUMBER},
};
static const struct reply_node flow_node = OBJECT_NODE("", flow_fields);

static const struct reply_node lowered_fields[] = {
    {.name = "kind", .type = REPLY_STRING},
    {.name = "place", .type = REPLY_STRING},
    {.name = "count", .type = REPLY_NUMBER},
    OPTIONAL_STRING("key-reference"),
    OPTIONAL_STRING("label"),
    {.name = "detail", .type = REPLY_STRING},
};
static const struct reply_node lowered_node = OBJECT_NODE("", lowered_fields);

static const struct reply_node rollback_fields[] = {
    {.name = "cluster-id", .type = REPLY_STRING},
    {.name = "way", .type = REPLY_STRING},
    OPTIONAL_STRING("deadline"),
    OPTIONAL_STRING("backup-id"),
    {.name = "backup-presumed", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    {.name = "deadline-presumed", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    {.name = "keys-gone", .type = REPLY_NUMBER},
    {.name = "keys-in-backups", .type = REPLY_NUMBER},
};
static const struct reply_node rollback_node = OBJECT_NODE("", rollback_fields);

static const struct reply_node twin_fields[] = {
    {.name = "cluster-id", .type = REPLY_STRING},
    LIST_NODE("unknown", &text_node),
};
static const struct reply_node twin_node = OBJECT_NODE("", twin_fields);

static const struct reply_node lost_fields[] = {
    {.name = "kind", .type = REPLY_STRING},
    {.name = "name", .type = REPLY_STRING},
    OPTIONAL_STRING("key-reference"),
    {.name = "cluster-id", .type = REPLY_STRING},
    {.name = "in", .type = REPLY_STRING},
    {.name = "copied-hsm-id", .type = REPLY_STRING},
};
static const struct reply_node lost_node = OBJECT_NODE("", lost_fields);

static const struct reply_node migration_fields[] = {
    {.name = "verdict", .type = REPLY_STRING},
    {.name = "summary", .type = REPLY_STRING},
    {.name = "complete", .type = REPLY_BOOL},
    {.name = "deleted", .type = REPLY_NUMBER},
    {.name = "left", .type = REPLY_NUMBER},
    {.name = "moved", .type = REPLY_NUMBER},
    {.name = "arrived", .type = REPLY_NUMBER},
    {.name = "left-over", .type = REPLY_NUMBER},
    {.name = "unknown", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "temporary", .type = REPLY_NUMBER},
    {.name = "twins",
	.type = REPLY_ARRAY,
	.flags = REPLY_OPTIONAL,
	.children = &twin_node,
	.n_children = 1},
    {.name = "lost",
	.type = REPLY_ARRAY,
	.flags = REPLY_OPTIONAL,
	.children = &lost_node,
	.n_children = 1},
    LIST_NODE("flows", &flow_node),
    LIST_NODE("lowered", &lowered_node),
    LIST_NODE("rollback", &rollback_node),
    LIST_NODE("keys", &key_node),
};

static const struct reply_node members[] = {
    {.name = "journal", .type = REPLY_STRING},
    {.name = "began", .type = REPLY_STRING},
    OPTIONAL_STRING("logs"),
    OPTIONAL_STRING("logs-until"),
    {.name = "refused", .type = REPLY_NUMBER},
    {.name = "seconds", .type = REPLY_NUMBER},
    {.name = "hsm-hours", .type = REPLY_NUMBER},
    {.name = "cost", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    OBJECT_NODE("migration", migration_fields),
    LIST_NODE("commands", &command_node),
    LIST_NODE("changes-without-command", &change_node),
    LIST_NODE("differences", &difference_node),
    LIST_NODE("guesses", &guess_node),
    LIST_NODE("leniencies", &leniency_node),
};

static const struct reply_node answer = OBJECT_NODE("", members);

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
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
