/*
 * Declares the state and the menu items of ckdemo, Luna's menu-driven PKCS #11 client.
 *
 * Each menu item has an 'ask' function that collects input in a struct form, and an 'act' function
 * that performs the operation. All prompts come before the operation, so a script's input stays in
 * sync with the prompts even if the HSM rejects the operation.
 */
#ifndef LOCALHSM_COMMANDS_CLASSIC_CKDEMO_DEMO_H
#define LOCALHSM_COMMANDS_CLASSIC_CKDEMO_DEMO_H

#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"
#include "localhsm/luna-object.h"

#define DEMO_SESSIONS 64

/* The user's input for one menu item, and the buffers that the operation uses. */
struct form {
	/*
	 * The number that the user entered. Depending on the menu item, it is a role, a length, a
	 * key type, or a mechanism.
	 */
	uint64_t number;
	uint64_t object;
	/* The selected slot. Its serial number is 0 if no valid slot was selected. */
	struct luna_slot slot;
	struct luna_call call;
	struct luna_template template, public_template;
	/* The string that the user entered: a PIN, a file path, or the data to sign. */
	struct secret text;
	/*
	 * The second string that the user entered, if the menu item prompts for two strings. It is
	 * a new PIN, an HSM label, or the path of the OAEP source data file.
	 */
	struct secret second_text;
	struct bytes in, source, out;
};

struct demo {
	struct host host;
	struct store *store;
	struct command_context *context;
	struct reply *reply;
	/*
	 * The open sessions. PKCS #11 sessions on the same slot share one login and one set of
	 * objects, so their entries point to the same luna_session.
	 */
	struct demo_session {
		struct luna_session *session; /* NULL if this session isn't open. */
		struct luna_slot slot;
		/*
		 * The user role that the session was opened for. A session that was opened for the
		 * Crypto Officer also accepts a Crypto User login.
		 */
		enum luna_role role;
	} sessions[DEMO_SESSIONS];
	size_t selected;              /* Index of the session that the current menu item uses. */
	struct luna_session *session; /* The selected session, or NULL if it isn't open. */
	/* An error that prevents any further prompts, such as reaching the end of the input. */
	struct error fatal_error;
};
ASSERT_HOST_FIRST(struct demo);

/* Describes one item in the main menu. */
struct entry {
	unsigned number;
	const char *title; /* NULL marks the end of a table of menu items. */
	void (*ask)(struct demo *demo, struct form *form); /* Shows other prompts. May be NULL. */
	int (*act)(struct demo *demo, struct form *form, struct error *err);
	bool is_sessionless;
	/* If set, these prompts come first. They fill in form->object and form->template. */
	const char *handle_prompt, *template_title;
};
extern const struct entry session_entries[], info_entries[], object_entries[], data_entries[],
    key_entries[], hsm_entries[];

/* menu.c */
int demo_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);

/*
 * The prompt functions in ask.c repeat a prompt until the input is valid. Once demo->fatal_error is
 * set, they return 0 or an empty value without prompting.
 */
bool ask_text(struct demo *demo, const char *question, struct secret *answer);
void ask_pin(struct demo *demo, const char *question, struct secret *pin);
void ask_hex(struct demo *demo, const char *question, struct bytes *data);
/*
 * Parses a decimal number, or a hexadecimal number with a 0x prefix. Returns false if 'answer' is
 * not a valid number.
 */
bool demo_parse_number(const struct secret *answer, int64_t *number);
int64_t ask_number(struct demo *demo, const char *question, int64_t min, int64_t max);
bool ask_flag(struct demo *demo, const char *question);
/* Prompts for an object handle. If the user enters -1, lists the objects and prompts again. */
uint64_t ask_handle(struct demo *demo, const char *question);

/* session.c */
/* Selects the session for the current menu item, and prompts the user if several are open. */
void ask_session(struct demo *demo);
void demo_close_session(struct demo *demo, size_t index);

/* info.c */
void ask_slot(struct demo *demo, struct form *form);
/* Fails with CKR_SLOT_ID_INVALID unless the user selected an existing slot. */
MUST_CHECK int demo_check_slot(const struct form *form, struct error *err);
/* Gets the partition in the slot that the user selected. */
MUST_CHECK int demo_partition(const struct demo *demo, const struct form *form,
    struct luna_partition *partition, struct error *err);

/* template.c */
/*
 * Lets the user add attributes to a template or remove them. If 'with_values' is true, also prompts
 * for the value of each new attribute.
 */
void ask_template(
    struct demo *demo, const char *operation, bool with_values, struct luna_template *template);
void demo_print_attribute(
    const struct demo *demo, const struct luna_template *attributes, enum luna_attribute which);
void demo_print_template(const struct demo *demo, const struct luna_template *template);
/* Prints data in hexadecimal, followed by a newline. */
void demo_print_hex(const struct demo *demo, const unsigned char *data, size_t len);

/* object.c */
/* Prints the handle and label of each object that matches 'filter'. */
MUST_CHECK int demo_list(struct demo *demo, const struct luna_template *filter, struct error *err);
void demo_print_handle(const struct demo *demo, const char *what, uint64_t handle);

/* mechanism.c */
enum mechanism_menu { MENU_CIPHER, MENU_SIGNATURE, MENU_HASH, MENU_DERIVE };
void ask_mechanism(
    struct demo *demo, enum mechanism_menu menu, const char *question, struct form *form);

/* data.c */
/*
 * Reads the input file at 'path' into form->call, unless 'path' is NULL. If the user specified a
 * file that contains an OAEP label (source data), also reads that file.
 */
MUST_CHECK int demo_read_files(struct form *form, const char *path, struct error *err);
/* Writes form->out to a file, and prints a confirmation. */
MUST_CHECK int demo_save(const struct demo *demo, const struct form *form, const char *what,
    const char *path, struct error *err);

#endif
