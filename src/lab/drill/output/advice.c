/* Defines the title, the recommended fix, and a short shell example for each type of problem. */
#include "lab/drill/output/private.h"

#include "base/attributes.h"
#include "base/text.h"
#include "lab/drill/events.h"

#include <string.h>

/* The examples keep responses in variables, because the drill treats any file as an output. */
#define EXIT_ON_ERROR                                                                              \
	"if [ \"$(printf %s \"$response\" | jq .error_code)\" != 0 ]; then\n"                      \
	"  exit 1\n"                                                                               \
	"fi\n"
#define CHECK_RESPONSE "response=$(cloudhsm-cli \"$@\")\n" EXIT_ON_ERROR
#define COUNT_KEYS                                                                                 \
	"keys=$(cloudhsm-cli key list --filter \"attr.label=$label\")\n"                           \
	"count=$(printf %s \"$keys\" | jq .data.total_key_count)\n"
#define REQUIRE_ONE_KEY                                                                            \
	COUNT_KEYS                                                                                 \
	"if [ \"$count\" != 1 ]; then\n"                                                           \
	"  exit 1\n"                                                                               \
	"fi\n"
#define CREATE_IF_MISSING                                                                          \
	COUNT_KEYS                                                                                 \
	"if [ \"$count\" = 0 ]; then\n"                                                            \
	"  create_key\n"                                                                           \
	"elif [ \"$count\" != 1 ]; then\n"                                                         \
	"  exit 1 # The query failed, or several keys have this label.\n"                          \
	"fi\n"
#define COUNT_HSMS                                                                                 \
	"count=$(aws cloudhsmv2 describe-clusters --filters \"clusterIds=$id\" \\\n"               \
	"  --query 'length(Clusters[0].Hsms)' --output json) || exit 1\n"                          \
	"if [ \"$count\" -lt 2 ]; then\n"                                                          \
	"  add_hsm\n"                                                                              \
	"fi\n"
#define READ_USER_COVERAGE                                                                         \
	"response=$(cloudhsm-cli user list)\n" EXIT_ON_ERROR                                       \
	"coverage=$(printf %s \"$response\" | jq -r --arg name \"$name\" '.data.users[] |\n"       \
	"  select(.username == $name).\"cluster-coverage\"')\n"
#define FIND_USER                                                                                  \
	READ_USER_COVERAGE                                                                         \
	"if [ \"$coverage\" != full ]; then\n"                                                     \
	"  create_user # This also adds the user to the HSMs that lack it.\n"                      \
	"fi\n"
#define LIST_KMS_KEYS                                                                              \
	"ids=$(aws kms list-keys --query 'Keys[].KeyId' --output text) || exit 1\n"                \
	"keys=$(for id in $ids; do\n"                                                              \
	"  aws kms describe-key --key-id \"$id\" --output json || exit 1\n"                        \
	"done) || exit 1\n"
#define UNLESS_KEY_IS_EVERYWHERE(action)                                                           \
	"keys=$(cloudhsm-cli key list --verbose --filter \"attr.label=$label\")\n"                 \
	"coverage=$(printf %s \"$keys\" |\n"                                                       \
	"  jq -r '.data.matched_keys[].\"key-info\".\"cluster-coverage\"' | sort -u)\n"            \
	"if [ \"$coverage\" != full ]; then\n"                                                     \
	"  " action "\n"                                                                           \
	"fi\n"
#define RETRY(command, attempts, seconds)                                                          \
	"for attempt in $(seq " #attempts "); do\n"                                                \
	"  if " command "; then\n"                                                                 \
	"    break\n"                                                                              \
	"  elif [ \"$attempt\" = " #attempts " ]; then\n"                                          \
	"    exit 1\n"                                                                             \
	"  fi\n"                                                                                   \
	"  sleep " #seconds "\n"                                                                   \
	"done\n"

