/* Provides macros that define key_mgmt_util options, and functions that read options by name. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_OPTIONS_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_OPTIONS_H

#include "commands/sdk3/key_mgmt_util/app.h"

/* clang-format off */
#define EXAMPLE(explanation, line) \
	.examples = &(const struct example){explanation, line}, .n_examples = 1, .style = ANSWER_LINES

#define FLAG_OPTION(word, text) {.name = (word), .type = OPTION_FLAG, .help = (text)}
#define TEXT_OPTION(word, what, text, more) \
	{.name = (word), .type = OPTION_STRING, .metavar = (what), .help = "specifies " text, .flags = (more)}
#define FILE_OPTION(word, text, more) \
	{.name = (word), .type = OPTION_PATH, .metavar = "file", .help = "specifies " text, .flags = (more)}
#define NUMBER_OPTION(word, what, text, low, high, more) \
	{.name = (word), .type = OPTION_U64, .metavar = (what), .help = "specifies " text, \
	 .min = (low), .max = (high), .flags = (more)}
#define CHOICE_OPTION(word, what, text, table, more) \
	{.name = (word), .type = OPTION_ENUM, .metavar = (what), .help = "specifies " text, \
	 .choices = (table), .n_choices = ARRAY_LENGTH(table), .flags = (more)}
#define HANDLE_OPTION(word, text) \
	NUMBER_OPTION(word, "key handle", "the handle of " text, 0, UINT64_MAX, OPTION_REQUIRED)
#define IN_OPTION(text) FILE_OPTION("f", "the file with " text, OPTION_REQUIRED)
#define OUT_OPTION(text) FILE_OPTION("out", "the file to write " text " to", OPTION_REQUIRED | OPTION_WRITTEN)

/* The following options belong to the commands that create keys. See new-key.h. */
#define SERVER_OPTIONS \
	NUMBER_OPTION("min_srv", "count", "how many HSMs the key must reach", 1, 32, 0), \
	NUMBER_OPTION("timeout", "seconds", "how long to wait for -min_srv HSMs", 0, UINT32_MAX, 0)
#define NEW_KEY_OPTIONS(label_flags) \
	TEXT_OPTION("l", "label", "the label of the key", label_flags), \
	TEXT_OPTION("id", "key ID", "an ID that is unique in the cluster", 0), \
	FLAG_OPTION("sess", "makes a key that ends with the session"), \
	SERVER_OPTIONS
#define SHARE_OPTION TEXT_OPTION("u", "user IDs", "the users to share the key with, such as 4,5", 0)
#define QUORUM_OPTION \
	NUMBER_OPTION("m_value", "count", "how many users must approve each use of the key", 0, 8, 0)
#define ATTEST_OPTION FLAG_OPTION("attest", "reads the new key back, and compares it")
#define SECRET_OPTIONS \
	SHARE_OPTION, QUORUM_OPTION, FLAG_OPTION("nex", "makes the key non-extractable"), ATTEST_OPTION
/* clang-format on */

/* Returns the value of a numeric option, or 0 if the option isn't specified. */
uint64_t kmu_number(const struct args *args, const char *name);
/* Returns the index of the selected choice, or 0 if the option isn't specified. */
size_t kmu_choice(const struct args *args, const char *name);
/* These functions convert an option's PKCS #11 number to a key type or a key class. */
enum key_type kmu_type(const struct args *args, const char *name);
enum key_class kmu_class(const struct args *args, const char *name);

/*
 * Returns ERR_USAGE if the option is specified and 'is_valid' is false. The error message is
 * "-<name> is valid only with <what>".
 */
MUST_CHECK int kmu_only_with(
    const struct args *args, const char *name, bool is_valid, const char *what, struct error *err);

/*
 * Appends the contents of the file that an option specifies. Does nothing if the option isn't
 * specified.
 */
MUST_CHECK int kmu_read(
    const struct args *args, const char *name, struct bytes *out, struct error *err);
/*
 * Decodes the hexadecimal value of an option, and appends the bytes to 'out'. Does nothing if the
 * option isn't specified. Returns ERR_USAGE if the value doesn't decode to exactly 'len' bytes.
 */
MUST_CHECK int kmu_hex(
    const struct args *args, const char *name, size_t len, struct bytes *out, struct error *err);
/*
 * Appends the RSA modulus from the file that -m specifies, if any. The file can be binary, or
 * hexadecimal as written by getAttribute.
 */
MUST_CHECK int kmu_modulus(const struct args *args, struct bytes *out, struct error *err);

/*
 * Writes data to the file that -out specifies. The file has default permissions, so don't use this
 * function for secrets.
 */
MUST_CHECK int kmu_write(const struct args *args, const struct bytes *data, struct error *err);
/*
 * Checks that a file can be written, without modifying the file. Call this function before using a
 * key, so that an invalid output path doesn't waste a single-use quorum token.
 */
MUST_CHECK int kmu_check_output(const char *path, struct error *err);

/*
 * The names of the users that the -u option specifies. Initialize this struct with zeros, and free
 * it with kmu_users_done().
 */
struct kmu_users {
	char **names;
	size_t count;
};
/*
 * Resolves the user IDs in the -u option to names. Returns ERR_USAGE if the list is malformed, or
 * ERR_USER_UNKNOWN if a user doesn't exist.
 */
MUST_CHECK int kmu_users_read(struct connection *connection, const struct args *args,
    struct kmu_users *users, struct error *err);
void kmu_users_done(struct kmu_users *users);

#endif
