/*
 * Writes the parts of the report that list data lost when a backup or a new HSM was copied from an
 * out-of-sync HSM.
 */
#include "lab/rehearsal/private.h"
#include "localhsm/key.h"

#include <string.h>

/*
 * Maximum number of lost users, keys, and settings that are named on the first page of the report.
 */
#define NAMED_MAX 3

static void say_lack(struct page *page, const struct lack *lack, bool with_reference)
{
	char reference[KEY_REFERENCE_SIZE];

	page_say(page, "%s", lack_kind_text(lack->kind));
	if (lack->name[0] != '\0') {
		page_say(page, " ");
		page_quote(page, lack->name);
	}
	if (lack_is_of_key(lack) && (with_reference || lack->name[0] == '\0')) {
		page_say(page, " ");
		page_quote(page, key_reference_text(lack->reference, reference));
	}
}

static bool is_same_copy(const struct movement_loss *a, const struct movement_loss *b)
{
	return a->copy == b->copy && strcmp(a->cluster_id, b->cluster_id) == 0;
}

/*
 * Adds a summary of lost users, keys, and settings to the report's first page. If several
 * operations lost data, describes only the most serious one, which is first in the array.
 */
void rehearsal_put_loss_fact(struct page *page, const struct movement *movement)
{
	const struct movement_loss *losses = movement->losses;
	size_t named = 0;

	if (movement->n_losses == 0)
		return;
	page_say(page, "%s %s: ", copy_words[losses->copy].text, losses->cluster_id);
	page_say(page, "The data was copied from an HSM that was out of sync. The copy is missing "
		       "the following items: ");
	for (; named < movement->n_losses && named < NAMED_MAX; named++) {
		if (!is_same_copy(losses, &losses[named]))
			break;
		page_say(page, "%s", named > 0 ? ", " : "");
		say_lack(page, &losses[named].lack, false);
	}
	page_say(page, ".%s",
	    named < movement->n_losses ? " The rest of this report lists the other data that was "
					 "lost."
				       : "");
	page_fact(page, "Lost");
}

void rehearsal_put_losses(struct page *page, const struct movement *movement)
{
	if (movement->n_losses == 0)
		return;
	page_put(page, PAGE_HEADING, "Data lost because the HSMs were out of sync");
	page_put(page, PAGE_PARAGRAPH,
	    "When AWS adds an HSM, it copies the data from only one HSM in the cluster. AWS might "
	    "do the same for a backup or an in-place migration. This cluster's HSMs contained "
	    "different data. To simulate the worst case, "
	    "localhsm copied the data from an HSM that was missing the following items. Before you "
	    "back up a cluster or add an HSM, run 'localhsm check' to see how to synchronize the "
	    "HSMs.");
	for (size_t i = 0; i < movement->n_losses; i++) {
		const struct movement_loss *loss = &movement->losses[i];

		if (i == 0 || !is_same_copy(loss - 1, loss))
			page_put(page, PAGE_SUBHEADING, "%s %s", copy_words[loss->copy].text,
			    loss->cluster_id);
		say_lack(page, &loss->lack, true);
		page_say(page, " (missing on %s)", loss->hsm_id);
		page_end_block(page, PAGE_ITEM);
	}
}
