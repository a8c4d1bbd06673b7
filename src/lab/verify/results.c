/*
 * Reads the files that the runbook saves in the plan's directory: the results CSV, the new
 * cluster's ID, and the users that a new clone inherited. A twin has the real cluster's IDs and key
 * references, so the files of a rehearsal on a twin must never be used for a real inventory.
 */
#include "lab/verify/private.h"

#include "base/encoding.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"

#include <string.h>

#define ID_FILE_MAX 4096
#define IDENTITY_DIGITS 32
#define CLONE_FILE_MAX ((size_t)1 << 20)
#define WHITESPACE " \t\r\n"
#define TWIN_PROOF "This proof applies only to the twin's dummy key." /* See results.py. */

enum column { OLD_REFERENCE, NEW_REFERENCE, RESULT, PROOF, DETAIL, COLUMNS };

static const char *const column_names[COLUMNS] = {
    "old-reference", "new-reference", "result", "proof", "detail"};

/*
 * The state of the CSV parser. It accepts RFC 4180, and also the separators and line endings that
 * spreadsheets use.
 */
struct table {
	const char *at, *end;
	char separator;
	/* The 1-based position of each column, or 0 if the column is missing. */
	size_t positions[COLUMNS];
};

static bool skip(struct table *table, char character)
{
	if (table->at == table->end || *table->at != character)
		return false;
	table->at++;
	return true;
}

/* Reads the next cell. Returns true if the row has more cells. */
static bool read_cell(struct table *table, struct bytes *cell)
{
	bool is_quoted = skip(table, '"');

	bytes_clear(cell);
	while (table->at < table->end) {
		if (!is_quoted && skip(table, table->separator))
			return true;
		if (!is_quoted && (skip(table, '\r') || skip(table, '\n')))
			break;
		if (is_quoted && skip(table, '"')) {
			is_quoted = skip(table, '"');
			bytes_append_text(cell, is_quoted ? "\"" : "");
		} else {
			bytes_append_char(cell, *table->at++);
		}
	}
	(void)skip(table, '\n');
	return false;
}

static bool read_header(struct table *table)
{
	struct bytes cell = BYTES_INIT;
	const char *separator = table->at;
	bool has_more_cells = true;

	while (separator < table->end && !strchr(",;\t", *separator))
		separator++;
	table->separator = ',';
	if (separator < table->end)
		table->separator = *separator;
	for (size_t position = 1; has_more_cells; position++) {
		has_more_cells = read_cell(table, &cell);
		for (enum column column = 0; column < COLUMNS; column++) {
			if (strcmp(bytes_text(&cell), column_names[column]) == 0)
				table->positions[column] = position;
		}
	}
	bytes_done(&cell);
	return table->positions[OLD_REFERENCE] > 0 && table->positions[NEW_REFERENCE] > 0 &&
	       table->positions[RESULT] > 0;
}

static void read_row(struct verification *verification, struct table *table)
{
	const char *cells[COLUMNS] = {"", "", "", "", ""};
	struct bytes cell = BYTES_INIT;
	uint64_t reference = 0;
	bool has_more_cells = true;

	for (size_t position = 1; has_more_cells; position++) {
		has_more_cells = read_cell(table, &cell);
		for (enum column column = 0; column < COLUMNS; column++) {
			if (table->positions[column] == position && cell.len > 0)
				cells[column] = pool_take(&verification->pool, &cell);
		}
	}
	bytes_done(&cell);
	if (key_reference_parse(cells[OLD_REFERENCE], &reference, NULL))
		*POOL_ADD(&verification->pool, verification->runbook_results,
		    verification->n_runbook_results) = (struct runbook_result){
		    reference, cells[NEW_REFERENCE], cells[RESULT], cells[PROOF], cells[DETAIL]};
}

