/*
 * Parses one file of saved command output by trying every supported format, and reports any content
 * that couldn't be used.
 */
#include "lab/inventory-reader/private.h"

#include "base/encoding.h"
#include "base/quoted.h"
#include "lab/inventory-reader/sdk3.h"

#include <fnmatch.h>
#include <stdio.h>

/*
 * Maximum nesting depth of output. For example, a CI log can contain Ansible output, which contains
 * SSM output, which contains the output of cloudhsm-cli.
 */
#define LAYERS_MAX 4
/* A longer path is replaced with a placeholder, so that the iconv command fits in a note. */
#define ADVISED_PATH_MAX 160

static const struct {
	bool is_gap;
	const char *reason;
} messages[FINDING_NO_MEMORY] = {
    [FINDING_DAMAGED] = {true, "the saved output is truncated or damaged, so entries might be "
			       "missing. Save the output again"},
    [FINDING_TRUNCATED] = {true,
	"Systems Manager truncated the command's output. Download the complete output from S3. "
	"Alternatively, run 'key list' with a smaller --max-items value and save every page"},
    [FINDING_TABLE] = {true,
	"localhsm can't read the AWS CLI's table format. Save the output with --output json"},
    [FINDING_AWS_ERROR] = {true,
	"the file contains an AWS CLI error message instead of the expected output"},
    [FINDING_NO_CLUSTER] = {true,
	"localhsm can't tell which cluster this file belongs to. If it is left over from another "
	"inventory, move it out of this one. Otherwise, move it to a directory named after the "
	"cluster ID, and include the 'describe-clusters' output for that cluster"},
    [FINDING_SHORT_LIST] = {true,
	"the output has fewer entries than its header reports. Save the output again"},
    [FINDING_UNKNOWN_JSON] = {false, "localhsm skipped unrecognized JSON data in this file"},
    [FINDING_UNEVEN_WRAP] = {true,
	"some JSON strings are broken across several lines, and localhsm might not have rejoined "
	"them correctly. As a result, key labels and other values might have missing spaces or "
	"contain unrelated log text"},
    [FINDING_WRAPPED_VALUE] = {false,
	"a value spans several lines, probably because the terminal window was too narrow. "
	"localhsm joined the lines into one value"},
    [FINDING_MASKED] = {false,
	"a key label contains ***, [MASKED], or the Unicode replacement character, so a logging "
	"system might have altered the label. localhsm used the label unchanged"},
    [FINDING_ZONE] = {false,
	"the AWS CLI's text format shows a subnet's Availability Zone only if the subnet has an "
	"HSM. localhsm assigned Availability Zones to the other subnets in alphabetical order, "
	"such as us-east-1a and then us-east-1b"},
};

static const struct {
	const char *pattern;
	enum reader_finding finding;
} marker_lines[] = {
    {"*| *DescribeClusters *|*", FINDING_TABLE},
    {"*| *DescribeBackups *|*", FINDING_TABLE},
    {"*) when calling the Describe[BC]*", FINDING_AWS_ERROR},
};

static const struct {
	size_t offset;
	const char *magic, *name;
} archives[] = {
    {0, "\x1f\x8b", "gzip"},
    {0, "PK\3\4", "zip"},
    {0, "BZh", "bzip2"},
    {1, "7zXZ", "xz"},
    {0, "\x28\xb5\x2f\xfd", "zstd"},
    {0, "7z\xbc\xaf", "7z"},
    {257, "ustar", "tar"},
};

void reader_report(struct reader_source *source, enum reader_finding finding, size_t line)
{
	if (finding == FINDING_NO_MEMORY)
		source->saved->pool.failed = true;
	/*
	 * Record the line number of the first problem of each type. Skip problems in text that was
	 * extracted from a JSON string ('layer' > 0), because its line numbers don't match the
	 * file's.
	 */
	if (source->findings[finding].count++ == 0 && source->layer == 0)
		source->findings[finding].line = line;
}

