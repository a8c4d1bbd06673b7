/*
 * Translates Client SDK 3 commands (key_mgmt_util and cloudhsm_mgmt_util) into cloudhsm-cli
 * commands.
 */
#ifndef LOCALHSM_LAB_TRANSLATE_H
#define LOCALHSM_LAB_TRANSLATE_H

#include "base/bytes.h"

#define SERVICE_BIN "/opt/cloudhsm/bin/"

struct error;

enum old_tool { OLD_KMU = 1U << 0, OLD_CMU = 1U << 1 };

/* A parsed key_mgmt_util or cloudhsm_mgmt_util command (Client SDK 3). */
struct old_command {
	const char *name;
	/*
	 * True if this command is the login part of a 'key_mgmt_util singlecmd' invocation, which
	 * logs in and then runs one other command.
	 */
	bool is_login;
	/*
	 * One entry for each option that the command supports, in the order in which the options
	 * are declared.
	 */
	struct old_option {
		const char *name; /* The option's name, or NULL for a positional argument. */
		/* The value as it was typed, or NULL if the option was omitted. */
		const char *word;
		/*
		 * The unquoted value. NULL if the value is omitted, is secret, or contains a
		 * shell variable.
		 */
		const char *text;
		uint64_t number;
	} options[64];
	size_t n_options;
};

/* The arguments of a command in a script, with their shell quoting still in place. */
struct old_words {
	char *const *at;
	size_t count;
	/* True if the arguments come from a 'key_mgmt_util singlecmd' command line. */
	bool is_single;
	bool expands; /* True if a shell expands variables in the arguments. */
};

typedef int old_command_fn(void *to, const struct old_command *command, struct error *err);

/* Callbacks that give the translator access to the parsers of the Client SDK 3 tools. */
struct old_grammar {
	const char *(*name)(enum old_tool tool);
	const char *(*prompt)(enum old_tool tool);
	/* Returns the name of a tool's command, or NULL if 'index' is out of range. */
	const char *(*command)(enum old_tool tool, size_t index);
	/*
	 * Parses 'words', and calls 'handle' for each command. Returns ERR_USAGE on a syntax error.
	 */
	int (*parse)(enum old_tool tool, const struct old_words *words, old_command_fn *handle,
	    void *to, struct error *err);
};

struct translation {
	const struct old_grammar *grammar;
	const char *users; /* Maps user IDs to names, as in "3=alice,4=bob". May be NULL. */
	bool reads_no_files;
	struct bytes text;  /* The translated text, which may contain passwords. */
	struct bytes notes; /* Warnings for the user, one per line. */
	/*
	 * The current line number in the script that is being translated. If it is not 0, warnings
	 * are prefixed with it.
	 */
	size_t line;
	size_t n_open; /* Number of problems that the user must resolve by hand. */
};

/*
 * Translates a shell script or a list of interactive commands. Lines that can't be translated are
 * copied unchanged.
 */
void translate_script(struct translation *translation, const char *script);
/*
 * Translates a single shell command or interactive command. If that fails, translation->text is
 * left empty.
 */
void translate_line(struct translation *translation, const char *line);
/*
 * Returns true if 'text' begins with an interactive Client SDK 3 command rather than a shell
 * command.
 */
bool translate_is_session(const struct old_grammar *grammar, const char *text);
void translation_done(struct translation *translation);

/* Returns true if 'users' is NULL or has the form "3=alice,4=bob". */
bool translate_users_are_valid(const char *users);

/* Appends the Markdown reference that 'localhsm translate --table' prints. */
void translate_print_page(const struct old_grammar *grammar, struct bytes *out);

#endif
