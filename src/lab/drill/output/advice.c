/* How scripts avoid each cause: a sentence, and two lines of shell that fit a screen. */
#include "lab/drill/output/private.h"

#include "base/attributes.h"
#include "base/text.h"

#include <string.h>

#define LIST_KEYS "cloudhsm-cli key list --filter \"attr.label=$label\" >list\n"
#define KEY_COUNT "$(jq .data.total_key_count list)"
#define CHECK_ANSWER                                                                               \
	"cloudhsm-cli \"$@\" >answer.json\n"                                                       \
	"[ \"$(jq .error_code answer.json)\" = 0 ] || exit 1\n"
#define LOOK_FIRST LIST_KEYS "case " KEY_COUNT " in 0) make_key;; 1) ;; *) exit 1; esac\n"
#define COUNT_HSMS                                                                                 \
	"aws cloudhsmv2 describe-clusters --filters clusterIds=$id >c.json || exit\n"              \
	"[ \"$(jq '.Clusters[0].Hsms | length' c.json)\" -ge 2 ] || add_hsm\n"
#define LIST_USERS "cloudhsm-cli user list >list; [ $(jq .error_code list) = 0 ] || exit 1\n"
#define FIND_USER LIST_USERS "grep -qF \"\\\"$name\\\"\" list || create_user\n"
#define LIST_KMS_KEYS                                                                              \
	"ids=$(aws kms list-keys --query 'Keys[].KeyId' --output text) || exit\n"                  \
	"for id in $ids; do aws kms describe-key --key-id $id || exit; done >keys\n"
#define LIST_COVERAGE "cloudhsm-cli key list --verbose --filter \"attr.label=$label\" >list\n"
#define IF_EVERYWHERE "grep -q '\"full\"' list && ! grep -q inconsistent list"
#define RETRY "for try in 1 2 3; do step && break\n[ $try != 3 ] || exit 1; sleep 1; done\n"

#define NOT_EMPTY "A failed list or login is not an empty list: stop unless you have its answer."
#define SKIP_DONE "For a second run to finish the work, skip each step whose result is there."

