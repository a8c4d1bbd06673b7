/*
 * Splits the output of the Client SDK 3 tools into individual responses, and parses the user lists.
 */
#include "lab/inventory-reader/sdk3.h"

#include "base/utf8.h"
#include "json/json.h"
#include "localhsm/sdk3-numbers.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#define WORDS_MAX 24
#define ROW_MAX 512    /* Maximum length of a command line or listUsers row, in bytes. */
#define COLUMNS_MIN 30 /* Minimum terminal width. Shorter lines are assumed not to be wrapped. */
#define SERVERS_MAX 64 /* Maximum number of HSMs. Each HSM needs one bit in a 64-bit mask. */
#define USER_MANAGEMENT_SERVICE 3
#define QUORUM_SERVICE 4

struct sdk3_words {
	char text[ROW_MAX];
	const char *items[WORDS_MAX];
	size_t count;
};

static void split(const char *line, struct sdk3_words *words)
{
	static const char separators[] = " \t>:\"'";
	char *rest = NULL;

	words->count = 0;
	if (!reader_copy_text(line, words->text, sizeof(words->text)))
		return;
	for (const char *word = strtok_r(words->text, separators, &rest);
	    word && words->count < WORDS_MAX; word = strtok_r(NULL, separators, &rest))
		words->items[words->count++] = word;
}

static const char *word_at(const struct sdk3_words *words, size_t index)
{
	return index < words->count ? words->items[index] : "";
}

static bool consists_of(const char *text, const char *characters)
{
	return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

static uint64_t number_of(const char *word)
{
	return consists_of(word, READER_DIGITS) ? strtoull(word, NULL, 10) : 0;
}

bool sdk3_next_number(const char **at, uint64_t *number)
{
	const char *start = strpbrk(*at, READER_DIGITS);

	if (!start)
		return false;
	*number = strtoull(start, NULL, 10);
	*at = start + strspn(start, READER_DIGITS);
	return true;
}

size_t sdk3_count_numbers(const char *text)
{
	size_t count = 0;

	for (uint64_t number; sdk3_next_number(&text, &number);)
		count++;
	return count;
}

/*
 * Returns true if 'text' starts with 'heading' and contains a number, which is stored in *number.
 */
static bool read_heading(const char *text, const char *heading, uint64_t *number)
{
	return strncasecmp(text, heading, strlen(heading)) == 0 && sdk3_next_number(&text, number);
}

static void copy_file_name(const char *path, struct sdk3_subject *subject)
{
	reader_copy_text(basename(path), subject->file, sizeof(subject->file));
}

/*
 * Returns the cluster that the current output belongs to. If its HSM type is unknown, sets the type
 * to hsm1.medium, the only type that Client SDK 3 supports.
 */
static struct listed_cluster *find_cluster(struct reader_source *source)
{
	struct listed_cluster *cluster = reader_source_cluster(source);

	if (cluster && !cluster->evidence->has_type) {
		cluster->type = HSM_TYPE_HSM1_MEDIUM;
		cluster->evidence->has_type = true;
	}
	return cluster;
}

static void response_done(struct sdk3_response *response)
{
	bytes_done(&response->numbers);
	json_free(response->attributes);
}

void sdk3_responses_done(struct sdk3_response *responses, size_t count)
{
	for (size_t i = 0; i < count; i++)
		response_done(&responses[i]);
}

static void end_value(struct reader_source *source)
{
	struct sdk3_parser *parser = source->sdk3;
	struct json *attributes = parser->response.attributes;

	if (parser->attribute && parser->value_lines > 0 &&
	    (!attributes || bytes_failed(&parser->value) ||
		!json_set_text(attributes, parser->attribute, bytes_text(&parser->value))))
		source->saved->pool.failed = true;
	parser->attribute = NULL;
	parser->value_lines = 0;
	bytes_done(&parser->value);
	bytes_done(&parser->overflow);
}

static void end_users(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct sdk3_parser *parser)
{
	struct reader_evidence *evidence = cluster->evidence;
	const uint64_t count = parser->response.count;

	if (evidence->sdk3_users > 0 && evidence->sdk3_users != count)
		reader_note(saved, cluster, "users",
		    "the real cluster's HSMs have different numbers of users. In the twin, every "
		    "HSM has all of the users");
	evidence->sdk3_users = count;
	evidence->has_users = true;
	/*
	 * Count this HSM only if its user list is complete. A truncated list doesn't prove that a
	 * user is missing.
	 */
	if (parser->users < count || parser->response.server == 0)
		return;
	evidence->sdk3_servers |= parser->response.server;
	reader_record_list(saved, cluster,
	    &(struct reader_list){READER_USER_LIST, parser->response.path,
		parser->users - parser->appliance_users, parser->response.server});
}

void sdk3_compare_servers(struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		struct listed_user *user = &cluster->users[i];

		if (user->servers != 0 && (cluster->evidence->sdk3_servers & ~user->servers))
			user->is_partial = user->is_inconsistent = true;
	}
}

