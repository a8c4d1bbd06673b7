/* Turns commands of key_mgmt_util and cloudhsm_mgmt_util into those of cloudhsm-cli. */
#ifndef LOCALHSM_LAB_TRANSLATE_H
#define LOCALHSM_LAB_TRANSLATE_H

#include "base/bytes.h"

#define SERVICE_BIN "/opt/cloudhsm/bin/"

struct error;

enum old_tool { OLD_KMU = 1U << 0, OLD_CMU = 1U << 1 };

/* A command of an old tool, as that tool has parsed it. */
struct old_command {
	const char *name;
	bool is_login; /* it comes before the command of singlecmd */
	/* All that the command has, in the order of its table. */
	struct old_option {
		const char *name; /* NULL: a positional argument */
		const char *word; /* as it was typed; NULL: it is not given */
		const char
		    *text; /* NULL also for a secret, and where a shell will replace the word */
		uint64_t number;
	} options[64];
	size_t n_options;
};

/* The words of a command in a script, with their quotes. */
struct old_words {
	char *const *at;
	size_t count;
	bool is_single; /* they follow singlecmd */
	bool expands;   /* a shell replaces the variables in them */
};

typedef int old_command_fn(void *to, const struct old_command *command, struct error *err);

/* The port to the parsers of the old tools. */
struct old_grammar {
	const char *(*name)(enum old_tool tool);
	const char *(*prompt)(enum old_tool tool);
	const char *(*command)(enum old_tool tool, size_t index); /* NULL after the last */
	/* Calls take for each command in the words. ERR_USAGE. */
	int (*parse)(enum old_tool tool, const struct old_words *words, old_command_fn *take,
	    void *to, struct error *err);
};

struct translation {
	const struct old_grammar *grammar;
	const char *users; /* names by id: "3=alice,4=bob"; or NULL */
	bool reads_no_files;
	struct bytes text;  /* the result. It may hold passwords */
	struct bytes notes; /* lines for the user */
	size_t line;        /* the number that notes begin with; 0: none */
	size_t n_open;      /* commands that the user must finish by hand */
};

/* A shell script, or the lines of a session. What cannot be translated stays as it is. */
void translate_script(struct translation *translation, const char *script);
/* One line of either kind. There is no result if it cannot be translated. */
void translate_line(struct translation *translation, const char *line);
/* Whether the text begins with a command of the tools, and not of the shell. */
bool translate_is_session(const struct old_grammar *grammar, const char *text);
void translation_done(struct translation *translation);

bool translate_users_are_valid(const char *users);

/* Appends the table of --table. */
void translate_print_page(const struct old_grammar *grammar, struct bytes *out);

#endif
