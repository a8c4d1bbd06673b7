/* The configurations and CA files of a client host. */
#ifndef LOCALHSM_LAB_TOOLS_H
#define LOCALHSM_LAB_TOOLS_H

#include "lab/up.h"

/* The configurations beside that of cloudhsm-cli: a library's, or a file of Client SDK 3. */
struct tool {
	const char *library, *sdk3_file;
	bool has_all_servers;
};
#define LAB_TOOLS 6
extern const struct tool lab_tools[LAB_TOOLS];

/* NULL unless the tool has a valid file of its own. */
struct config *tool_load(const struct lab *lab, const struct tool *tool);

/*
 * Whether the file is missing, or holds a CA that the lab made and the estate (if any) does not
 * use.
 */
bool lab_is_ca_stale(struct estate *estate, const char *path);

#endif