/*
 * Stores findKey output as if it were a page of 'key list' output, because both commands show the
 * same keys.
 */
static void add_page(struct reader_source *source, struct listed_cluster *cluster,
    const struct sdk3_response *response)
{
	struct reader_page *page = reader_add_page(source, cluster, response->count);
	const char *at = bytes_text(&response->numbers);

	for (uint64_t handle; page && sdk3_next_number(&at, &handle);)
		reader_page_add_key(source->saved, page, handle);
}

void sdk3_end_response(struct reader_source *source)
{
	struct sdk3_parser *parser = source->sdk3;
	struct sdk3_response *response = &parser->response, *kept = NULL;
	struct listed_cluster *cluster = response->kind == SDK3_NONE ? NULL : find_cluster(source);

	end_value(source);
	if (bytes_failed(&response->numbers))
		source->saved->pool.failed = true;
	if (parser->users + sdk3_count_numbers(bytes_text(&response->numbers)) < response->count) {
		reader_report(source, FINDING_SHORT_LIST, parser->line);
		response->query = 0; /* A truncated list doesn't prove that a key is missing. */
	}
	if (cluster && response->kind == SDK3_FOUND_KEYS)
		add_page(source, cluster, response);
	if (cluster && response->kind == SDK3_USERS)
		end_users(source->saved, cluster, parser);
	else if (cluster)
		kept = POOL_ADD(&source->saved->pool, cluster->evidence->responses,
		    cluster->evidence->n_responses);
	if (kept && !source->saved->pool.failed)
		*kept = *response;
	else
		response_done(response);
	*response = (struct sdk3_response){0};
	parser->users = parser->appliance_users = 0;
}

static struct sdk3_response *begin_response(
    struct reader_source *source, enum sdk3_kind kind, size_t line)
{
	struct sdk3_parser *parser = source->sdk3;

	sdk3_end_response(source);
	parser->line = line;
	parser->response = (struct sdk3_response){.kind = kind,
	    .subject = parser->subject,
	    .path = source->path,
	    .server = parser->next_server};
	parser->next_server = 0;
	parser->commands = 0;
	if (parser->subject.file[0] == '\0')
		copy_file_name(source->path, &parser->response.subject);
	return &parser->response;
}

/* The commands whose arguments identify a key or user. */

static const struct {
	const char *name;
	size_t file; /* Index of the positional argument that names the output file. */
} commands[] = {{"getKeyInfo", 1}, {"getAttribute", 2}, {"findAllKeys", 2}};

static struct sdk3_subject read_arguments(const struct sdk3_words *words, size_t at, size_t file)
{
	struct sdk3_subject subject = {0};

	for (size_t position = 0; at < words->count; at++) {
		const char *word = words->items[at];

		if (strcmp(word, "-out") == 0) {
			copy_file_name(word_at(words, ++at), &subject);
		} else if (strcmp(word, "-a") == 0) {
			at++;
		} else if (word[0] != '-') {
			if (position == 0) {
				subject.number = number_of(word);
				subject.is_all_users = strcmp(word, "0") == 0;
			}
			if (position++ == file)
				copy_file_name(word, &subject);
		}
	}
	return subject;
}

static void read_command_at(
    struct reader_source *source, const struct sdk3_words *words, size_t at, size_t line)
{
	struct sdk3_subject *subject = &source->sdk3->subject, shown = {0};
	const char *next = word_at(words, at + 1);

	if (strcmp(words->items[at], "cat") == 0) {
		sdk3_end_response(source);
		copy_file_name(next, &shown);
		if (strcmp(shown.file, subject->file) != 0)
			*subject = shown;
	}
	/*
	 * If a word follows the command name, the line is a status message rather than a command.
	 * An example is "findAllKeys success on server 0".
	 */
	for (size_t i = 0; i < ARRAY_LENGTH(commands) && !isalpha((unsigned char)next[0]); i++) {
		if (strcasecmp(words->items[at], commands[i].name) != 0)
			continue;
		sdk3_end_response(source);
		*subject = read_arguments(words, at + 1, commands[i].file);
		source->sdk3->commands++;
		if (subject->number > 0 && subject->file[0] != '\0')
			begin_response(source, SDK3_OUTPUT, line);
	}
}

/*
 * Parses a row of listUsers output, and returns false if the text isn't such a row. The columns are
 * an optional index, User Id, User Type, User Name, MofnPubKey, LoginFailureCnt, and 2FA.
 */
