/*
 * The state of ckdemo, and the entries of its menu. An entry asks all its questions before it does
 * anything, so that a script stays in step after a refusal.
 */
#ifndef LOCALHSM_COMMANDS_CLASSIC_CKDEMO_DEMO_H
#define LOCALHSM_COMMANDS_CLASSIC_CKDEMO_DEMO_H

#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"
#include "localhsm/luna-object.h"

#define DEMO_SESSIONS 64

/* The answers to one entry, and its data. */
struct form {
	uint64_t number; /* a role, a length, a key type or a mechanism, as it was typed */
	uint64_t object;
	struct luna_slot slot; /* its serial is 0 if there is none */
	struct luna_call call;
	struct luna_template template, public_template;
	struct secret text;   /* a PIN, a path, or data */
	struct secret second; /* the new PIN, a label, or the path of OAEP's source data */
	struct bytes in, source, out;
};

struct demo {
	struct host host;
	struct store *store;
	struct command_context *context;
	struct reply *reply;
	/* Sessions of one slot share their login and their objects: they have the same pointer. */
	struct demo_session {
		struct luna_session *session; /* NULL: not open */
		struct luna_slot slot;
		enum luna_role
		    role; /* whom it was opened for; the Crypto Officer stands for both users */
	} sessions[DEMO_SESSIONS];
	size_t chosen;                /* the index of the session that the entry uses */
	struct luna_session *session; /* that session, or NULL */
	struct error stop;            /* why no more questions can be asked */
};
ASSERT_HOST_FIRST(struct demo);

struct entry {
	unsigned number;
	const char *title;                                 /* NULL ends a table */
	void (*ask)(struct demo *demo, struct form *form); /* may be NULL */
	int (*act)(struct demo *demo, struct form *form, struct error *err);
	bool is_sessionless;
};
extern const struct entry session_entries[], info_entries[], object_entries[], data_entries[],
    key_entries[], hsm_entries[];

/* menu.c */
int demo_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);

/* ask.c: a question is repeated until its answer is valid. After demo->stop is set, all answers are
 * 0 or empty. */
bool ask_text(struct demo *demo, const char *question, struct secret *answer);
void ask_pin(struct demo *demo, const char *question, struct secret *pin);
void ask_hex(struct demo *demo, const char *question, struct bytes *data);
bool demo_parse_number(const struct secret *answer, int64_t *number);
int64_t ask_number(struct demo *demo, const char *question, int64_t min, int64_t max);
bool ask_flag(struct demo *demo, const char *question);
uint64_t ask_handle(struct demo *demo, const char *question);

/* session.c */
void ask_session(struct demo *demo);
void demo_close_session(struct demo *demo, size_t index);

/* info.c */
void ask_slot(struct demo *demo, struct form *form);
MUST_CHECK int demo_check_slot(const struct form *form, struct error *err);
MUST_CHECK int demo_partition(const struct demo *demo, const struct form *form,
    struct luna_partition *partition, struct error *err);

/* template.c */
void ask_template(
    struct demo *demo, const char *operation, bool with_values, struct luna_template *template);
void demo_print_attribute(
    const struct demo *demo, const struct luna_template *attributes, enum luna_attribute which);
void demo_print_template(const struct demo *demo, const struct luna_template *template);
/* Ends the line. */
void demo_print_hex(const struct demo *demo, const unsigned char *data, size_t len);

/* object.c */
MUST_CHECK int demo_list(struct demo *demo, const struct luna_template *filter, struct error *err);
void demo_print_handle(const struct demo *demo, const char *what, uint64_t handle);

/* mechanism.c */
enum mechanism_menu { MENU_CIPHER, MENU_SIGNATURE, MENU_HASH, MENU_DERIVE };
void ask_mechanism(
    struct demo *demo, enum mechanism_menu menu, const char *question, struct form *form);

/* data.c */
/* Completes form->call with the file at path (NULL: none) and OAEP's source data. */
MUST_CHECK int demo_read_files(struct form *form, const char *path, struct error *err);
/* Writes form->out to a file, and says so. */
MUST_CHECK int demo_save(const struct demo *demo, const struct form *form, const char *what,
    const char *path, struct error *err);

#endif
