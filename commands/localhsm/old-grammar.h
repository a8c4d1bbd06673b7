/* Makes the parsers of key_mgmt_util and cloudhsm_mgmt_util available to 'localhsm translate'. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_OLD_GRAMMAR_H
#define LOCALHSM_COMMANDS_LOCALHSM_OLD_GRAMMAR_H

#include "lab/translate.h"

extern const struct old_grammar old_grammar;

#endif
