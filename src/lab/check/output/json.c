/* Writes the result of a check as JSON. */
#include "lab/check-output.h"

#include "lab/document/columns.h"

#define FINDING_COLUMNS(X, IF)                                                                     \
	X(TEXT, "rule", row->rule)                                                                 \
	X(TEXT, "severity", severity_name(row->finding->severity))                                 \
	X(TEXT, "cluster-id", row->cluster_id)                                                     \
	X(TEXT, "subject", row->subject)                                                           \
	IF(row->finding->label, TEXT, "key-reference", row->finding->name)                         \
	IF(row->finding->label, TEXT, "label", row->finding->label)                                \
	X(APPENDED, "message",                                                                     \
	    bytes_append_format(&text, "%s %s", row->finding->message, row->finding->advice))      \
	X(TEXT, "source", check_rules[row->finding->rule].source)                                  \
	IF(row->finding->command && !row->finding->terms.needs_session, TEXT, "command",           \
	    row->finding->command)                                                                 \
	X(NONEMPTY, "run-as", row->finding->terms.user)                                            \
	IF(row->finding->terms.needs_session, TEXT, "session-command", row->finding->command)      \
	X(NONEMPTY, "approval", row->finding->terms.approval)
JSON_ROW(put_finding, FINDING_COLUMNS, const struct check_row *row)

#define IGNORED_COLUMNS(X, IF) FINDING_COLUMNS(X, IF) X(TEXT, "reason", row->reason)
JSON_ROW(put_ignored, IGNORED_COLUMNS, const struct check_row *row)

#define OMISSION_COLUMNS(X, IF)                                                                    \
	X(NONEMPTY, "rule", row->rule)                                                             \
	X(NONEMPTY, "cluster-id", row->cluster_id)                                                 \
	X(TEXT, "reason", row->reason)
JSON_ROW(put_omission, OMISSION_COLUMNS, const struct check_row *row)

#define UNUSED_COLUMNS(X, IF)                                                                      \
	X(TEXT, "rule", row->rule)                                                                 \
	X(NONEMPTY, "cluster-id", row->cluster_id)                                                 \
	X(TEXT, "subject", row->subject)                                                           \
	X(TEXT, "reason", row->reason)                                                             \
	X(NUMBER, "line", row->line)                                                               \
	X(BOOL, "stale", row->is_stale)
JSON_ROW(put_unused, UNUSED_COLUMNS, const struct check_row *row)

#define CLUSTER_COLUMNS(X, IF)                                                                     \
	X(TEXT, "cluster-id", cluster->cluster_id)                                                 \
	X(NONEMPTY, "region", cluster->region)                                                     \
	X(NONEMPTY, "name", cluster->name)                                                         \
	X(NUMBER, "hsms", cluster->hsms)                                                           \
	X(NUMBER, "users", cluster->users)                                                         \
	X(NUMBER, "keys", cluster->keys)                                                           \
	IF(cluster->listed_at != 0, TIME, "listed-at", cluster->listed_at)
JSON_ROW(put_cluster, CLUSTER_COLUMNS, const struct checked_cluster *cluster)

#define COUNT_COLUMNS(X, IF)                                                                       \
	X(NUMBER, "critical", result->counts[SEVERITY_CRITICAL])                                   \
	X(NUMBER, "warning", result->counts[SEVERITY_WARNING])                                     \
	X(NUMBER, "advice", result->counts[SEVERITY_ADVICE])                                       \
	X(NUMBER, "ignored", result->n_rows[CHECK_IGNORED])
JSON_ROW(put_counts, COUNT_COLUMNS, const struct check_result *result)

#define ROWS(X, name, list, put)                                                                   \
	X(LIST, name, EACH(result->n_rows[list]), put, &result->rows[list][i])
#define RESULT_COLUMNS(X, IF)                                                                      \
	X(VERDICT, result->has_passed && result->report.n_clusters > 0, result->verdict)           \
	X(TEXT, "verdict", result->verdict)                                                        \
	X(OBJECT, "counts", put_counts, result)                                                    \
	X(LIST, "clusters", EACH(result->report.n_clusters), put_cluster,                          \
	    &result->report.clusters[i])                                                           \
	ROWS(X, "findings", CHECK_FOUND, put_finding)                                              \
	ROWS(X, "ignored", CHECK_IGNORED, put_ignored)                                             \
	ROWS(X, "not-checked", CHECK_OMITTED, put_omission)                                        \
	ROWS(X, "limits", CHECK_LIMITS, put_omission)                                              \
	ROWS(X, "unused-ignores", CHECK_UNUSED, put_unused)
JSON_ANSWER(check_reply, check_write_json, RESULT_COLUMNS, const struct check_result *result)
