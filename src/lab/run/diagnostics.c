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

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define DIAGNOSTICS_FILE "diagnostics"
#define LABEL "localhsm run"
#define ERRORS_SHOWN 15
/*
 * A secondary error is one that an earlier failure probably caused. Of the ERRORS_SHOWN errors that
 * the summary can print, up to this many places are reserved for secondary errors.
 */
#define SECONDARY_ERRORS_RESERVED 3
/* If several messages differ only in a number or a label, at most this many are printed. */
#define VARIANTS_SHOWN 3
#define WARNINGS_SHOWN 5
/* The printed explanation of an error's cause or fix is truncated to this many bytes. */
#define TEXT_SHOWN 600

static_assert(
    WARNINGS_SHOWN <= ERRORS_SHOWN, "struct group_list must be large enough for the warnings");

/* Groups the messages that are identical apart from key and session handles. */
struct group {
	struct hash_link link;
	const char *identity;
	struct diagnostic first;
	size_t count, position;
	bool is_shown;
};

struct group_list {
	struct group_entry {
		struct group *group;
	} * items;
	size_t count;
	size_t occurrences;
	/*
	 * The messages that were selected for printing. Each entry is the 'identity' field of a
	 * struct group. The array is large enough for either errors or warnings.
	 */
	const char *shown[ERRORS_SHOWN];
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

/*
 * Appends a message with its key and session handles removed. Handles differ from test to test, so
 * they would make repeats of one error look like different errors.
 */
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

static struct group_list *list_of(struct summary *summary, const struct diagnostic *diagnostic)
{
	return diagnostic->kind == DIAGNOSTIC_WARNING ? &summary->warnings : &summary->errors;
}

static struct group *add_group(
    struct summary *summary, const struct diagnostic *diagnostic, const char *identity)
{
	struct group_list *list = list_of(summary, diagnostic);
	struct pool *pool = &summary->pool;
	struct group *group = pool_array(pool, 1, sizeof(*group));

	if (!group || !hash_table_reserve(&summary->groups)) {
		pool->failed = true;
		return NULL;
	}
	group->identity = pool_text(pool, identity);
	group->position = list->count;
	group->first = (struct diagnostic){diagnostic->kind, pool_text(pool, diagnostic->library),
	    pool_text(pool, diagnostic->failure), pool_text(pool, diagnostic->cause),
	    pool_text(pool, diagnostic->fix)};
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
	list_of(summary, diagnostic)->occurrences++;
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
		else
			/* An unparsable line was probably cut short by a full disk. */
			summary->is_truncated = true;
	}
	if (ferror(file))
		rc = error_raise(err, ERR_FILE_READ, path, strerror(errno));
	summary->is_truncated |= ftell(file) >= DIAGNOSTICS_SIZE_MAX;
	free(line);
	(void)fclose(file);
	return rc == 0 ? pool_check(&summary->pool, err) : rc;
}

/*
 * Sorts errors by frequency. Errors that usually result from an earlier failure come last, because
 * they rarely show the root cause.
 */
static int most_important_first(const void *left, const void *right)
{
	const struct group *a = ((const struct group_entry *)left)->group;
	const struct group *b = ((const struct group_entry *)right)->group;

	if (a->first.kind != b->first.kind)
		return COMPARE(a->first.kind, b->first.kind);
	return a->count != b->count ? COMPARE(b->count, a->count)
				    : COMPARE(a->position, b->position);
}

/* Skips over a number, or a label in quotation marks or parentheses, at the start of 'text'. */
static const char *skip_value(const char *text)
{
	const char *end = NULL;

	if (*text == '"' || *text == '(')
		end = strchr(text + 1, *text == '"' ? '"' : ')');
	return end ? end + 1 : text + strspn(text, "0123456789");
}

static bool is_variant(const char *text, const char *other)
{
	for (;; text++, other++) {
		text = skip_value(text);
		other = skip_value(other);
		if (*text != *other)
			return false;
		if (*text == '\0')
			return true;
	}
}

/*
 * Selects messages of the given type for printing, until 'limit' messages are selected. Each pass
 * selects at most one variant of each message, so that hundreds of variants of one error can't
 * crowd out other errors.
 */
static void choose(struct group_list *list, enum diagnostic_kind kind, size_t limit)
{
	for (size_t round = 1; round <= VARIANTS_SHOWN; round++) {
		for (size_t i = 0; i < list->count && list->n_shown < limit; i++) {
			struct group *group = list->items[i].group;
			size_t variants = 0;

			if (group->is_shown || group->first.kind != kind)
				continue;
			for (size_t j = 0; j < list->n_shown; j++)
				variants += is_variant(list->shown[j], group->identity);
			group->is_shown = variants < round;
			if (group->is_shown)
				list->shown[list->n_shown++] = group->identity;
		}
	}
}

static void choose_all(struct summary *summary)
{
	struct group_list *errors = &summary->errors;

	array_sort(errors->items, errors->count, sizeof(*errors->items), most_important_first);
	choose(errors, DIAGNOSTIC_SECONDARY_ERROR, SECONDARY_ERRORS_RESERVED);
	choose(errors, DIAGNOSTIC_ERROR, ERRORS_SHOWN);
	choose(errors, DIAGNOSTIC_SECONDARY_ERROR, ERRORS_SHOWN);
	choose(&summary->warnings, DIAGNOSTIC_WARNING, WARNINGS_SHOWN);
}

/*
 * Prints the text with a final period, and truncates it if necessary. Prints nothing if the text is
 * empty.
 */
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
		"The command failed. During the run, the CloudHSM libraries returned %s%zu %s.",
		summary->is_truncated ? "at least " : "", COUNTED(errors->occurrences, "error")));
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

static void print_errors(struct summary *summary)
{
	const struct group *previous = NULL;
	size_t number = 0;

	for (size_t i = 0; i < summary->errors.count; i++) {
		const struct group *group = summary->errors.items[i].group;

		if (!group->is_shown)
			continue;
		if (previous && previous->first.kind != group->first.kind)
			print_sentences(summary, "\n" LABEL,
			    "The following errors are often side effects of another error. Fix the "
			    "errors above first.");
		print_error(summary, group, ++number);
		previous = group;
	}
}

static void print_warnings(const struct summary *summary)
{
	for (size_t i = 0; i < summary->warnings.count; i++) {
		const struct group *group = summary->warnings.items[i].group;

		if (group->is_shown)
			print_sentences(summary, "\nWarning", group->first.cause);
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
	bytes_append_text(&omitted, ". To see every message, run your tests in smaller batches.");
	print_sentences(summary, "\n" LABEL, pool_take(&summary->pool, &omitted));
}

int run_summarize_diagnostics(
    const struct scratch *scratch, run_print_fn *print, void *context, struct error *err)
{
	struct summary summary = {.print = print, .context = context};
	char path[PATH_MAX];
	int rc = read_file(&summary, workspace_path(scratch, DIAGNOSTICS_FILE, path), err);

	if (rc == 0 && summary.errors.count + summary.warnings.count > 0) {
		choose_all(&summary);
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
