/*
 * Scripts often search for a label before they create a key with it. These functions keep 'localhsm
 * run' from blaming a failure on such a search, once the key exists.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_SEARCH_NOTE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_SEARCH_NOTE_H

struct command_context;
struct key_filter;
struct key_view;

/* Call this for every search. It has an effect only if the filter consists of a label. */
void search_note_prepare(struct command_context *context, const struct key_filter *filter);
/* Withdraws the notes about the user's earlier searches for the label of a new key. */
void search_note_withdraw(const struct command_context *context, const struct key_view *key);

#endif
