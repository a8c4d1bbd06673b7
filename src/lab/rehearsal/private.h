/* Internal interface of the code that builds and writes the output of 'localhsm report'. */
#ifndef LOCALHSM_LAB_REHEARSAL_PRIVATE_H
#define LOCALHSM_LAB_REHEARSAL_PRIVATE_H

#include "base/plural.h"
#include "base/time.h"
#include "lab/document/page.h"
#include "lab/rehearsal.h"

/*
 * Maximum number of diagram rows that fit on the report's first page. A larger diagram is moved to
 * a later section, and the first page shows only totals.
 */
#define FLOW_ROWS_MAX 7

/* Formats a time as "2026-01-31 09:24 UTC", and returns 'text'. */
const char *rehearsal_format_time(int64_t time, char text[TIME_TEXT_SIZE]);

struct words {
	const char *name; /* The name in JSON output. Scripts depend on it, so don't change it. */
	const char *text;
};
extern const struct words outcome_words[OUTCOMES], route_words[MOVEMENT_ROUTES],
    presumption_words[PRESUMPTIONS], copy_words[COPY_KINDS];
extern const struct downgrade_words {
	const char *name, *subject, *text;
} downgrade_words[DOWNGRADE_KINDS];

/*
 * Appends the report's headline, which states the result and the remaining risks. The text can
 * contain a username.
 */
void movement_headline(const struct movement *movement, struct bytes *out);
bool movement_has_twins(const struct movement *movement);

enum recovery_method {
	RECOVERY_NOT_NEEDED,
	RECOVERY_ROLLED_BACK,
	RECOVERY_IN_PLACE,
	RECOVERY_EXPIRED, /* The in-place migration can no longer be rolled back. */
	RECOVERY_SOURCE,  /* The source still has all its keys, so clients can switch back to it. */
	RECOVERY_BACKUP,
	RECOVERY_NONE,
};
enum recovery_method movement_recovery_method(const struct movement_site *site);

/*
 * Returns the number of rows in the diagram that shows where keys were migrated. The diagram has
 * one row for each source cluster and one for each arrow.
 */
size_t rehearsal_flow_rows(const struct movement *movement);

/*
 * These functions write the sections of the report. The first page has only a short version of each
 * section. If 'in_details' is true, a function writes the full version for the later pages, unless
 * the first page already showed everything.
 */
void rehearsal_put_verdict(struct page *page, const struct rehearsal *rehearsal);
void rehearsal_put_flow(struct page *page, const struct movement *movement, bool in_details);
void rehearsal_put_rollback(struct page *page, const struct movement *movement, bool in_details);
void rehearsal_put_key_facts(struct page *page, const struct movement *movement);
void rehearsal_put_keys(struct page *page, const struct movement *movement, bool shows_all);
void rehearsal_put_loss_fact(struct page *page, const struct movement *movement);
void rehearsal_put_losses(struct page *page, const struct movement *movement);
void rehearsal_put_log(struct page *page, const struct rehearsal *rehearsal);

/*
 * Returns true if the report includes this command in its totals. Read-only localhsm commands are
 * excluded.
 */
bool rehearsal_counts(const struct journal_command *command);
bool rehearsal_is_library_call(const struct journal_command *command);

/*
 * A warning that the journal stores with a command. It describes either a guess, or a request that
 * localhsm accepted but AWS may reject.
 */
struct journal_line {
	const char *text;
	size_t len;
	/*
	 * If the warning is about a request that localhsm accepts but AWS may reject, this field
	 * describes that difference from AWS. It is NULL for other warnings, including unrecognized
	 * ones.
	 */
	const struct leniency *leniency;
	bool is_guessed_message; /* True if AWS may word the command's error message differently. */
	char sentence[192];      /* 'text' points here if the journal has only an unknown leniency's
				    name. */
};
/*
 * Reads the next warning that the journal stores for a command, and advances *at. Returns false if
 * no warnings remain.
 *
 * If 'of_leniencies' is true, reads only the warnings about requests that localhsm accepted but AWS
 * may reject. Otherwise, reads only those about guesses.
 */
bool rehearsal_next_line(const char **at, bool of_leniencies, struct journal_line *line);
/* Says if a backup is outside the Region of 'site', or must be recovered before it can be used. */
void rehearsal_say_backup_state(
    struct page *page, const struct movement_site *site, const struct movement_backup *backup);

#endif
