/* Where a value is in a document, for refusals: "line 9, clusters[0].users[2].role". */
#ifndef LOCALHSM_LAB_APPLY_PLACE_H
#define LOCALHSM_LAB_APPLY_PLACE_H

#include "base/attributes.h"
#include "json/json-object.h"

#include <stdbool.h>
#include <stddef.h>

struct error;

/* Of a member, or (name NULL) of an element. What it is within must outlive it. */
struct place {
	const struct place *within;
	const char *name;
	size_t index;
	const struct json *whole; /* the document itself; NULL for what is within */
};

/* ERR_LAB with a text that begins with the line and the place. */
#define place_refuse(place, err, ...) place_refuse_member(place, NULL, err, __VA_ARGS__)
/* The same of a member of it. */
int place_refuse_member(const struct place *place, const char *member, struct error *err,
    const char *format, ...) PRINTF_LIKE(4, 5);
/* An error that has been raised becomes one of the place, unless it is a fault; member may be NULL.
 */
int place_blame(const struct place *place, const char *member, struct error *err);

/*
 * Reads an object by the table of its members, and refuses the first fault in it. A member that the
 * table does not have is one, too. reason of a field says what its value must be, if limits and words
 * of the table do not.
 */
MUST_CHECK int place_read_object(const struct place *place, const struct json *object,
    const struct json_field *fields, size_t count, void *into, struct error *err);

#endif