static bool read_user_row(struct reader_source *source, const char *row)
{
	struct listed_cluster *cluster;
	const char *const *word;
	struct listed_user user;
	struct sdk3_words words;

	split(row, &words);
	if (words.count != 6 && words.count != 7)
		return false;
	word = words.items + words.count - 6;
	user = (struct listed_user){.id = (unsigned)number_of(word[0]),
	    .role = strcmp(word[1], "CU") == 0 ? ROLE_CRYPTO_USER : ROLE_ADMIN,
	    .quorum = strcmp(word[3], "YES") == 0,
	    .failures = (unsigned)number_of(word[4]),
	    .fewest_failures = (unsigned)number_of(word[4]),
	    .servers = source->sdk3->response.server,
	    .mfa = strcmp(word[5], "YES") == 0};
	if (user.id == 0 || (!user.mfa && strcmp(word[5], "NO") != 0))
		return false;
	cluster = find_cluster(source);
	if (strcmp(word[1], "AU") == 0)
		source->sdk3->appliance_users++;
	else if (cluster)
		reader_add_user(source->saved, cluster, word[2], &user);
	source->sdk3->users++;
	return true;
}

/*
 * Parses a line of listUsers output. Rows are wider than 80 columns, so the line may be the second
 * half of a wrapped row.
 */
static bool read_user(struct reader_source *source, const char *text)
{
	struct bytes *row = &source->sdk3->value;
	bool is_row;

	bytes_append_text(row, text);
	is_row = read_user_row(source, text) || read_user_row(source, bytes_text(row));
	bytes_clear(row);
	if (!is_row)
		bytes_append_text(row, text);
	return is_row;
}

static bool read_handles(struct reader_source *source, const char *text)
{
	struct bytes *handles = &source->sdk3->response.numbers;

	if (consists_of(text, READER_DIGITS READER_BLANKS ",(os)")) {
		bytes_append_text(handles, text);
		return true;
	}
	if (text[0] == '\0' || strcasestr(text, "keys matched") || strstr(text, "matching keys"))
		bytes_append_char(handles, ',');
	else
		sdk3_end_response(source);
	return false;
}

static bool read_key_info(struct sdk3_response *response, const char *text)
{
	if (response->count > 0 && consists_of(text, READER_DIGITS READER_BLANKS ",")) {
		bytes_append_format(&response->numbers, ",%s", text);
		return true;
	}
	if (strstr(text, " Users need to approve"))
		return sdk3_next_number(&text, &response->quorum);
	return read_heading(text, "also, shared to following", &response->count);
}

/*
 * Returns true if a line might be the continuation of a long attribute value that the terminal
 * wrapped. This is possible only if all earlier lines of the value have the same width.
 */
static bool may_be_overflow(const struct sdk3_parser *parser, const char *text)
{
	const size_t width = utf8_count(bytes_text(&parser->value), parser->value.len);

	return width >= COLUMNS_MIN && !strstr(text, "OBJ_ATTR_") &&
	       utf8_count(text, reader_trimmed_length(text)) <= width &&
	       parser->overflow.len < ROW_MAX && reader_trimmed_length(text) > 0 &&
	       utf8_count(bytes_text(&parser->overflow), parser->overflow.len) % width == 0;
}

/*
 * Rejoins an attribute value that the terminal wrapped across several lines. The extra lines are
 * appended only if another attribute of the same key follows them. Otherwise, they might be a
 * prompt or a heading.
 */
static void join_overflow(struct reader_source *source, const char *next_attribute, size_t line)
{
	struct sdk3_parser *parser = source->sdk3;

	if (bytes_failed(&parser->overflow))
		source->saved->pool.failed = true;
	if (parser->overflow.len == 0 || strcmp(parser->attribute, next_attribute) == 0 ||
	    json_member(parser->response.attributes, next_attribute))
		return;
	bytes_append(&parser->value, parser->overflow.data, parser->overflow.len);
	reader_report(source, FINDING_WRAPPED_VALUE, line - 1);
}

static bool read_value(struct reader_source *source, const char *text)
{
	struct sdk3_parser *parser = source->sdk3;
	const size_t len = parser->is_padded ? reader_trimmed_length(text) : strlen(text);
	bool continues = parser->attribute &&
			 strcmp(parser->attribute, key_attribute_name(ATTR_MODULUS)) == 0 &&
			 consists_of(text, READER_DIGITS "abcdefABCDEF ");

	if (!parser->attribute || (parser->value_lines > 0 && !continues)) {
		if (parser->attribute && may_be_overflow(parser, text))
			bytes_append(&parser->overflow, text, len);
		else
			end_value(source);
		return false;
	}
	parser->value_lines++;
	bytes_append(&parser->value, text, len);
	return true;
}