/* The first row that fits counts. THING_OTHER fits all things. */
static const struct row {
	enum why cause;
	enum drill_thing thing;
	struct drill_advice advice;
} rows[] = {
    {WHY_EXIT_STATUS, THING_OTHER,
	{"exit-status", "Test error_code in each answer, and not only the exit status.",
	    CHECK_ANSWER}},
    {WHY_WORDING, THING_OTHER,
	{"wording", "Do not search the text of a refusal: ask a list how things are.", LOOK_FIRST}},
    {WHY_ORDER, THING_OTHER,
	{"order", "Choose by label or id, and never by the place in a list.",
	    LIST_KEYS "[ \"" KEY_COUNT "\" = 1 ] || exit 1\n"}},
    {WHY_GUESS, THING_OTHER,
	{"guess", "Let the script work with both answers: read back what each step has done.",
	    LIST_KEYS "[ \"" KEY_COUNT "\" = 1 ] || exit 1\n"}},
    {WHY_UNMET, THING_OTHER,
	{"shared-state",
	    "Keep the script's state in the current directory: all trials share other files.",
	    "state=./state\n"
	    "mkdir -p \"$state\"\n"}},
    {WHY_ENDLESS, THING_OTHER,
	{"endless",
	    "Give each loop a limit, or raise --timeout if the script only waits that long.",
	    RETRY}},
    {WHY_PASSWORD, THING_OTHER,
	{"password",
	    "Save a new password before you set it, and keep the old one until every HSM has the "
	    "new one.",
	    "[ -s pw.new ] || openssl rand -hex 12 >pw.new\n"
	    "set_password \"$(cat pw.new)\" && cp pw pw.old && mv pw.new pw\n"}},
    {WHY_LAG, THING_KEY,
	{"lag",
	    "Count a key as made although some HSMs lack it, because the service copies it later.",
	    LOOK_FIRST}},
    {WHY_LAG, THING_OTHER,
	{"lag", "Count what is still on its way as made, and then wait for it.", COUNT_HSMS}},
    {WHY_READ, THING_USER, {"failed-read", NOT_EMPTY, FIND_USER}},
    {WHY_READ, THING_CLUSTER, {"failed-read", NOT_EMPTY, COUNT_HSMS}},
    {WHY_READ, THING_KMS, {"failed-read", NOT_EMPTY, LIST_KMS_KEYS}},
    {WHY_READ, THING_OTHER, {"failed-read", NOT_EMPTY, LOOK_FIRST}},
    {WHY_DELETED, THING_OTHER,
	{"deleted-early", "Delete a key only after a list has shown its copy on every HSM.",
	    LIST_COVERAGE IF_EVERYWHERE " || exit 1\n"}},
    {WHY_DOUBLED, THING_CLUSTER,
	{"doubled", "A call that fails may have worked: count what is there before each attempt.",
	    COUNT_HSMS}},
    {WHY_DOUBLED, THING_KMS,
	{"doubled",
	    "A call that fails may have worked: give the key a description, and look for that "
	    "before each attempt.",
	    LIST_KMS_KEYS}},
    {WHY_DOUBLED, THING_OTHER,
	{"doubled",
	    "A command that fails may have worked: look for its result before each attempt.",
	    LOOK_FIRST}},
    {WHY_SINGLE_COPY, THING_OTHER,
	{"single-copy",
	    "The client deletes no key that only one HSM has, unless the key availability check is "
	    "off.",
	    "configure-cli --disable-key-availability-check; delete_key\n"
	    "configure-cli --enable-key-availability-check\n"}},
    {WHY_COVERAGE, THING_USER,
	{"coverage",
	    "A change can miss an HSM: read it back and repeat it, and let another admin set a "
	    "password twice, because no list shows it.",
	    LIST_USERS "! grep -q inconsistent list || repeat_change\n"}},
    {WHY_COVERAGE, THING_POLICY,
	{"coverage",
	    "A change can miss an HSM, and a list shows only the highest quorum value: set it "
	    "twice, in every run.",
	    "set_value || exit 1\n"
	    "set_value || exit 1\n"}},
    {WHY_COVERAGE, THING_OTHER,
	{"coverage", "A change can miss an HSM: read it back, and repeat it.",
	    LIST_COVERAGE IF_EVERYWHERE " || repeat_change\n"}},
    {WHY_IGNORED, THING_OTHER,
	{"ignored-failure",
	    "Stop at a step that fails, also in a session or a pipe, whose status hides that.",
	    CHECK_ANSWER}},
    {WHY_LEFT_OVER, THING_OTHER,
	{"left-over",
	    "Give what is temporary a fixed name, and begin by removing what an earlier run has "
	    "left.",
	    LIST_KEYS "case " KEY_COUNT " in 0) ;; 1) remove;; *) exit 1; esac\n"}},
    {WHY_SKIPPED, THING_OTHER,
	{"skipped-step",
	    "Give each step its own test: that the first is done says nothing of the others.",
	    "has_key || make_key\n"
	    "is_shared || share_key\n"}},
    {WHY_GAP, THING_OTHER,
	{"gap",
	    "Make the new thing before you remove the old one, and let a second run continue from "
	    "there.",
	    "has_new || make_new\n"
	    "if has_new && has_old; then remove_old; fi\n"}},
    {WHY_SECOND_RUN, THING_USER, {"second-run", SKIP_DONE, FIND_USER}},
    {WHY_SECOND_RUN, THING_CLUSTER, {"second-run", SKIP_DONE, COUNT_HSMS}},
    {WHY_SECOND_RUN, THING_KMS, {"second-run", SKIP_DONE, LIST_KMS_KEYS}},
    {WHY_SECOND_RUN, THING_OTHER, {"second-run", SKIP_DONE, LOOK_FIRST}},
    {WHY_NO_RETRY, THING_OTHER,
	{"no-retry", "To need no second run, repeat a step that looks for its result first.",
	    RETRY}},
};

/* What the example is about: the thing that differs, or else that of the request. */
static enum drill_thing topic_of(const struct drill_trial *trial)
{
	const char *kind = trial->change ? trial->change->kind : "";

	if (trial->differences.count > 0)
		return trial->differences.items->thing;
	if (trial->change && trial->change->is_call)
		return strstr(kind, "Hsm") || strstr(kind, "Cluster") || strstr(kind, "Backup")
			   ? THING_CLUSTER
			   : THING_KMS;
	return starts_with(kind, "user-") ? THING_USER : THING_OTHER;
}

const struct drill_advice *drill_advice(const struct drill_trial *trial)
{
	const struct cause_key key = drill_cause(trial);
	const enum drill_thing thing = key.thing != THING_OTHER ? key.thing : topic_of(trial);
	size_t i = 0;

	while (i + 1 < ARRAY_LENGTH(rows) &&
	       (rows[i].cause != key.cause ||
		   (rows[i].thing != THING_OTHER && rows[i].thing != thing)))
		i++;
	return &rows[i].advice;
}