/* These examples are for applications. */
#define RECONNECT                                                                                  \
	"def sign(data):\n"                                                                        \
	"    global session, key\n"                                                                \
	"    for attempt in range(4):\n"                                                           \
	"        try:\n"                                                                           \
	"            if attempt > 0:\n"                                                            \
	"                time.sleep(0.1 * 2 ** attempt)\n"                                         \
	"                library.closeAllSessions(slot)\n"                                         \
	"                session = library.openSession(slot, CKF_RW_SESSION)\n"                    \
	"                session.login(pin)\n"                                                     \
	"                key = find_key(session)\n"                                                \
	"            return session.sign(key, data, mechanism)\n"                                  \
	"        except PyKCS11Error as error:\n"                                                  \
	"            if error.value == CKR_PIN_INCORRECT:\n"                                       \
	"                sys.exit(\"Another attempt could lock the user out.\")\n"                 \
	"            if attempt == 3:\n"                                                           \
	"                raise\n"
#define RETRY_IN_JAVA                                                                              \
	"for (int attempt = 0; ; attempt++) {\n"                                                   \
	"    try {\n"                                                                              \
	"        if (attempt > 0) {\n"                                                             \
	"            Thread.sleep(100L << attempt);\n"                                             \
	"            key = findOrCreateKey();\n"                                                   \
	"        }\n"                                                                              \
	"        return sign(key, data);\n"                                                        \
	"    } catch (FailedLoginException e) {\n"                                                 \
	"        throw new Error(\"Another attempt could lock the user out.\", e);\n"              \
	"    } catch (Exception e) {\n"                                                            \
	"        if (attempt == 3) throw e;\n"                                                     \
	"    }\n"                                                                                  \
	"}\n"
#define LOG_IN_WITH_SUNPKCS11                                                                      \
	"for (int attempt = 0; ; attempt++) {\n"                                                   \
	"    try {\n"                                                                              \
	"        if (attempt > 0) {\n"                                                             \
	"            Thread.sleep(100L << attempt);\n"                                             \
	"            keyStore.load(null, pin); // SunPKCS11 logs in again.\n"                      \
	"            key = keyStore.getKey(alias, null);\n"                                        \
	"        }\n"                                                                              \
	"        return sign(key, data);\n"                                                        \
	"    } catch (Exception e) {\n"                                                            \
	"        if (attempt == 3) throw e;\n"                                                     \
	"    }\n"                                                                                  \
	"}\n"
#define RECONNECT_IN_PKCS11                                                                        \
	"Call C_CloseAllSessions first, and then open a session, log in, and find your keys. "     \
	"That works whether or not the login survived. If you can't change the code, restart the " \
	"application when a health check that uses a key fails."

static const struct {
	const char *sentence, *example;
} libraries[TRIAL_LIBRARIES] = {
    [USES_NO_LIBRARY] = {"", ""},
    [USES_OLD_LIBRARY] = {OLD_LIBRARY_NOTICE ".", ""},
    [USES_JCE] = {"The JCE provider logs in again by itself.", RETRY_IN_JAVA},
    [USES_OPENSSL] = {"The CloudHSM OpenSSL provider and engine log in again by themselves.", ""},
    [USES_PKCS11] = {RECONNECT_IN_PKCS11, ""},
    [USES_LIBP11] =
	{"Because this application uses libp11, the simplest way is to configure the CloudHSM "
	 "OpenSSL provider or engine instead, which log in again by themselves.",
	    ""},
    [USES_PYKCS11] = {RECONNECT_IN_PKCS11, RECONNECT},
    [USES_SUNPKCS11] = {"This application uses SunPKCS11. Use the CloudHSM JCE provider instead, "
			"or load the keystore again after an error.",
	LOG_IN_WITH_SUNPKCS11},
};

#define IGNORED_ERROR "ignored-error", "The command reports success after it skips an operation"
#define ALLOW_FAILED_REQUESTS                                                                      \
	"If the command tests a service that reports a failed request to its caller, or if it "    \
	"skips the operation on purpose, add --allow-failed-requests."
#define FAILED_READ                                                                                \
	"failed-read", "The command treats a failed query as an empty result",                     \
	    "Stop the script if a login or a list command fails. A failed query doesn't mean "     \
	    "that the resource is missing."
