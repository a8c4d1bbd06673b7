/* Declares the functions that write the sections of a plan as text, Markdown, or HTML. */
#ifndef LOCALHSM_LAB_PLAN_OUTPUT_PAGE_H
#define LOCALHSM_LAB_PLAN_OUTPUT_PAGE_H

#include "lab/document/page.h"
#include "lab/plan.h"

/* Writes a few paragraphs that explain which keys won't be migrated, and why. */
void plan_put_unmigrated_keys(struct page *page, const struct plan *plan);
/* Writes the table of the source's keys, followed by a legend of the migration methods. */
void plan_put_keys(struct page *page, const struct plan *plan);
/* Lists the keys that exist only on the destination. */
void plan_put_destination_keys(struct page *page, const struct plan *plan);

/* Lists the source's users, and explains how each user is migrated. */
void plan_put_users(struct page *page, const struct plan *plan);
void plan_put_destination_users(struct page *page, const struct plan *plan);
void plan_put_tags(struct page *page, const struct plan *plan);
/*
 * Lists the problems in the inventory that the plan is based on. If 'gaps' is true, lists the
 * missing data. Otherwise, lists the skipped entries and assumed values.
 */
void plan_put_inventory_notes(struct page *page, const struct plan *plan, bool gaps);
void plan_put_permissions(struct page *page, const struct plan *plan);

#endif
