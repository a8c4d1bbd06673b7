/*
 * What one command declares. Parsing, checks, help, completion, man pages and tests are all derived
 * from, or tested against, this one entry. The shell knows no HSM word: everything of the trade is
 * in the tables of commands/.
 */
#ifndef LOCALHSM_CLI_COMMAND_H
#define LOCALHSM_CLI_COMMAND_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/reply-node.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct args;
struct bytes;
struct hint_reader;
struct line_style;
struct reply;
struct secret;
struct shell;

enum option_type {
	OPTION_FLAG,   /* no value */
	OPTION_STRING, /* may be empty, unless OPTION_NOT_EMPTY */
	OPTION_PATH,   /* a file, never empty; completion offers file names */
	OPTION_HEX,    /* 0x… */
	OPTION_U64,    /* decimal, min to max */
	OPTION_ENUM,   /* one of choices */
	OPTION_LIST,   /* all words up to the next option; given again, the words add up */
	OPTION_SECRET, /* a struct secret; never in history, and wiped from argv */
};

enum option_flag {
	OPTION_REQUIRED = 1U << 0,
	OPTION_HIDDEN = 1U << 1, /* accepted, not in help */
	OPTION_LATER = 1U << 2,  /* known, refused with ERR_NOT_SIMULATED; shown in help as such */
	OPTION_ANY_CASE = 1U << 3, /* choices match in either case */
	OPTION_ONE_TOKEN =
	    1U << 4, /* LIST whose words are given after one flag only: repeats refused */
	OPTION_IN_USAGE = 1U << 5,  /* not required, and named in the usage line all the same */
	OPTION_ANYWHERE = 1U << 6,  /* may stand between the words of the path, too, as soon as that
				       can still lead to the command */
	OPTION_NOT_EMPTY = 1U << 7, /* STRING that an empty word is no value of */
	OPTION_ONE_WORD =
	    1U << 8,           /* LIST in the modelled tool, which takes one word all the same */
	OPTION_BARE = 1U << 9, /* ENUM that stands for its first choice without a value */
	/* No option at all but a word by itself, shown as "<FILE>": it has a metavar and neither
	 * name nor letter, takes one value, and is required or OPTION_IN_USAGE. Several take the
	 * words in the order of the table; after "--" those that begin with a hyphen, too. */
	OPTION_POSITIONAL = 1U << 10,
	OPTION_SUFFICES =
	    1U << 11, /* with it no other option is required; of an ENUM, with its first choice */
	OPTION_REST = 1U << 12,    /* positional LIST that takes all remaining words, or none */
	OPTION_REPEATS = 1U << 13, /* SECRET (args_secret_at) or LIST: one word each time */
};

/* One accepted value of an OPTION_ENUM. args_choice answers its index. */
struct option_choice {
	const char *value;          /* canonical spelling: help and completion show it */
	const char *help;           /* one line, or NULL */
	const char *const *aliases; /* further spellings, NULL-terminated; NULL for none */
};

/* Candidates for a live completion: calls add for each that begins with word. */
typedef void option_complete_fn(
    void *app, const char *word, void (*add)(void *to, const char *candidate), void *to);

struct option_spec {
	const char *name; /* without "--"; NULL for one that has only a short name, or none */
	char short_name;  /* or 0 */
	enum option_type type;
	const char *metavar; /* "USERNAME"; NULL: the name in capitals with _ */
	const char *help;    /* sentence without full stop */
	const struct option_choice *choices;
	size_t n_choices;
	/* Further values that are known and refused with ERR_NOT_SIMULATED, NULL-terminated; or
	 * NULL. */
	const char *const *later_choices;
	uint64_t min, max; /* OPTION_U64, inclusive */
	uint64_t step;     /* of an OPTION_U64 that counts from min in steps; 0: every number */
	const char
	    *numbers; /* which numbers those are, for a refusal, as help has it; NULL: min to max */
	unsigned flags;
	unsigned one_of; /* options of one command with the same number ≠ 0: exactly one is given */
	unsigned together; /* options with the same number ≠ 0: all or none */
	const char
	    *default_text; /* shown in help as [default: …]; the command itself supplies it */
	option_complete_fn *complete;
};

/* The members of an option whose value is one of an array of choices. */
#define CHOICES(list) .type = OPTION_ENUM, .choices = (list), .n_choices = ARRAY_LENGTH(list)

/* An example as it would be typed, run by the tests as it stands. */
struct example {
	const char *explanation; /* "Wrap the key labelled data under an imported RSA key" */
	const char *command;     /* without the program's name; a line for the interactive shell */
};

/*
 * The shell itself adds the options that a style brings: --query, --output, --no-cli-pager and
 * --no-paginate to ANSWER_AWS.
 */
enum answer_style {
	ANSWER_CLOUDHSM, /* {"error_code": 0, "data": …}, two-space indent */
	/* As AWS CLI v2: bare JSON, four-space indent; nothing if nothing was filled. Of an option
	 * that is given more than once the last counts, and a beginning of its name will do. */
	ANSWER_AWS,
	ANSWER_TEXT,   /* see reply_document; errors are text on standard error */
	ANSWER_SILENT, /* nothing on success */
	ANSWER_LINES,  /* lines of text: see reply_print in lines.h */
};