#define SECOND_RUN                                                                                 \
	"second-run", "The command can't resume after a failure",                                  \
	    "Skip each step that is already complete, so that a rerun can finish the remaining "   \
	    "work."
#define LAG "lag", "The command doesn't wait for operations that an earlier run started"
#define DUPLICATE "doubled", "Retrying the command creates a duplicate resource"
#define COVERAGE "coverage", "The command's change isn't applied to every HSM"

/* The first matching row is used. RESOURCE_OTHER matches every type of resource. */
static const struct row {
	enum problem_kind cause;
	enum drill_resource resource;
	struct drill_advice advice;
} rows[] = {
    {PROBLEM_EXIT_STATUS, RESOURCE_OTHER,
	{"exit-status", "The command relies on the exit status of cloudhsm-cli",
	    "Check the 'error_code' field in every response, not only the exit status.",
	    CHECK_RESPONSE}},
    {PROBLEM_WORDING, RESOURCE_OTHER,
	{"wording", "The command relies on the wording of an error message",
	    "Don't parse error messages. Check the current state with a list command instead.",
	    CREATE_IF_MISSING}},
    {PROBLEM_ORDER, RESOURCE_OTHER,
	{"order", "The command relies on the order of the items in a list response",
	    "Select items by label or ID, not by their position in a list.", REQUIRE_ONE_KEY}},
    {PROBLEM_GUESS, RESOURCE_OTHER,
	{"guess", "The command relies on localhsm behavior that AWS might not share",
	    "Verify the result of each step with a list command, so that the script works even if "
	    "AWS behaves differently from localhsm.",
	    REQUIRE_ONE_KEY}},
    {PROBLEM_NOT_INJECTED, RESOURCE_OTHER,
	{"shared-state", "The command behaves differently from one run to the next",
	    "Keep the script's state files in the working directory, because the drill makes a "
	    "fresh copy of that directory for each trial.",
	    "state=./state\n"
	    "mkdir -p \"$state\"\n"}},
    {PROBLEM_TOKEN_LABEL, RESOURCE_OTHER,
	{"guess", "The application relies on the label of the PKCS #11 token",
	    "Select the token by its position in the slot list, or omit 'token=' from the PKCS #11 "
	    "URI. If the application needs a label, use the one that C_GetTokenInfo returns on "
	    "your "
	    "real cluster.",
	    ""}},
    {PROBLEM_KMS_CONSISTENCY, RESOURCE_OTHER,
	{"guess", "The command expects a new KMS key to be usable at once",
	    "If a request for a new key fails with NotFoundException, retry it for several "
	    "seconds. To turn off this check, add '--lag none'.",
	    RETRY("use_new_key", 10, 1)}},
    {PROBLEM_MISSING_WAIT, RESOURCE_OTHER,
	{"missing-wait", "The command doesn't wait for an asynchronous operation",
	    "After each asynchronous call, describe the resource in a loop until the operation "
	    "has finished. A fixed sleep isn't enough, because AWS's times vary. To turn off this "
	    "check, add '--lag none'.",
	    RETRY("[ \"$(state_of \"$id\")\" = ACTIVE ]", 120, 10)}},
    {PROBLEM_LIBRARY_GUESS, RESOURCE_OTHER,
	{"guess", "The application relies on localhsm behavior that AWS might not share",
	    "Change the application so that it works with both behaviors, or test it on a real "
	    "cluster.",
	    ""}},
    {PROBLEM_NO_LOGIN, RESOURCE_OTHER,
	{"no-login", "The application stays down if an outage ends its login",
	    "Reconnect after an error."}},
    {PROBLEM_LOGIN_SURVIVES, RESOURCE_OTHER,
	{"guess", "The application stays down if its login survives an outage",
	    "Treat CKR_USER_ALREADY_LOGGED_IN as a successful login, and reconnect after an "
	    "error."}},
    {PROBLEM_NO_RECOVERY, RESOURCE_OTHER,
	{"no-recovery", "The application doesn't recover from a temporary failure",
	    "After an error, find your token keys again, and create your session keys again, "
	    "because an outage destroys them."}},
    {PROBLEM_LOAD, RESOURCE_OTHER,
	{"load", "Requests fail without any fault",
	    "Look for the cause in the errors and the service's log. If requests begin to fail "
	    "only "
	    "after a while, check that the service closes its sessions and destroys its session "
	    "keys.",
	    ""}},
    {PROBLEM_INTERRUPTED, RESOURCE_OTHER,
	{"no-retry", "Requests fail or the service exits before it works again",
	    "Reconnect after an error, and retry the failed operation within the same request."}},
    {PROBLEM_CLOSING_PORT, RESOURCE_OTHER,
	{"closing-port", "The service can't bind its port after a restart",
	    "Set SO_REUSEADDR on the listening socket.", ""}},
    {PROBLEM_START_IN_OUTAGE, RESOURCE_OTHER,
	{"start-in-outage", "The service doesn't recover if it starts during an outage",
	    "Exit if the HSM is unavailable at startup, so that a supervisor restarts the service. "
	    "If you can't change the code, check that a key works before you start the service.",
	    ""}},
    {PROBLEM_REPLACE, RESOURCE_OTHER,
	{"replace", "The service doesn't recover after its HSMs are replaced",
	    "After an error, create your session keys again, because a new HSM doesn't receive "
	    "them."}},
    {PROBLEM_IGNORED_CALL, RESOURCE_OTHER,
	{IGNORED_ERROR,
	    "Check the result of every call. Retry a failed operation, and exit with a nonzero "
	    "status if it keeps failing. " ALLOW_FAILED_REQUESTS,
	    ""}},
    {PROBLEM_IGNORED_COMMAND, RESOURCE_OTHER,
	{IGNORED_ERROR,
	    "Check each response, and stop as soon as a step fails. " ALLOW_FAILED_REQUESTS,
	    CHECK_RESPONSE}},
    {PROBLEM_NO_CALL_RETRY, RESOURCE_OTHER,
	{"no-retry", "The application has to be restarted after a temporary failure",
	    "Retry the failed call in the application. Before you create a token key again, check "
	    "whether it already exists."}},
    {PROBLEM_TIMEOUT, RESOURCE_OTHER,
	{"endless", "The command doesn't finish",
	    "Limit the number of attempts in every retry loop. If the script just needs more time "
	    "to finish, increase --timeout.",
	    RETRY("step", 3, 1)}},
    {PROBLEM_PASSWORD, RESOURCE_OTHER,
	{"password", "A password is lost",
	    "Store the new password in a safe place first, and then change the password on the "
	    "cluster. Keep the old password until every HSM has the new one.",
	    "if [ ! -s password.new ]; then\n"
	    "  openssl rand -hex 12 >password.new\n"
	    "fi\n"
	    "set_password \"$(cat password.new)\" || exit 1\n"
	    "cp password password.old\n"
	    "mv password.new password\n"}},
    {PROBLEM_OUTPUT, RESOURCE_OTHER,
	{"missing-output", "The command reports success without writing its output file",
	    "Check that each step succeeded before you save its output, because a shell pipeline "
	    "can hide a failure. If a rerun skips a completed step, make sure that the script "
	    "still writes that step's output file.",
	    CHECK_RESPONSE}},
    {PROBLEM_LAG, RESOURCE_KEY,
	{LAG,
	    "Don't create a key again just because some HSMs don't have it yet. CloudHSM copies a "
	    "new key to the remaining HSMs automatically.",
	    CREATE_IF_MISSING}},
    {PROBLEM_LAG, RESOURCE_OTHER,
	{LAG,
	    "Look for resources that are still being created, and wait for them instead of "
	    "creating more.",
	    COUNT_HSMS}},
    {PROBLEM_READ, RESOURCE_USER, {FAILED_READ, FIND_USER}},
    {PROBLEM_READ, RESOURCE_CLUSTER, {FAILED_READ, COUNT_HSMS}},
    {PROBLEM_READ, RESOURCE_KMS, {FAILED_READ, LIST_KMS_KEYS}},
    {PROBLEM_READ, RESOURCE_OTHER, {FAILED_READ, CREATE_IF_MISSING}},
    {PROBLEM_DELETED, RESOURCE_OTHER,
	{"deleted-early", "The command destroys the only copy of a key",
	    "After a failure, a label can name a different key, and a file can hold the only "
	    "export of one. Before each step that deletes or overwrites something, check that the "
	    "earlier steps took effect, and that an earlier run hasn't already done this step.",
	    "if [ ! -s old.ref ]; then\n"
	    "  reference_of \"$label\" >old.ref # Choose the key only once.\n"
	    "fi\n"
	    "delete_if_present \"key-reference=$(cat old.ref)\"\n"
	    "remaining_steps || exit 1\n"
	    "rm old.ref\n"}},
    {PROBLEM_NOT_COPIED, RESOURCE_OTHER,
	{"deleted-early", "The command deletes a key without checking that it was copied",
	    "Before you delete the original key, use 'key list' to confirm that the new copy "
	    "exists on every HSM.",
	    UNLESS_KEY_IS_EVERYWHERE("exit 1")}},
    {PROBLEM_DUPLICATE, RESOURCE_CLUSTER,
	{DUPLICATE,
	    "An API call can take effect even though it reports an error. Before each attempt to "
	    "create a cluster or an HSM, check how many already exist.",
	    COUNT_HSMS}},
    {PROBLEM_DUPLICATE, RESOURCE_KMS,
	{DUPLICATE,
	    "An API call can take effect even though it reports an error. Give the KMS key a "
	    "unique description, and search for that description before each attempt to create the "
	    "key.",
	    LIST_KMS_KEYS}},
    {PROBLEM_DUPLICATE, RESOURCE_OTHER,
	{DUPLICATE,
	    "A command can take effect even though it reports an error. Check whether the resource "
	    "already exists before each attempt to create it.",
	    CREATE_IF_MISSING}},
    {PROBLEM_SINGLE_COPY, RESOURCE_OTHER,
	{"single-copy", "A key is left behind on one HSM",
	    "By default, cloudhsm-cli can't delete a key that exists on only one HSM. Run "
	    "'configure-cli --disable-key-availability-check', delete the key, and then enable the "
	    "check again.",
	    "configure-cli --disable-key-availability-check\n"
	    "delete_key\n"
	    "configure-cli --enable-key-availability-check\n"}},
    {PROBLEM_COVERAGE, RESOURCE_USER,
	{COVERAGE,
	    "After you create, change, or delete a user, check that user's 'cluster-coverage' in "
	    "'user list', and repeat the change if it is 'inconsistent'. Check it in a rerun too, "
	    "because a listed user might exist on only some HSMs. The output of 'user list' "
	    "doesn't show whether a password change reached every HSM. To be safe, run each "
	    "password change twice. To change an admin's password, log in as a different admin. If "
	    "the change fails on some HSMs, the second admin can still log in to all of them and "
	    "retry it.",
	    READ_USER_COVERAGE "if [ \"$coverage\" = inconsistent ]; then\n"
			       "  repeat_change\n"
			       "fi\n"}},
    {PROBLEM_COVERAGE, RESOURCE_POLICY,
	{COVERAGE,
	    "Set each quorum value twice, in case the first request doesn't reach every HSM. You "
	    "can't tell whether every HSM applied the change, because cloudhsm-cli doesn't show "
	    "each HSM's quorum value separately.",
	    "set_value || exit 1\n"
	    "set_value || exit 1\n"}},
    {PROBLEM_COVERAGE, RESOURCE_OTHER,
	{COVERAGE,
	    "After each change, check the 'cluster-coverage' field, and repeat the change if it "
	    "wasn't applied to every HSM.",
	    UNLESS_KEY_IS_EVERYWHERE("repeat_change")}},
    {PROBLEM_IGNORED, RESOURCE_OTHER,
	{"ignored-failure", "The command continues after one of its operations fails",
	    "Stop as soon as a step fails. Check each response, because a pipeline or an "
	    "interactive session can exit with status 0 after an error.",
	    CHECK_RESPONSE}},
    {PROBLEM_LEFT_OVER, RESOURCE_OTHER,
	{"left-over", "The command leaves an extra resource behind",
	    "Use fixed names for temporary resources. At the start of the script, delete any "
	    "temporary resources that an earlier run left behind.",
	    COUNT_KEYS "if [ \"$count\" = 1 ]; then\n"
		       "  delete_key\n"
		       "elif [ \"$count\" != 0 ]; then\n"
		       "  exit 1 # The query failed, or several keys have this label.\n"
		       "fi\n"}},
    {PROBLEM_SKIPPED, RESOURCE_OTHER,
	{"skipped-step", "A rerun skips work that the first run didn't finish",
	    "Before each step, check whether that step is already complete. An earlier run might "
	    "have stopped between two steps.",
	    "if ! has_key; then\n"
	    "  create_key\n"
	    "fi\n"
	    "if ! is_shared; then\n"
	    "  share_key\n"
	    "fi\n"}},
    {PROBLEM_GAP, RESOURCE_OTHER,
	{"gap", "The command deletes a resource before creating its replacement",
	    "Create the new resource before you delete the old one. If the script stops between "
	    "these two steps, a rerun must still delete the old resource.",
	    "if ! has_new; then\n"
	    "  create_new\n"
	    "fi\n"
	    "if has_new && has_old; then\n"
	    "  delete_old\n"
	    "fi\n"}},
    {PROBLEM_SECOND_RUN, RESOURCE_USER,
	{SECOND_RUN " A new user is complete only if its 'cluster-coverage' is 'full'.",
	    FIND_USER}},
    {PROBLEM_SECOND_RUN, RESOURCE_CLUSTER, {SECOND_RUN, COUNT_HSMS}},
    {PROBLEM_SECOND_RUN, RESOURCE_KMS, {SECOND_RUN, LIST_KMS_KEYS}},
    {PROBLEM_SECOND_RUN, RESOURCE_OTHER, {SECOND_RUN, CREATE_IF_MISSING}},
    {PROBLEM_NO_RETRY, RESOURCE_OTHER,
	{"no-retry", "The command has to be rerun after a temporary failure",
	    "Retry the failed step in the script. Before each attempt, check whether the step has "
	    "already taken effect.",
	    RETRY("step", 3, 1)}},
};

