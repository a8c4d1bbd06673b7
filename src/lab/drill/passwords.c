/*
 * Whether anybody still has the passwords of an end. The engine notes a fingerprint of each that
 * the command uses. A password is kept if the command's files, output, words or variables have it.
 */
#include "lab/drill/private.h"

#include "base/files.h"
#include "lab/drill/isolation.h"

#include <fts.h>
#include <stdio.h>
#include <string.h>

#define NOTES_MAX ((size_t)256 << 20)
#define WINDOW 64 /* more than the longest password */

/* Searches */

struct search {
	const struct trial_password *wanted;
	uint64_t sum;    /* of the last bytes, as many as the password has */
	uint64_t oldest; /* the factor of the byte before those */
	unsigned char window[WINDOW];
	size_t at;
	bool is_found;
};

static struct search search_for(const struct trial_password *wanted)
{
	struct search search = {.wanted = wanted, .oldest = 1};

	for (uint32_t i = 0; i < wanted->len; i++)
		search.oldest *= PASSWORD_FACTOR;
	return search;
}

static int search_piece(void *context, const void *piece, size_t len, struct error *err UNUSED)
{
	struct search *search = context;
	const unsigned char *bytes = piece;

	for (size_t i = 0; i < len && !search->is_found; i++, search->at++) {
		search->sum =
		    search->sum * PASSWORD_FACTOR + bytes[i] -
		    search->oldest * search->window[(search->at - search->wanted->len) % WINDOW];
		search->window[search->at % WINDOW] = bytes[i];
		search->is_found = PASSWORD_FINGERPRINT(search->sum) == search->wanted->fingerprint;
	}
	return 0;
}

static void search_text(struct search *search, const char *text)
{
	(void)search_piece(search, text, strlen(text) + 1, NULL);
}

/* What cannot be read keeps nothing. */
static void search_tree(struct search *search, char *root)
{
	FTS *tree = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);

	/* glibc's fts_close leaks memory unless fts_read was called. */
	for (const FTSENT *entry; tree && (entry = fts_read(tree)) && !search->is_found;) {
		struct error ignored = ERROR_INIT;

		if (entry->fts_info == FTS_F && file_read_pieces(entry->fts_path, SIZE_MAX,
						    search_piece, search, &ignored) != 0)
			error_clear(&ignored);
	}
	if (tree)
		(void)fts_close(tree);
}

/* One trial */

struct password_case {
	const struct setup *setup;
	size_t number;
	const struct drill_trial *trial;
	struct password_notes notes;
	bool is_refused; /* the last run failed, and so did its last login as an admin */
	/* The answers so far: each HSM asks for the same password. */
	struct password_answer {
		uint64_t verifier;
		bool is_kept;
	} * answers;
	size_t n_answers;
};

static bool is_in_trial(const struct password_case *c, const struct trial_password *password)
{
	const struct drill_request *request = c->setup->request;
	struct search search = search_for(password);
	char path[PATH_MAX];

	for (char *const *variable = request->environment; variable && *variable; variable++)
		search_text(&search, *variable);
	for (size_t i = 0; i < request->n_words; i++)
		search_text(&search, request->words[i]);
	for (size_t i = 0; i < c->trial->n_runs; i++)
		search_text(&search, c->trial->runs[i].output);
	(void)trial_path(c->setup, c->number, TRIAL_WORK, path);
	search_tree(&search, path);
	(void)trial_path(c->setup, c->number, "tmp", path);
	search_tree(&search, path);
	return search.is_found;
}

static bool was_in_directory(const struct setup *setup, const struct trial_password *password)
{
	struct search search = search_for(password);
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/" TRIAL_WORK, setup->request->workspace);
	search_tree(&search, path);
	return search.is_found;
}

/* A password is set before it is offered, so the first note tells whether it is new. */
static const struct trial_password *find_note(const struct password_notes *notes, uint64_t verifier)
{
	for (size_t i = 0; i < notes->count; i++) {
		if (notes->items[i].verifier == verifier &&
		    notes->items[i].use != PASSWORD_REFUSED && notes->items[i].len < WINDOW)
			return &notes->items[i];
	}
	return NULL;
}

static bool is_set_in(const struct password_notes *notes, const struct trial_password *password)
{
	for (size_t i = 0; i < notes->count; i++) {
		if (notes->items[i].use == PASSWORD_SET &&
		    notes->items[i].fingerprint == password->fingerprint)
			return true;
	}
	return false;
}

static bool look_for(const struct password_case *c, uint64_t verifier)
{
	const struct clean_passwords *clean = &c->setup->passwords;
	const struct trial_password *password = find_note(&c->notes, verifier);

	if (!password)
		password = find_note(&clean->runs[0], verifier);
	/* What the command does not know, it cannot lose. */
	if (!password || is_in_trial(c, password))
		return true;
	if (password->use != PASSWORD_SET)
		return !c->is_refused &&
		       (clean->are_hidden || !was_in_directory(c->setup, password));
	/* The command can make the same one again, unless it came from a file. */
	if (is_set_in(&clean->runs[0], password) && is_set_in(&clean->runs[1], password) &&
	    !was_in_directory(c->setup, password))
		return true;
	return clean->are_hidden && !c->is_refused;
}

