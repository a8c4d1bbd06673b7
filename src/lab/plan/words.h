/* Words that the formats of a plan share. */
#ifndef LOCALHSM_REPORT_PLAN_WORDS_H
#define LOCALHSM_REPORT_PLAN_WORDS_H

#include "localhsm/plan.h"

#define REFERENCE_TEXT_SIZE 19
/* "0x0000000000000107", in buffer. */
const char *plan_reference_text(uint64_t reference, char buffer[REFERENCE_TEXT_SIZE]);

/* What each kind of note is called in JSON, and on a page. */
extern const struct note_name {
	const char *member, *term;
} plan_note_names[NOTE_KINDS];

#endif