static void on_finding(void *source, enum reader_finding finding, size_t line)
{
	reader_report(source, finding, line);
}

static bool on_value(void *source, const struct json *value)
{
	return reader_parse_value(source, value);
}

static void on_line(void *context, const char *text, size_t line)
{
	struct reader_source *source = context;
	char first = *reader_skip_blanks(text);

	if (source->reader->clusters_only || sdk3_read_line(source, text, line))
		return;
	/* Don't search JSON lines for commands, because a key label could look like a command. */
	if (first == '{' || first == '"' || strstr(text, "\"key-reference\":"))
		return;
	reader_read_command(source, text);
	for (size_t i = 0; i < ARRAY_LENGTH(marker_lines); i++) {
		if (fnmatch(marker_lines[i].pattern, text, 0) == 0)
			reader_report(source, marker_lines[i].finding, line);
	}
}

static void read_text(
    struct reader_source *source, const struct bytes *text, const struct reader_sink *sink)
{
	struct sdk3_parser sdk3 = {0};
	struct reader_lines lines;

	source->sdk3 = &sdk3;
	if (reader_split_lines(text, &lines) &&
	    reader_strip_prefixes(&lines, &source->reader->prefixes)) {
		reader_scan_json(&lines, sink);
		sdk3_end_response(source);
		reader_scan_yaml(&lines, sink);
		reader_scan_rows(&lines, sink);
	} else {
		source->saved->pool.failed = true;
	}
	source->sdk3 = NULL;
	reader_lines_done(&lines);
}

static bool contains(const struct bytes *text, const char *word)
{
	return memmem(bytes_text(text), text->len, word, strlen(word)) != NULL;
}

/* Lets the first pass skip the large key lists. */
static bool may_describe_clusters(const char *text)
{
	return strstr(text, "Cluster") || strstr(text, "CLUSTERS");
}

/*
 * Copies the text without the byte order marks that concatenating files leaves at the start of a
 * line, or between two JSON documents. Any other mark might be part of a key label.
 */
static void copy_without_marks(const struct decoded *decoded, struct bytes *text)
{
	const char *copied = decoded->start;

	for (const char *mark = strstr(copied, UTF8_BOM); mark; mark = strstr(mark + 1, UTF8_BOM)) {
		const char *after = mark + strlen(UTF8_BOM);

		if (mark == copied || mark[-1] == '\n' || (mark[-1] == '}' && *after == '{')) {
			bytes_append(text, copied, (size_t)(mark - copied));
			copied = after;
		}
	}
	bytes_append_text(text, copied);
}

/* Fills in 'text' if this pass needs the file. Returns the first line that isn't text, or 0. */
static size_t decode(
    const struct reader_source *source, const struct bytes *data, struct bytes *text)
{
	struct decoded decoded;
	size_t bad_line = 0;

	if (decoded_open(&decoded, bytes_text(data), data->len) != 0) {
		source->saved->pool.failed = true;
	} else if (!source->reader->clusters_only || may_describe_clusters(decoded.start)) {
		bad_line = decoded_find_bad_line(&decoded);
		if (bad_line == 0)
			copy_without_marks(&decoded, text);
	}
	decoded_done(&decoded);
	return bad_line;
}

static void report_encoding(
    struct saved_inventory *saved, const struct saved_file *file, size_t line)
{
	struct bytes quoted = BYTES_INIT;
	const char *path = "FILE";

	if (memchr(file->data.data, '\0', file->data.len)) {
		reader_gap(saved, NULL, file->path,
		    "the file was skipped, because line %zu " NOT_UTF8
		    ", or remove it if it isn't command output",
		    line);
		return;
	}
	if (file->full_path) {
		bytes_append_text(&quoted, file->full_path[0] == '-' ? "./" : "");
		quoted_append_inner(&quoted, file->full_path);
		path = quoted.len <= ADVISED_PATH_MAX ? bytes_text(&quoted) : path;
	}
	reader_gap(saved, NULL, file->path,
	    "the file was skipped, because line %zu " NOT_UTF8
	    ". If it is in Latin-1, run 'iconv -f "
	    "ISO-8859-1 -t UTF-8 %s >%s.new && mv %s.new %s'. Otherwise, pass its encoding to -f",
	    line, path, path, path, path);
	saved->pool.failed |= bytes_failed(&quoted);
	bytes_done(&quoted);
}

