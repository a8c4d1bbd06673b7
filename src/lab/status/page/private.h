/*
 * Declares the functions that render the sections of the status page.
 *
 * status_page_write() in page.c reads a struct status, and then calls these functions. They don't
 * access the database, so all sections describe the same moment. Names, labels, and tags come from
 * users, and must be escaped.
 */
#ifndef LOCALHSM_LAB_STATUS_PAGE_PRIVATE_H
#define LOCALHSM_LAB_STATUS_PAGE_PRIVATE_H

#include "lab/document/page.h"
#include "lab/status-page.h"
#include "lab/status.h"

/* The size of the buffers that the following formatting functions write to. */

#define STATUS_PAGE_WORDS_SIZE 64
/*
 * These functions format a count such as "16,666 keys" or a number such as "16,666". Both return
 * 'text'.
 */
const char *status_page_count(uint64_t count, const char *noun, char text[STATUS_PAGE_WORDS_SIZE]);
const char *status_page_number(uint64_t number, char text[STATUS_PAGE_WORDS_SIZE]);
/* Formats a description of an injected fault, such as "slow by 500 ms", and returns 'text'. */
const char *status_page_fault(
    const struct status_hsm *hsm, enum fault_kind kind, char text[STATUS_PAGE_WORDS_SIZE]);

/* Returns the tone of a cluster's health and findings, for both the banner and the diagram. */
enum page_tone status_page_tone(const struct status_cluster *cluster);

/* Draws the diagram of Regions, clusters, and HSMs. */
void status_page_map(struct page *page, const struct status *status);

/* Returns the query that selects the users, keys, and events to show on the page. */
struct status_query status_page_query(const struct status_page_options *options);
/*
 * Moves any page number that is past the end of its list back to the last page. Returns true if a
 * number changed, in which case the status must be read again.
 */
bool status_page_limit_pages(struct status_page_session *session, const struct status *status);
void status_page_items(
    struct page *page, const struct status *status, const struct status_page_session *session);

/* Each of these functions renders one section, or nothing if the section would be empty. */
void status_page_faults(struct page *page, const struct status *status);
void status_page_tasks(struct page *page, const struct status *status);
void status_page_tokens(struct page *page, const struct status *status);
void status_page_events(struct page *page, const struct status *status);
void status_page_appliances(struct page *page, const struct status *status);
/* Renders the tables of backups, KMS resources, and settings. */
void status_page_others(struct page *page, const struct status *status);

#endif
