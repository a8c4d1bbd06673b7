/* Finds the uses of Client SDK 3 that remain in a translated line. */
#ifndef LOCALHSM_LAB_TRANSLATE_LEFTOVERS_H
#define LOCALHSM_LAB_TRANSLATE_LEFTOVERS_H

/*
 * Returns true if 'line' names a program, service, configuration file, or login command of Client
 * SDK 3 outside a comment. Quoted text counts, because a command such as 'sh -c' might run it. A
 * longer name, such as key_mgmt_util.log, doesn't.
 */
bool leftovers_exist(const char *line);

#endif
