/* Writes the differences between two clusters as JSON. */
#include "lab/compare.h"

#include "lab/document/columns.h"

size_t compare_count_unknown(const struct comparison *comparison)
{
	size_t count = 0;

	for (size_t i = 0; i < comparison->count; i++)
		count += comparison->differences[i].kind == DIFFERENCE_UNKNOWN;
	return count;
}

#define LATER_COLUMNS(X, IF)                                                                       \
	X(APPENDED, "command", compare_later_line(row, later, request, &text))                     \
	IF(later->owner, TEXT, "run-by", later->owner)
JSON_ROW(put_later, LATER_COLUMNS, const struct difference *row, const struct later_fix *later,
    const struct compare_request *request)

#define DIFFERENCE_COLUMNS(X, IF)                                                                  \
	X(TEXT, "kind", difference_kind_name(row->kind))                                           \
	X(TEXT, "name", row->name)                                                                 \
	IF(row->destination_reference, TEXT, "destination-key-reference",                          \
	    row->destination_reference)                                                            \
	IF(row->label, TEXT, "label", row->label)                                                  \
	IF(row->member, TEXT, "member", row->member)                                               \
	X(TEXT, "source", row->source)                                                             \
	X(TEXT, "destination", row->destination)                                                   \
	IF(row->fix != FIX_NONE, APPENDED, "command",                                              \
	    compare_fix_line(row, request->source_id, request->destination_id, &text))             \
	IF(row->owner, TEXT, "run-by", row->owner)                                                 \
	IF(row->n_later > 0, LIST, "next-commands", EACH(row->n_later), put_later, row,            \
	    &row->later[i], request)                                                               \
	X(NONEMPTY, "explanation", row->explanation)                                               \
	IF(row->reason, TEXT, "reason", row->reason)
JSON_ROW(put_difference, DIFFERENCE_COLUMNS, const struct difference *row,
    const struct compare_request *request)

#define COMPARISON_COLUMNS(X, IF)                                                                  \
	X(VERDICT, comparison->count == 0, compare_summary(comparison).text)                       \
	X(TEXT, "source-cluster-id", request->source_id)                                           \
	X(TEXT, "destination-cluster-id", request->destination_id)                                 \
	X(BOOL, "clones", comparison->clones)                                                      \
	X(BOOL, "equal", comparison->count == 0)                                                   \
	X(TEXT, "paired-by", comparison->by_material ? "material" : "reference")                   \
	X(NUMBER, "paired-keys", comparison->paired_keys)                                          \
	IF(comparison->by_lists, NUMBER, "unknown", compare_count_unknown(comparison))             \
	IF(comparison->by_lists, BOOL, "passwords-compared", comparison->has_passwords)            \
	X(LIST, "differences", EACH(comparison->count), put_difference,                            \
	    &comparison->differences[i], request)
JSON_ANSWER(compare_reply, compare_write_json, COMPARISON_COLUMNS,
    const struct comparison *comparison, const struct compare_request *request)