#define CONTEXT_HINT_MAX 200
/* What a command finds when it runs. */
struct command_context {
	const char *program_name;
	void *app;        /* the program's own state: commands/<program>/app.h */
	bool interactive; /* in a REPL, not a single command */
	struct shell *shell;
	char hint[CONTEXT_HINT_MAX]; /* see context_explain */
	int status;                  /* see context_set_status */
};

enum command_flag {
	COMMAND_HIDDEN = 1U << 0, /* not in help, completion or man pages */
	COMMAND_REPL = 1U << 1,   /* starts the REPL: run prepares, then the shell reads lines */
	/* Handles secrets: the record hook gets no answer, and no refusal that may quote a value.
	 */
	COMMAND_PRIVATE = 1U << 2,
	COMMAND_PRIVATE_INPUT = 1U << 3, /* the same, but only when it is refused */
	/* For programs that have a line style: */
	COMMAND_LEADS = 1U << 4, /* among the program's arguments, another command may follow it */
	COMMAND_HELP = 1U << 5,  /* shows the help of the words that follow it; has no run */
};

struct command {
	const char *path;        /* "key wrap rsa-aes"; "" for a program that is one command */
	const char *summary;     /* one line, as the modelled tool's help has it */
	const char *description; /* paragraphs divided by an empty line, for help and man */
	const struct option_spec *options;
	size_t n_options;
	const struct example *examples;
	size_t n_examples;
	const struct reply_node *reply; /* what data is; NULL for ANSWER_SILENT */
	enum answer_style style;
	/* Whether these options ask for ANSWER_TEXT in place of that style. May be NULL. */
	bool (*is_text)(const struct args *args);
	unsigned needs; /* bits of the program; its prepare hook satisfies them */
	unsigned roles; /* bits of the program: who may run it; 0: anybody */
	unsigned flags;
	/* What it is doing, for a person who waits longer than a second at a terminal: "Saving the
	 * estate". Static, and ASCII. NULL: it is never that slow. */
	const char *progress;
	/* A further section of its man page, whose text is as that of struct manual_section. */
	struct {
		const char *title;
		void (*write)(struct bytes *text);
	} section;
	/* What this command hands to a check or run that it shares with others: args_data() returns
	 * it. */
	const void *data;
	/* Checks that lie across options, before anything is opened. ERR_USAGE. May be NULL. */
	int (*check)(const struct args *args, struct error *err);
	int (*run)(struct command_context *context, const struct args *args, struct reply *reply,
	    struct error *err);
};

/* A group of commands, such as "key" or "key generate-symmetric". */
struct command_group {
	const char *path;
	const char *summary;
	const char
	    *description; /* of a group that has one man page for all its commands; or NULL */
};

/* A heading in the list of a program's commands. It stands above the command or group first. */
struct command_heading {
	const char *first, *title;
};

/*
 * Words that people try and that do not exist, with what they meant. They give a refusal its tip,
 * and refuse nothing by themselves. words is what the line begins with ("cluster info"), what was
 * refused
 * ("--key-size", or with its value "--role co"), or both ("key wrap --filter").
 * "down *" is that command with a word that it does not take.
 */
struct mistake {
	const char *words;
	/*
	 * Words to type, of this program or another: "cluster hsm-info". ", " divides alternatives,
	 * and a remark may follow "; ".
	 */
	const char *instead;
};

/*
 * A section of the program's man page, such as ENVIRONMENT or FILES. text is paragraphs divided by
 * an empty line; a line "term<TAB>what it is" is an entry of a list.
 */
struct manual_section {
	const char *title, *text;
};

/* What became of a command. Texts are "" where there is none. */
struct command_result {
	const char *line; /* its words, without secrets */
	int status;
	enum error_code error;
	int error_number; /* see struct error */
	const char *refusal;
	const char *answer; /* its first 64 KiB */
};

/* A program: tables and hooks. The shell does the rest. */
struct program {
	const char *name;    /* "cloudhsm-cli" */
	const char *version; /* what --version prints, without newline */
	/*
	 * What this program is, for one that stands in for another and answers as that does: said
	 * on standard error with --version and --help, and as a session begins on a terminal. A
	 * sentence without full stop, or NULL.
	 */
	const char *notice;
	const char *about; /* one line for --help */
	/* How to begin, in the help above the commands: lines as typed, of other programs too. */
	const struct example *start;
	size_t n_start;
	const struct command *const *commands;
	size_t n_commands;
	const struct command_heading *headings; /* none: one list, under "Commands" */
	size_t n_headings;
	const struct command_group *groups;
	size_t n_groups;
	const struct mistake *mistakes;
	size_t n_mistakes;
	const char *repl_prompt;             /* "aws-cloudhsm > "; NULL: no REPL */
	const struct line_style *line_style; /* NULL: that of cloudhsm-cli */
	/* Its errors imitate no other tool, except those of ANSWER_AWS, and are folded as hints
	 * are. */
	bool folds_errors;