static int read_table(struct verification *verification, const char *path, struct error *err)
{
	struct bytes data = BYTES_INIT;
	struct decoded text;
	struct table table;
	int rc = file_read(path, FILE_SIZE_MAX, &data, err);

	if (rc != 0) {
		bytes_done(&data);
		return rc;
	}
	rc = decoded_open_file(&text, path, bytes_text(&data), data.len, err);
	table = (struct table){text.start, text.start + text.len};
	if (rc == 0 && !read_header(&table))
		rc = error_raisef(err, ERR_VERIFY,
		    "The file %s doesn't have the columns 'old-reference', 'new-reference', and "
		    "'result'. For --results, specify the CSV file that the runbook created",
		    path);
	if (rc == 0 && verification->knows_material &&
	    memmem(text.start, text.len, TWIN_PROOF, strlen(TWIN_PROOF)))
		rc = error_raisef(err, ERR_VERIFY,
		    "The file %s has the results of a rehearsal on a twin, which prove nothing "
		    "about your real keys. Use the results of 'migrate.sh --real'",
		    path);
	while (rc == 0 && table.at < table.end)
		read_row(verification, &table);
	if (rc == 0)
		verification->results =
		    (struct input_file){path, verify_sha256(verification, &data)};
	array_sort(verification->runbook_results, verification->n_runbook_results,
	    sizeof(struct runbook_result), compare_references);
	decoded_done(&text);
	bytes_done(&data);
	return rc;
}

static const char *path_in_plan_directory(
    struct verification *verification, const char *name, const char *mode, const char *extension)
{
	const char *plan = verification->plan_file.path, *slash = strrchr(plan, '/');

	return pool_format(&verification->pool, "%.*s%s-%s.%s", slash ? (int)(slash + 1 - plan) : 0,
	    plan, name, mode, extension);
}

/* Returns the ID that a file begins with, or NULL if the file is missing or has no ID. */
static const char *read_id(struct verification *verification, const char *path)
{
	const char *id = "";
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (file_read_regular(path, ID_FILE_MAX, &text, &ignored) == 0)
		id = pool_format(&verification->pool, "%.*s",
		    (int)strcspn(bytes_text(&text), " \r\n"), bytes_text(&text));
	bytes_done(&text);
	return verify_is_plain_word(id) ? id : NULL;
}

/* Returns the ID of the cluster that the runbook created, or NULL if no ID was saved. */
static const char *read_new_cluster(struct verification *verification, const char *mode)
{
	return read_id(
	    verification, path_in_plan_directory(verification, "destination", mode, "txt"));
}

/*
 * Reads the file that the runbook saves if it creates a clone. The first line is the clone's ID,
 * and each further line names a user. Ignoring a damaged file could turn a failure into a pass.
 */
static int read_created_clone(
    struct verification *verification, const char *mode, struct error *err)
{
	const char *path = path_in_plan_directory(verification, "clone", mode, "txt"), *at;
	struct created_clone *clone = &verification->created_clone;
	struct bytes text = BYTES_INIT;
	int rc;

	if (!file_exists(path))
		return 0;
	rc = file_read_regular(path, CLONE_FILE_MAX, &text, err);
	for (at = bytes_text(&text); rc == 0 && *at != '\0'; at += strspn(at, WHITESPACE)) {
		const size_t len = strcspn(at, WHITESPACE);
		const char *word = pool_format(&verification->pool, "%.*s", (int)len, at);

		if (clone->id)
			*POOL_ADD(&verification->pool, clone->users, clone->n_users) = word;
		else
			clone->id = word;
		at += len;
	}
	bytes_done(&text);
	if (rc == 0)
		rc = pool_check(&verification->pool, err);
	if (rc == 0 && !starts_with(or_empty(clone->id), "cluster-"))
		rc = error_raisef(err, ERR_VERIFY,
		    "The file %s is damaged, because its first line isn't a cluster ID. Copy the "
		    "file again from the host that ran migrate.sh",
		    path);
	return rc;
}

/*
 * Returns true if the path ends with 'name', optionally followed by a number. The runbook numbers
 * its output directories when it is run again, as in "lists-real-2".
 */
static bool has_name(const char *path, const char *name)
{
	const char *at = path ? strstr(path, name) : NULL;

	while (at && at[strlen(name) + strspn(at + strlen(name), "-0123456789/")] != '\0')
		at = strstr(at + 1, name);
	return at != NULL;
}

/*
 * Returns the digest by which the runbook's records tell the inventory's source from its twins.
 * Keep it in sync with Progress.source_identity in scripts/migrate/runbook/state.py.
 */
static const char *source_identity(struct verification *verification)
{
	const struct verify_side *source = &verification->source;
	const char *certificate = source->cluster ? or_empty(source->cluster->certificate) : "";
	struct bytes text = BYTES_INIT;
	const char *digest;

	bytes_append_format(&text, "%s\n", source->id);
	bytes_append_base64(&text, certificate, strlen(certificate));
	bytes_append_char(&text, '\n');
	digest = verify_sha256(verification, &text);
	bytes_done(&text);
	return pool_format(&verification->pool, "%.*s", IDENTITY_DIGITS, digest);
}

