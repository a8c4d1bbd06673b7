/* Gives access to the configuration files of the client libraries and the Client SDK 3 tools. */
#ifndef LOCALHSM_LAB_TOOLS_H
#define LOCALHSM_LAB_TOOLS_H

#include "lab/up.h"

/* Describes a client other than cloudhsm-cli. Exactly one of 'library' and 'sdk3_file' is set. */
struct tool {
	const char *library, *sdk3_file;
	bool has_all_servers;
};
#define LAB_TOOLS 6
extern const struct tool lab_tools[LAB_TOOLS];

/*
 * Loads the tool's configuration, which the caller must free. Returns NULL if the tool doesn't have
 * a valid configuration file of its own.
 */
struct config *lab_tool_load(const struct lab *lab, const struct tool *tool);

/*
 * Returns true if the CA file is missing, or if it contains a CA that localhsm generated and that
 * no cluster uses. If 'estate' is NULL, every generated CA counts as unused.
 */
bool lab_is_ca_stale(struct estate *estate, const char *path);

#endif
