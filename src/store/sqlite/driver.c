/* Defines the function table of the SQLite driver, which stores the database in a local file. */
#include "store/sqlite/private.h"

const struct db_driver sqlite_driver = {
    DB_FUNCTIONS(DB_ENTRY, sqlite).checkpoint = sqlite_checkpoint, .explain = sqlite_explain};