/* Returns true if the runbook has recorded a rehearsal on the certificate of the inventory's
 * source. */
static bool was_rehearsed_here(struct verification *verification)
{
	const char *plan = verification->plan_file.path;

	return file_exists(pool_format(&verification->pool, "%.*sstate/terms-rehearsal-%s",
	    (int)file_directory_length(plan), plan, source_identity(verification)));
}

/* Returns true if the directory's rehearsal didn't run on the clusters of a real inventory. */
static bool was_rehearsed_elsewhere(struct verification *verification)
{
	const char *plan = verification->plan_file.path, *identity = source_identity(verification);
	struct pool *pool = &verification->pool;
	const char *state = pool_format(pool, "%.*sstate", (int)file_directory_length(plan), plan);
	const char *latest = read_id(verification,
	    pool_format(pool, "%s/source-rehearsal-%s", state, verification->source.id));
	const char *created = read_new_cluster(verification, "rehearsal");

	/* An inventory that an earlier rehearsal saved has its own results file. */
	if (verification->is_on_twin || (has_name(verification->request.lists, "lists-rehearsal") &&
					    was_rehearsed_here(verification)))
		return false;
	if (latest)
		return strcmp(latest, identity) != 0;
	/* Releases before 0.12.0 didn't record the source. */
	return created && !saved_inventory_find_cluster(&verification->listed, created);
}

/*
 * Decides whether to read the results of the real migration or of a rehearsal, because the plan's
 * directory can contain both. Returns "real" or "rehearsal".
 */
static const char *choose_mode(struct verification *verification)
{
	const struct verify_request *request = &verification->request;
	const char *rehearsed = read_new_cluster(verification, "rehearsal");

	if (has_name(request->results, "result-real.csv"))
		return "real";
	if (has_name(request->results, "result-rehearsal.csv"))
		return "rehearsal";
	if (has_name(request->lists, "lists-real"))
		return "real";
	if (has_name(request->lists, "lists-rehearsal") || verification->is_on_twin ||
	    (rehearsed && verify_find_lists(verification, rehearsed)))
		return "rehearsal";
	return file_exists(path_in_plan_directory(verification, "result", "real", "csv"))
		   ? "real"
		   : "rehearsal";
}

/* Prefers the results of the run that saved the inventory, such as result-lists-real-2.csv. */
static const char *choose_results(struct verification *verification, const char *mode)
{
	const char *name = "", *path;

	for (const char *at = or_empty(verification->request.lists);
	    (at = strstr(at, "lists-")) != NULL; at++)
		name = pool_format(&verification->pool, "%.*s", (int)strcspn(at, "/"), at);
	path = path_in_plan_directory(verification, "result", name, "csv");
	return file_exists(path) && strstr(name, mode)
		   ? path
		   : path_in_plan_directory(verification, "result", mode, "csv");
}

int verify_read_results(
    struct verification *verification, const char **new_cluster, struct error *err)
{
	const char *given = verification->request.results;
	const bool is_elsewhere = was_rehearsed_elsewhere(verification);
	const char *mode = is_elsewhere ? "real" : choose_mode(verification);
	const char *path = choose_results(verification, mode);
	struct error failure = ERROR_INIT;
	const int rc = read_created_clone(verification, mode, err);

	if (rc != 0)
		return rc;
	verification->mode = mode;
	verification->is_rehearsal = verification->is_on_twin || was_rehearsed_here(verification);
	*new_cluster = read_new_cluster(verification, mode);
	if (given && is_elsewhere && strstr(given + file_directory_length(given), "rehearsal"))
		return error_raisef(err, ERR_VERIFY,
		    "The file %s is named after a rehearsal, but the runbook's records don't show "
		    "that the rehearsal ran on the clusters in this inventory. Omit --results, or "
		    "specify the results of 'migrate.sh --real'",
		    given);
	if (given)
		return read_table(verification, given, err);
	if (file_exists(path) && read_table(verification, path, &failure) != 0)
		verify_add_finding(verification,
		    &(struct verify_finding){TOPIC_RESULTS, false,
			"The runbook's results file couldn't be read, so it was ignored.",
			pool_text(&verification->pool, failure.text)});
	return 0;
}
