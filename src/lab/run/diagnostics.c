/* Groups the errors and warnings that the libraries reported during a run, and prints them. */
#include "lab/run-diagnostics.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/diagnostic.h"
#include "base/error.h"
#include "base/hash-table.h"
#include "base/names.h"
#include "base/plural.h"
#include "base/pool.h"
#include "base/sentence.h"
#include "lab/run.h"
#include "lab/workspace.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define DIAGNOSTICS_FILE "diagnostics"
#define LABEL "localhsm run"
#define ERRORS_SHOWN 15
#define VARIANTS_SHOWN 3 /* errors that differ only in a number, such as a key size */
#define WARNINGS_SHOWN 5
#define TEXT_SHOWN 600 /* bytes of one cause or fix */

/* Diagnostics that are equal except for the handles of keys and sessions. */
struct group {
	struct hash_link link;
	const char *identity;
	struct diagnostic first;
	size_t count, position;
};

struct group_list {
	struct group_entry {
		struct group *group;
	} * items;
	size_t count;
	size_t occurrences;
	size_t n_shown;
};

struct summary {
	struct pool pool;
	struct hash_table groups;
	struct group_list errors, warnings;
	bool is_truncated;
	run_print_fn *print;
	void *context;
};

int run_collect_diagnostics(
    const struct run_variables *variables, const struct scratch *scratch, struct error *err)
{
	struct bytes empty = BYTES_INIT;
	char path[PATH_MAX];
	int rc = workspace_write(scratch, DIAGNOSTICS_FILE, &empty, S_IRUSR | S_IWUSR, err);

	if (rc != 0)
		return rc;
	return variables->set(
	    DIAGNOSTICS_VARIABLE, workspace_path(scratch, DIAGNOSTICS_FILE, path), err);
}

/* Grouping */

/* Returns the length of a phrase such as "key 0x1f" at the start of the text, or 0. */
static size_t handle_length(const char *text)
{
	static const char *const prefixes[] = {"key 0x", "handle 0x"};

	for (size_t i = 0; i < ARRAY_LENGTH(prefixes); i++) {
		const size_t len = strlen(prefixes[i]);

		if (strncasecmp(text, prefixes[i], len) == 0)
			return len + strspn(text + len, "0123456789abcdef");
	}
	return 0;
}

/* Each test creates its own keys, so the same mistake appears with many different handles. */
static void append_without_handles(struct bytes *out, const char *text)
{
	while (*text != '\0') {
		const size_t skipped = handle_length(text);

		if (skipped == 0)
			bytes_append_char(out, *text);
		text += skipped > 0 ? skipped : 1;
	}
	bytes_append_char(out, '\t');
}

static struct group *add_group(
    struct summary *summary, const struct diagnostic *diagnostic, const char *identity)
{
	struct group_list *list = diagnostic->is_error ? &summary->errors : &summary->warnings;
	struct pool *pool = &summary->pool;
	struct group *group = pool_array(pool, 1, sizeof(*group));

	if (!group || !hash_table_reserve(&summary->groups)) {
		pool->failed = true;
		return NULL;
	}
	group->identity = pool_text(pool, identity);
	group->position = list->count;
	group->first = (struct diagnostic){diagnostic->is_error,
	    pool_text(pool, diagnostic->library), pool_text(pool, diagnostic->failure),
	    pool_text(pool, diagnostic->cause), pool_text(pool, diagnostic->fix)};
	hash_table_add(&summary->groups, &group->link, names_hash(identity, strlen(identity)));
	POOL_ADD(pool, list->items, list->count)->group = group;
	return group;
}

static struct group *find_group(const struct summary *summary, const char *identity)
{
	struct hash_link *link =
	    hash_table_find(&summary->groups, names_hash(identity, strlen(identity)));

	while (link && strcmp(HASH_ITEM(link, struct group, link)->identity, identity) != 0)
		link = hash_table_find_next(link);
	return link ? HASH_ITEM(link, struct group, link) : NULL;
}

static void add_diagnostic(struct summary *summary, const struct diagnostic *diagnostic)
{
	struct bytes identity = BYTES_INIT;
	struct group *group;

	bytes_append_format(&identity, "%s\t%s\t", diagnostic->library, diagnostic->failure);
	append_without_handles(&identity, diagnostic->cause);
	append_without_handles(&identity, diagnostic->fix);
	summary->pool.failed |= bytes_failed(&identity);
	group = find_group(summary, bytes_text(&identity));
	if (!group)
		group = add_group(summary, diagnostic, bytes_text(&identity));
	if (group)
		group->count++;
	(diagnostic->is_error ? &summary->errors : &summary->warnings)->occurrences++;
	bytes_done(&identity);
}

static int read_file(struct summary *summary, const char *path, struct error *err)
{
	FILE *file = fopen(path, "re");
	struct diagnostic diagnostic;
	char *line = NULL;
	size_t size = 0;
	int rc = 0;

	if (!file)
		return error_raise(err, ERR_FILE_READ, path, strerror(errno));
	while (!summary->pool.failed && getline(&line, &size, file) > 0) {
		if (diagnostic_parse(line, &diagnostic))
			add_diagnostic(summary, &diagnostic);
	}
	if (ferror(file))
		rc = error_raise(err, ERR_FILE_READ, path, strerror(errno));
	summary->is_truncated = ftell(file) >= DIAGNOSTICS_SIZE_MAX;
	free(line);
	(void)fclose(file);
	return rc == 0 ? pool_check(&summary->pool, err) : rc;
}

