/* Functions shared by the files that write a plan as text, Markdown, or HTML. */
#ifndef LOCALHSM_LAB_PLAN_OUTPUT_PAGE_H
#define LOCALHSM_LAB_PLAN_OUTPUT_PAGE_H

#include "lab/document/page.h"
#include "lab/plan.h"

/* page.c */

/* Adds sentences that can contain names and labels, which are escaped for the page's format. */
void plan_say(struct page *page, const char *text);

/* page-keys.c */

/* Explains which keys aren't migrated and why, in a few paragraphs. */
void plan_put_unmigrated_keys(struct page *page, const struct plan *plan);
void plan_put_keys(struct page *page, const struct plan *plan);
/* Lists the keys that only the destination has. */
void plan_put_destination_keys(struct page *page, const struct plan *plan);

/* page-details.c */

void plan_put_users(struct page *page, const struct plan *plan);
void plan_put_destination_users(struct page *page, const struct plan *plan);
void plan_put_tags(struct page *page, const struct plan *plan);
/* Lists the inventory's missing data if gaps is true, and otherwise its other remarks. */
void plan_put_inventory_notes(struct page *page, const struct plan *plan, bool gaps);
void plan_put_permissions(struct page *page, const struct plan *plan);

#endif
