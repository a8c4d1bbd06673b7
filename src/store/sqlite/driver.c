/* The driver for an estate in a file. */
#include "store/sqlite/private.h"

const struct db_driver sqlite_driver = {
    DB_FUNCTIONS(DB_ENTRY, sqlite).checkpoint = sqlite_checkpoint, .explain = sqlite_explain};