static bool is_kept(struct password_case *c, const struct drill_login *login)
{
	struct password_answer *answer;

	for (size_t i = 0; i < c->n_answers; i++) {
		if (c->answers[i].verifier == login->verifier)
			return c->answers[i].is_kept;
	}
	answer = POOL_ADD(c->setup->pool, c->answers, c->n_answers);
	*answer = (struct password_answer){login->verifier, look_for(c, login->verifier)};
	return answer->is_kept;
}

static void report(const struct password_case *c, const char *subject, const char *detail,
    struct drill_differences *found)
{
	struct pool *pool = c->setup->pool;

	for (size_t i = 0; i < found->count; i++) {
		if (found->items[i].kind == END_LOCKED_OUT &&
		    strcmp(found->items[i].subject, subject) == 0)
			return;
	}
	*POOL_ADD(pool, found->items, found->count) = (struct drill_difference){
	    END_LOCKED_OUT, pool_text(pool, subject), detail, THING_USER, HARM_GONE};
}

/* The logins are those of one cluster. Returns whether each HSM has an admin who can log in. */
static bool check_admins(struct password_case *c, const struct drill_login *logins, size_t count,
    struct drill_differences *found)
{
	const size_t n_hsms = logins->n_hsms;
	size_t open = 0, next = 0;
	const char *where = "";

	for (size_t i = 0; i < count; i++) {
		if (logins[i].hsm < next || !logins[i].is_admin || logins[i].is_locked ||
		    !is_kept(c, &logins[i]))
			continue;
		open++;
		next = logins[i].hsm + 1;
	}
	if (open == n_hsms)
		return true;
	if (open > 0)
		where = pool_format(c->setup->pool, ", on %zu of %zu HSMs", n_hsms - open, n_hsms);
	report(c, logins->cluster,
	    pool_format(c->setup->pool,
		"has no admin who can log in with what the command has kept%s", where),
	    found);
	return false;
}

static void check_new_passwords(struct password_case *c, const struct drill_login *logins,
    size_t count, struct drill_differences *found)
{
	for (size_t i = 0; i < count; i++) {
		const struct trial_password *password = find_note(&c->notes, logins[i].verifier);

		if (password && password->use == PASSWORD_SET && !is_kept(c, &logins[i]))
			report(c, logins[i].subject,
			    "has a new password that the command has not kept", found);
	}
}

static void check_end(
    struct password_case *c, const struct drill_end *end, struct drill_differences *found)
{
	size_t count = 0;
	const struct drill_login *logins = drill_end_logins(end, &count);

	for (size_t from = 0, to = 0; from < count; from = to) {
		while (to < count && strcmp(logins[to].cluster, logins[from].cluster) == 0)
			to++;
		if (check_admins(c, logins + from, to - from, found) &&
		    !c->setup->passwords.are_hidden)
			check_new_passwords(c, logins + from, to - from, found);
	}
}

int passwords_read_notes(
    const struct setup *setup, size_t number, struct password_notes *notes, struct error *err)
{
	struct bytes text = BYTES_INIT;
	char path[PATH_MAX];
	const int rc =
	    file_read(trial_path(setup, number, TRIAL_PASSWORDS, path), NOTES_MAX, &text, err);
	const size_t count = text.len / sizeof(*notes->items);
	struct trial_password *items = pool_array(setup->pool, count, sizeof(*items));

	if (items && count > 0)
		memcpy(items, text.data, count * sizeof(*items));
	*notes = (struct password_notes){items, items ? count : 0};
	bytes_done(&text);
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}

/* Whether the rules, as they are set, find fault with the clean end. */
static bool blames_clean_run(const struct setup *setup, const struct drill_trial *run)
{
	struct password_case c = {setup, 0, run, setup->passwords.runs[0]};
	struct drill_differences found = {.count = 0};

	check_end(&c, setup->clean, &found);
	return found.count > 0;
}

int passwords_learn(struct setup *setup, const struct drill_trial *run, struct error *err)
{
	struct clean_passwords *clean = &setup->passwords;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(clean->runs); i++)
		rc = passwords_read_notes(setup, i, &clean->runs[i], err);
	if (rc != 0)
		return rc;
	clean->are_hidden = blames_clean_run(setup, run);
	clean->are_unchecked = clean->are_hidden && blames_clean_run(setup, run);
	return pool_check(setup->pool, err);
}

static bool ends_refused(const struct password_notes *notes, size_t from)
{
	for (size_t i = notes->count; i > from; i--) {
		if (notes->items[i - 1].use != PASSWORD_SET)
			return notes->items[i - 1].use == PASSWORD_REFUSED;
	}
	return false;
}

int passwords_check(const struct setup *setup, size_t number, size_t last_run,
    const struct drill_end *end, struct drill_trial *trial, struct error *err)
{
	struct password_case c = {setup, number, trial};
	const int rc = passwords_read_notes(setup, number, &c.notes, err);

	if (rc != 0 || setup->passwords.are_unchecked)
		return rc;
	c.is_refused = trial->runs[trial->n_runs - 1].status != 0 &&
		       ends_refused(&c.notes, last_run / sizeof(*c.notes.items));
	check_end(&c, end, &trial->differences);
	drill_differences_sort(&trial->differences);
	return pool_check(setup->pool, err);
}
