/* Gives access to the configuration files of the client libraries and the Client SDK 3 tools. */
#ifndef LOCALHSM_LAB_TOOLS_H
#define LOCALHSM_LAB_TOOLS_H

#include "lab/up.h"

/*
 * Describes a client library or a Client SDK 3 tool. Exactly one of 'library' and 'sdk3_file' is
 * set.
 */
struct tool {
	const char *library, *sdk3_file;
	bool has_all_servers;
};
#define LAB_TOOLS 6
extern const struct tool lab_tools[LAB_TOOLS];

/*
 * Loads the configuration file of a client library or a Client SDK 3 tool. The caller must free the
 * result. Returns NULL if the file is missing or invalid.
 */
struct config *lab_tool_load(const struct lab *lab, const struct tool *tool);

/*
 * Returns true if the CA certificate file is missing, or if it contains a CA that localhsm
 * generated and that no cluster uses anymore. Pass NULL as 'estate' to assume that no clusters
 * exist.
 */
bool lab_is_ca_stale(struct estate *estate, const char *path);

#endif