static bool read_attribute_name(struct reader_source *source, const char *text, size_t line)
{
	static const char prefix[] = "OBJ_ATTR_";
	struct sdk3_parser *parser = source->sdk3;
	const struct sdk3_attribute *row;
	struct sdk3_words words;
	const char *name;

	if (!starts_with(text, prefix))
		return false;
	split(text + strlen(prefix), &words);
	row = words.count == 1 ? sdk3_attribute_by_name(words.items[0]) : NULL;
	if (!row || row->attribute == ATTR_COUNT)
		return false;
	name = key_attribute_name(row->attribute);
	join_overflow(source, name, line);
	/*
	 * If the previous attribute has no value line, treat its value as empty, because logs may
	 * drop blank lines.
	 */
	parser->value_lines++;
	end_value(source);
	if (parser->response.kind != SDK3_ATTRIBUTES ||
	    json_member(parser->response.attributes, name))
		begin_response(source, SDK3_ATTRIBUTES, line)->attributes = json_new_object();
	parser->attribute = name;
	parser->is_padded = reader_trimmed_length(text) < strlen(text);
	return true;
}

static bool continue_response(struct reader_source *source, const char *text)
{
	switch ((int)source->sdk3->response.kind) {
	case SDK3_USERS:
		return read_user(source, text);
	case SDK3_FOUND_KEYS:
	case SDK3_USER_KEYS:
		return read_handles(source, text);
	case SDK3_KEY_INFO:
		return read_key_info(&source->sdk3->response, reader_skip_blanks(text));
	case SDK3_ATTRIBUTES:
		return read_value(source, text);
	default:
		return false;
	}
}

/*
 * Parses a line of getMValue output, such as "MValue of service 3[USER_MGMT_SVC] on server 0 :
 * [2]".
 */
static void read_m_value(struct reader_source *source, uint64_t service, const char *text)
{
	struct listed_cluster *cluster = find_cluster(source);
	const char *at = strrchr(text, '[');
	uint64_t value;

	if (cluster && at && sdk3_next_number(&at, &value) &&
	    (service == USER_MANAGEMENT_SERVICE || service == QUORUM_SERVICE))
		reader_set_quorum(source->saved, cluster,
		    service == QUORUM_SERVICE ? QUORUM_QUORUM : QUORUM_USER, value);
}

/*
 * Begins one HSM's response to findAllKeys. The HSMs respond to a command in ascending order. The
 * responses to different commands are comparable only if each follows its own command line, which
 * names the user. Other commands get numbers that are too large to be derived from a user ID.
 */
static void begin_user_keys(struct reader_source *source, uint64_t count, size_t line)
{
	struct sdk3_parser *parser = source->sdk3;
	const struct sdk3_subject *subject = &parser->subject;
	struct sdk3_response *response;

	if (parser->commands == 1 && (subject->number > 0 || subject->is_all_users))
		parser->last_query = subject->number + 1;
	else if (parser->commands > 0 || parser->last_server == 0 ||
		 parser->next_server <= parser->last_server)
		parser->last_query = UINT64_MAX - source->reader->sdk3_queries++;
	parser->last_server = parser->next_server;
	response = begin_response(source, SDK3_USER_KEYS, line);
	response->count = count;
	response->query = response->server != 0 ? parser->last_query : 0;
}

static bool read_first_line(struct reader_source *source, const char *text, size_t line)
{
	uint64_t number;

	if (read_heading(text, "Users on server", &number) ||
	    read_heading(text, "Keys on server", &number)) {
		source->sdk3->next_server = number < SERVERS_MAX ? UINT64_C(1) << number : 0;
	} else if (read_heading(text, "Number of users found", &number)) {
		begin_response(source, SDK3_USERS, line)->count = number;
	} else if (read_heading(text, "Number of keys found", &number)) {
		begin_user_keys(source, number, line);
	} else if (read_heading(text, "Total number of keys present", &number)) {
		begin_response(source, SDK3_FOUND_KEYS, line)->count = number;
	} else if (read_heading(text, "Owned by user", &number)) {
		begin_response(source, SDK3_KEY_INFO, line)->owner = number;
	} else if (read_heading(text, "MValue of service", &number)) {
		read_m_value(source, number, text);
	} else {
		return false;
	}
	return true;
}

bool sdk3_read_line(struct reader_source *source, const char *text, size_t line)
{
	const char *start = reader_skip_blanks(text);
	struct sdk3_words words;

	if (read_attribute_name(source, start, line) || continue_response(source, text) ||
	    read_first_line(source, start, line))
		return true;
	split(text, &words);
	for (size_t i = 0; i < words.count; i++)
		read_command_at(source, &words, i, line);
	return false;
}
