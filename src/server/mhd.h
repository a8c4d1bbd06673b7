/*
 * libmicrohttpd is loaded at run time, when a server starts. Linking it and its GnuTLS dependency
 * would double the startup time of every command.
 */
#ifndef LOCALHSM_SERVER_MHD_H
#define LOCALHSM_SERVER_MHD_H

#include "base/attributes.h"

#include <microhttpd.h>

struct error;

#define MHD_FUNCTIONS(F)                                                                           \
	F(add_connection)                                                                          \
	F(add_response_header)                                                                     \
	F(create_response_from_buffer)                                                             \
	F(destroy_response)                                                                        \
	F(get_connection_info)                                                                     \
	F(get_connection_values)                                                                   \
	F(get_daemon_info)                                                                         \
	F(get_timeout)                                                                             \
	F(lookup_connection_value)                                                                 \
	F(queue_response)                                                                          \
	F(resume_connection)                                                                       \
	F(run)                                                                                     \
	F(start_daemon)                                                                            \
	F(stop_daemon)                                                                             \
	F(suspend_connection)

/* Pointers to the libmicrohttpd functions. For example, mhd.run points to MHD_run(). */
struct mhd {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member. */
#define MHD_MEMBER(name) typeof(MHD_##name) *name;
	MHD_FUNCTIONS(MHD_MEMBER)
#undef MHD_MEMBER
};
extern struct mhd mhd;

/* Loads libmicrohttpd and fills in 'mhd'. Returns ERR_SERVE if the library can't be loaded. */
MUST_CHECK int mhd_load(struct error *err);

#endif
