/*
 * Checks that the command didn't lose a password. The simulator records a fingerprint of each
 * password that the command uses. A password counts as saved if it appears in the command's files,
 * output, arguments, or environment.
 */
#include "lab/drill/private.h"

#include <string.h>

/* Holds the state of the password check for one trial. */

struct password_case {
	const struct setup *setup;
	size_t number;
	const struct drill_trial *trial;
	struct password_notes notes;
	bool is_refused; /* True if the last run failed and its last admin login was rejected. */
	/* Caches search results, because every HSM in a cluster usually has the same password. */
	struct password_answer {
		uint64_t verifier;
		bool is_kept;
	} * answers;
	size_t n_answers;
};

/*
 * Returns the first record in which the password was set or accepted. A password is set before it
 * is used, so this record shows whether the password is new.
 */
static const struct trial_password *find_note(const struct password_notes *notes, uint64_t verifier)
{
	for (size_t i = 0; i < notes->count; i++) {
		if (notes->items[i].verifier == verifier &&
		    notes->items[i].use != PASSWORD_REFUSED && notes->items[i].len < TRACE_MAX)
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

static bool has_subject(const struct drill_subjects *subjects, const char *subject)
{
	for (size_t i = 0; i < subjects->count; i++) {
		if (strcmp(subjects->items[i], subject) == 0)
			return true;
	}
	return false;
}

static bool look_for(const struct password_case *c, const struct drill_login *login)
{
	const struct clean_passwords *clean = &c->setup->passwords;
	const bool is_hidden = has_subject(&clean->hidden, login->subject);
	const struct trial_password *password = find_note(&c->notes, login->verifier);

	if (!password)
		password = find_note(&clean->runs[0], login->verifier);
	/* The password is safe if the command never used it, or if it can still be found. */
	if (!password || trace_is_in_texts(c->setup, c->trial, password) ||
	    trace_is_in_files(c->setup, c->number, password))
		return true;
	if (password->use != PASSWORD_SET)
		return !c->is_refused && (is_hidden || !trace_was_in_directory(c->setup, password));
	/*
	 * If both baseline runs set this password, the command can generate it again. That doesn't
	 * apply if the password was read from a file.
	 */
	if (is_set_in(&clean->runs[0], password) && is_set_in(&clean->runs[1], password) &&
	    !trace_was_in_directory(c->setup, password))
		return true;
	return is_hidden && !c->is_refused;
}

static bool is_kept(struct password_case *c, const struct drill_login *login)
{
	struct password_answer *answer;

	for (size_t i = 0; i < c->n_answers; i++) {
		if (c->answers[i].verifier == login->verifier)
			return c->answers[i].is_kept;
	}
	answer = POOL_ADD(c->setup->pool, c->answers, c->n_answers);
	*answer = (struct password_answer){login->verifier, look_for(c, login)};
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

/*
 * Returns true if every HSM has an admin who can still log in. Otherwise, reports a lockout. All
 * entries in 'logins' must belong to the same cluster.
 */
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
		where = pool_format(c->setup->pool, " (on %zu of %zu HSMs)", n_hsms - open, n_hsms);
	report(c, logins->cluster,
	    pool_format(c->setup->pool,
		"is inaccessible, because the command didn't save a working password for any "
		"admin%s",
		where),
	    found);
	return false;
}

static void check_new_passwords(struct password_case *c, const struct drill_login *logins,
    size_t count, struct drill_differences *found)
{
	for (size_t i = 0; i < count; i++) {
		const struct trial_password *password = find_note(&c->notes, logins[i].verifier);

		if (password && password->use == PASSWORD_SET &&
		    !has_subject(&c->setup->passwords.hidden, logins[i].subject) &&
		    !is_kept(c, &logins[i]))
			report(c, logins[i].subject,
			    "has a new password that the command didn't save", found);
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
		if (has_subject(&c->setup->passwords.closed, logins[from].cluster) ||
		    check_admins(c, logins + from, to - from, found))
			check_new_passwords(c, logins + from, to - from, found);
	}
}

static void add_subject(struct pool *pool, struct drill_subjects *subjects, const char *subject)
{
	if (!has_subject(subjects, subject))
		*POOL_ADD(pool, subjects->items, subjects->count) = pool_text(pool, subject);
}

/*
 * Runs the password check on the baseline itself. Any problem found there is ignored in the trials,
 * because no fault caused it.
 */
int passwords_learn(struct setup *setup, struct error *err)
{
	struct clean_passwords *clean = &setup->passwords;
	struct password_case c = {setup, 0, &clean->first};
	struct drill_differences found = {.count = 0};
	size_t count = 0;
	const struct drill_login *logins = drill_end_logins(setup->clean, &count);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(clean->runs); i++)
		rc = traces_read(setup, i, TRIAL_PASSWORDS, &clean->runs[i], err);
	if (rc != 0)
		return rc;
	clean->hidden = clean->closed = (struct drill_subjects){.count = 0};
	c.notes = clean->runs[0];
	for (size_t i = 0; i < count; i++) {
		if (!is_kept(&c, &logins[i]))
			add_subject(setup->pool, &clean->hidden, logins[i].subject);
	}
	c = (struct password_case){setup, 0, &clean->first, clean->runs[0]};
	check_end(&c, setup->clean, &found);
	for (size_t i = 0; i < found.count; i++)
		add_subject(setup->pool, &clean->closed, found.items[i].subject);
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
	const int rc = traces_read(setup, number, TRIAL_PASSWORDS, &c.notes, err);

	if (rc != 0)
		return rc;
	c.is_refused = trial->runs[trial->n_runs - 1].status != 0 &&
		       ends_refused(&c.notes, last_run / sizeof(*c.notes.items));
	check_end(&c, end, &trial->differences);
	drill_differences_sort(&trial->differences);
	return pool_check(setup->pool, err);
}
