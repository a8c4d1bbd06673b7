/*
 * Loads libpq on first use. Linking to it directly would double the startup time of every program.
 */
#ifndef LOCALHSM_STORE_POSTGRES_LIBPQ_H
#define LOCALHSM_STORE_POSTGRES_LIBPQ_H

#include "base/attributes.h"

#include <libpq-fe.h>

struct error;

/* Declare the pipeline API ourselves, so that the code builds with older libpq headers. */
#ifndef LIBPQ_HAS_PIPELINING
#define PGRES_PIPELINE_SYNC 10
int PQenterPipelineMode(PGconn *conn);
int PQpipelineSync(PGconn *conn);
#endif

#define LIBPQ_FUNCTIONS(F)                                                                         \
	F(backendPID)                                                                              \
	F(clear)                                                                                   \
	F(cmdStatus)                                                                               \
	F(connectdbParams)                                                                         \
	F(connectionUsedPassword)                                                                  \
	F(conndefaults)                                                                            \
	F(conninfoFree)                                                                            \
	F(conninfoParse)                                                                           \
	F(consumeInput)                                                                            \
	F(enterPipelineMode)                                                                       \
	F(errorMessage)                                                                            \
	F(finish)                                                                                  \
	F(flush)                                                                                   \
	F(freemem)                                                                                 \
	F(ftype)                                                                                   \
	F(getResult)                                                                               \
	F(getisnull)                                                                               \
	F(getlength)                                                                               \
	F(getvalue)                                                                                \
	F(gssEncInUse)                                                                             \
	F(isBusy)                                                                                  \
	F(nfields)                                                                                 \
	F(ntuples)                                                                                 \
	F(parameterStatus)                                                                         \
	F(pipelineSync)                                                                            \
	F(reset)                                                                                   \
	F(resultErrorField)                                                                        \
	F(resultStatus)                                                                            \
	F(sendPrepare)                                                                             \
	F(sendQueryParams)                                                                         \
	F(sendQueryPrepared)                                                                       \
	F(serverVersion)                                                                           \
	F(setErrorVerbosity)                                                                       \
	F(setNoticeProcessor)                                                                      \
	F(setnonblocking)                                                                          \
	F(socket)                                                                                  \
	F(sslInUse)                                                                                \
	F(status)

/*
 * Pointers to libpq's functions, named without the PQ prefix. For example, pq.clear is PQclear().
 */
struct libpq {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member. */
#define LIBPQ_MEMBER(name) typeof(PQ##name) *name;
	LIBPQ_FUNCTIONS(LIBPQ_MEMBER)
#undef LIBPQ_MEMBER
};
extern struct libpq pq;

/* Loads libpq and fills in the function table 'pq'. Returns ERR_DATABASE_LIBRARY on failure. */
MUST_CHECK int libpq_load(struct error *err);

#endif