/*
 * Chooses the type of resource, such as a user or a cluster, for the example in the suggested fix.
 * We use the type of the first resource that ended up in the wrong state. If there is no such
 * resource, we use the type that the failed request acted on.
 */
static enum drill_resource example_resource(const struct drill_trial *trial)
{
	const char *kind = trial->change ? trial->change->kind : "";

	if (trial->differences.count > 0)
		return trial->differences.items->resource;
	if (trial->change && trial->change->is_call)
		return strstr(kind, "Hsm") || strstr(kind, "Cluster") || strstr(kind, "Backup")
			   ? RESOURCE_CLUSTER
			   : RESOURCE_KMS;
	return starts_with(kind, "user-") ? RESOURCE_USER : RESOURCE_OTHER;
}

const struct drill_advice *drill_advice(const struct drill_trial *trial)
{
	const struct cause_key key = drill_cause(trial);
	const enum drill_resource resource =
	    key.resource != RESOURCE_OTHER ? key.resource : example_resource(trial);
	size_t i = 0;

	while (i + 1 < ARRAY_LENGTH(rows) &&
	       (rows[i].cause != key.cause ||
		   (rows[i].resource != RESOURCE_OTHER && rows[i].resource != resource)))
		i++;
	return &rows[i].advice;
}

void drill_append_fix(const struct drill_trial *trial, struct bytes *out)
{
	const struct drill_advice *advice = drill_advice(trial);

	bytes_append_text(out, advice->sentence);
	if (!advice->example && trial->library != USES_NO_LIBRARY)
		bytes_append_format(out, " %s", libraries[trial->library].sentence);
}

const char *drill_example(const struct drill_trial *trial)
{
	const char *example = drill_advice(trial)->example;

	if (!example)
		return libraries[trial->library].example;
	/* The other examples call cloudhsm-cli, so they don't suit a process with a library. */
	return trial->change && trial->library != USES_NO_LIBRARY ? "" : example;
}