	/*
	 * What the user has set for commands of ANSWER_AWS: *output is the form of their answers
	 * where no
	 * --output says it, or NULL. Called when the arguments are right, before prepare. May be
	 * NULL.
	 */
	int (*settings)(struct command_context *context, const struct args *args,
	    const char **output, struct error *err);
	/* Satisfies command->needs and checks ->roles. Called after the arguments are right. */
	int (*prepare)(struct command_context *context, const struct command *command,
	    const struct args *args, struct error *err);
	/*
	 * Adds details to the hint of a failed command, such as the key or file concerned. Called
	 * only if the hint will be shown. May be NULL.
	 */
	void (*advise)(
	    const struct command_context *context, const struct args *args, struct error *err);
	/* Says who reads the hint of a command that has failed: see base/hints.h. May be NULL. */
	void (*describe_reader)(const struct command_context *context, const struct args *args,
	    struct hint_reader *reader);
	/* Called after run, whatever came of prepare and run. May be NULL. */
	void (*finish)(struct command_context *context, const struct command *command);
	/*
	 * Called after each command, with what it said; not after help, nor for a session, whose
	 * lines come one by one. May be NULL.
	 */
	void (*record)(struct command_context *context, const struct command_result *result);
	/* The REPL's prompt now, written to buffer. NULL: repl_prompt. */
	void (*prompt)(void *app, char *buffer, size_t size);
	/* File for the REPL's history, or NULL for none. May be NULL. */
	const char *(*history_path)(void *app);
	/* The service's name for an error of CLASS_API. NULL, or a NULL answer: the error's own
	 * name. */
	const char *(*exception_name)(const char *path, enum error_code code);
	/* What must be done before any command can work, below the help at a terminal; NULL:
	 * nothing. May be NULL. */
	const char *(*first_step)(void *app);
	/* Sections of the man page that the tables cannot tell, in their order. */
	const struct manual_section *manual;
	size_t n_manual;
};

/*
 * Runs a program to its exit status. Words of argv that carried secrets are wiped. app is handed to
 * the hooks and commands. Three first words are the shell's own and in no help: "__complete words…"
 * prints candidates for the last word, "__man [path…]" a man page, "__pages" the paths of pages.
 */
int program_main(const struct program *program, void *app, int argc, char **argv);

/* The option's metavar, written to buffer: "USERNAME". */
const char *option_metavar(const struct option_spec *option, char *buffer, size_t size);

/*
 * For a command that needs a password that no option gave. Asks on the terminal, without echo, once
 * or (confirm) twice: "Enter password:", "Confirm password:". Without a terminal
 * ERR_PASSWORD_NO_TERMINAL, naming option ("--password"). ERR_PASSWORD_MISMATCH, ERR_INTERRUPTED.
 */
MUST_CHECK int context_ask_password(struct command_context *context, bool confirm,
    const char *option, struct secret *password, struct error *err);
/*
 * The next line of the session's input, after prompt; a single command, which never reads standard
 * input, asks on the terminal. The caller frees line. ERR_INTERRUPTED at end of input and on
 * Ctrl-C, ERR_PATH_NO_TERMINAL without a terminal: what is asked for so are paths.
 */
MUST_CHECK int context_ask_line(
    struct command_context *context, const char *prompt, char **line, struct error *err);
/* The same after a sentence, which is folded to the terminal and gets its full stop. */
MUST_CHECK int context_ask_after(struct command_context *context, const char *text,
    const char *prompt, char **line, struct error *err);
/* Text on standard output at once, while the command goes on. ERR_OUTPUT. */
MUST_CHECK int context_print(struct command_context *context, const char *text, struct error *err);
/* One line on stderr, folded to the width of a terminal; hint only when stderr is a terminal. */
void context_say(struct command_context *context, const char *prefix, const char *text);
void context_warn(struct command_context *context, const char *text);
void context_hint(struct command_context *context, const char *text);
/*
 * After the text of an error: its hint, on a terminal. With LOCALHSM_ERROR_DETAIL=1 its code, name
 * and hint, wherever stderr goes.
 */
void context_advise(struct command_context *context, const struct error *err);
/* The exit status of a command that succeeds and answers, as grep's when it finds nothing. */
void context_set_status(struct command_context *context, int status);
/* A hint that follows the error with which the command ends. */
void context_explain(struct command_context *context, const char *text);
/* The same, below the answer, where a long one does not hide them; nothing if the command fails. */
void context_warn_after(struct command_context *context, const char *text);
void context_hint_after(struct command_context *context, const char *text);
/* The same with lines below, each after its line break. Their words are quoted, and not folded. */
void context_warn_lines_after(struct command_context *context, const char *text, const char *lines);
void context_hint_lines_after(struct command_context *context, const char *text, const char *lines);
/*
 * How far a command is that has a text for this (struct command): done of total, which is 0 where
 * nothing is counted. what replaces that text, and is static and ASCII as that is; NULL: it stays.
 */
void context_progress(struct command_context *context, const char *what, size_t done, size_t total);

#endif