/* Printing */

static int most_frequent_first(const void *left, const void *right)
{
	const struct group *a = ((const struct group_entry *)left)->group;
	const struct group *b = ((const struct group_entry *)right)->group;

	return a->count != b->count ? COMPARE(b->count, a->count)
				    : COMPARE(a->position, b->position);
}

/* Shortens the text if necessary, and ends it with a period. Prints nothing for an empty text. */
static void print_sentences(const struct summary *summary, const char *label, const char *text)
{
	const size_t len = strlen(text);
	char shown[TEXT_SHOWN];

	if (len == 0)
		return;
	sentence_print(shown, sizeof(shown), "%s%s", text, text[len - 1] == '.' ? "" : ".");
	summary->print(summary->context, label, shown);
}

static void print_headline(struct summary *summary)
{
	const struct group_list *errors = &summary->errors;

	if (errors->count == 0) {
		print_sentences(summary, LABEL,
		    "The command failed. The CloudHSM libraries returned no errors, but their "
		    "warnings may explain the failure.");
		return;
	}
	print_sentences(summary, LABEL,
	    pool_format(&summary->pool,
		"The command failed. While it ran, the CloudHSM libraries returned %s%zu %s.%s",
		summary->is_truncated ? "at least " : "", COUNTED(errors->occurrences, "error"),
		errors->count > 1 ? " The most frequent errors are listed first." : ""));
}

static bool differ_only_in_numbers(const char *text, const char *other)
{
	static const char digits[] = "0123456789";

	for (;; text++, other++) {
		text += strspn(text, digits);
		other += strspn(other, digits);
		if (*text != *other)
			return false;
		if (*text == '\0')
			return true;
	}
}

static void print_error(struct summary *summary, const struct group *group, size_t number)
{
	struct pool *pool = &summary->pool;

	print_sentences(summary,
	    pool_format(pool, "\nError %zu of %zu", number, summary->errors.count),
	    pool_format(pool, "%s (%s, %zu %s)", group->first.failure, group->first.library,
		COUNTED(group->count, "time")));
	print_sentences(summary, "  Cause", group->first.cause);
	print_sentences(summary, "  Fix", group->first.fix);
}

/* A test that tries hundreds of sizes must not push all other errors out of the summary. */
static void print_errors(struct summary *summary)
{
	struct group_list *errors = &summary->errors;
	const char *shown[ERRORS_SHOWN];
	size_t count = 0;

	for (size_t i = 0; i < errors->count && count < ERRORS_SHOWN; i++) {
		const struct group *group = errors->items[i].group;
		size_t variants = 0;

		for (size_t j = 0; j < count; j++)
			variants += differ_only_in_numbers(shown[j], group->identity);
		if (variants >= VARIANTS_SHOWN)
			continue;
		shown[count++] = group->identity;
		print_error(summary, group, count);
	}
	errors->n_shown = count;
}

static void print_warnings(struct summary *summary)
{
	struct group_list *warnings = &summary->warnings;

	while (warnings->n_shown < warnings->count && warnings->n_shown < WARNINGS_SHOWN) {
		const struct diagnostic *warning =
		    &warnings->items[warnings->n_shown++].group->first;

		print_sentences(summary, "\nWarning", warning->cause);
	}
}

static void print_omissions(struct summary *summary)
{
	const size_t errors = summary->errors.count - summary->errors.n_shown;
	const size_t warnings = summary->warnings.count - summary->warnings.n_shown;
	struct bytes omitted = BYTES_INIT;

	if (errors + warnings == 0)
		return;
	bytes_append_text(&omitted, "This summary omits ");
	if (errors > 0)
		bytes_append_format(&omitted, "%zu more distinct %s%s", COUNTED(errors, "error"),
		    warnings > 0 ? " and " : "");
	if (warnings > 0)
		bytes_append_format(&omitted, "%zu more %s", COUNTED(warnings, "warning"));
	bytes_append_text(
	    &omitted, ". To see the rest, fix the problems above or run fewer tests.");
	print_sentences(summary, "\n" LABEL, pool_take(&summary->pool, &omitted));
}

int run_summarize_diagnostics(
    const struct scratch *scratch, run_print_fn *print, void *context, struct error *err)
{
	struct summary summary = {.print = print, .context = context};
	char path[PATH_MAX];
	int rc = read_file(&summary, workspace_path(scratch, DIAGNOSTICS_FILE, path), err);

	if (rc == 0 && summary.errors.count + summary.warnings.count > 0) {
		array_sort(summary.errors.items, summary.errors.count,
		    sizeof(*summary.errors.items), most_frequent_first);
		print_headline(&summary);
		print_errors(&summary);
		print_warnings(&summary);
		print_omissions(&summary);
		rc = pool_check(&summary.pool, err);
	}
	hash_table_done(&summary.groups);
	pool_done(&summary.pool);
	return rc;
}