/* Parses the text, and any output that is embedded in it. Frees the text. */
static void read_layers(struct reader_source *source, struct bytes text)
{
	const struct reader_sink sink = {
	    on_value, on_line, on_finding, source, &source->saved->pool};

	for (; text.len > 0 && source->layer < LAYERS_MAX; source->layer++) {
		if (contains(&text, "--Output truncated--") ||
		    contains(&text, "--output truncated--"))
			reader_report(source, FINDING_TRUNCATED, 0);
		read_text(source, &text, &sink);
		bytes_done(&text);
		text = source->wrapped;
		bytes_init(&source->wrapped);
	}
	if (text.len > 0)
		reader_report(source, FINDING_UNKNOWN_JSON, 0);
	if (bytes_failed(&text))
		source->saved->pool.failed = true;
	bytes_done(&text);
}

/*
 * Reports each type of problem that was found in the file. Returns true if any of the problems
 * caused data to be lost.
 */
static bool note_findings(const struct reader_source *source)
{
	bool has_gap = false;

	for (size_t i = 0; i < ARRAY_LENGTH(messages); i++) {
		char place[64] = "";

		if (source->findings[i].count == 0)
			continue;
		if (source->findings[i].line > 0)
			(void)snprintf(place, sizeof(place),
			    "line %zu%s: ", source->findings[i].line,
			    source->findings[i].count > 1 ? " and later" : "");
		(messages[i].is_gap ? reader_gap : reader_note)(
		    source->saved, NULL, source->path, "%s%s", place, messages[i].reason);
		has_gap = has_gap || messages[i].is_gap;
	}
	return has_gap;
}

static const char *archive_format(const struct bytes *data)
{
	for (size_t i = 0; i < ARRAY_LENGTH(archives); i++) {
		size_t offset = archives[i].offset, len = strlen(archives[i].magic);

		if (data->len >= offset + len &&
		    memcmp(data->data + offset, archives[i].magic, len) == 0)
			return archives[i].name;
	}
	return NULL;
}

void reader_read_file(struct inventory_reader *reader, struct saved_file *file)
{
	struct reader_source source = {
	    .reader = reader, .saved = reader->saved, .path = file->path};
	const char *archive = archive_format(&file->data);
	const bool is_empty = file->data.len == 0;
	struct bytes text = BYTES_INIT;
	const size_t bad_line = archive ? 0 : decode(&source, &file->data, &text);

	if (!reader->clusters_only) {
		if (bad_line > 0)
			report_encoding(source.saved, file, bad_line);
		/* Free the raw data early, because a key list can be tens of megabytes. */
		bytes_done(&file->data);
	}
	read_layers(&source, text);
	if (reader->clusters_only || bad_line > 0 || note_findings(&source) || source.has_list)
		return;
	if (archive)
		reader_gap(source.saved, NULL, file->path,
		    "the file is a %s archive. Extract its contents, and then remove the archive "
		    "from the inventory",
		    archive);
	else if (is_empty)
		reader_gap(source.saved, NULL, file->path,
		    "the file is empty. Save the command's output again");
	else if (source.has_error)
		reader_gap(source.saved, NULL, file->path,
		    "the file contains an error message instead of the expected output");
	/*
	 * Warn about an unrecognized file, unless it is the incomplete.txt file that
	 * scripts/collect writes. That file only lists keys whose problems are reported elsewhere.
	 */
	else if (fnmatch("*/incomplete.txt", file->path, 0) != 0)
		reader_gap(source.saved, NULL, file->path,
		    "the file doesn't contain any command output that localhsm recognizes. Save "
		    "the output exactly as the command prints it, or remove the file");
}
