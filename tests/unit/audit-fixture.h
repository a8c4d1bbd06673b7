/* The audit log of the HSM of quorum-fixture.h, read row by row. */
#ifndef LOCALHSM_AUDIT_FIXTURE_H
#define LOCALHSM_AUDIT_FIXTURE_H

#include "partition/audit-names.h"
#include "store/rows/audit.h"
#include "quorum-fixture.h"

#define IN_2030 INT64_C(1893456000)

static struct audit_row *rows;
static size_t n_rows, at; /* at: what has been looked at */

static inline void read_log(void)
{
	bool found = false;

	free(rows);
	rows = NULL;
	succeed(store_audit_list(store, "cluster-1", "hsm-1", &rows, &n_rows, &found, &err));
	ck_assert(found);
}

/* The next row, which says that. */
static inline const struct audit_row *next(enum audit_opcode opcode, const char *username)
{
	const struct audit_row *row;

	read_log();
	ck_assert_msg(at < n_rows, "no %s", audit_opcode_text((int)opcode));
	row = &rows[at++];
	ck_assert_str_eq(audit_opcode_text(row->opcode), audit_opcode_text((int)opcode));
	ck_assert_str_eq(row->username, username);
	ck_assert_int_eq(row->at, store_now(store));
	return row;
}

static inline void next_of_key(
    enum audit_opcode opcode, const char *username, uint64_t secret_handle, uint64_t public_handle)
{
	const struct audit_row *row = next(opcode, username);

	ck_assert_uint_eq(row->secret_handle, secret_handle);
	ck_assert_uint_eq(row->public_handle, public_handle);
	ck_assert_int_eq(row->response, AUDIT_SUCCESS);
}

static inline void nothing_more(void)
{
	read_log();
	ck_assert_msg(at == n_rows, "%s", at < n_rows ? audit_opcode_text(rows[at].opcode) : "");
}

/* What came before the test is none of its business. */
static inline void skip(void)
{
	read_log();
	at = n_rows;
}

static inline void setup_log(void)
{
	setup_quorum();
	succeed(store_audit_stream_put(store, hsm.row.id, "cluster-1", "hsm-1", &err));
	set_date(IN_2030);
	skip();
}

static inline void teardown_log(void)
{
	free(rows);
	rows = NULL;
	teardown_quorum();
}

#endif
