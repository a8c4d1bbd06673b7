/*
 * Parses the output of describe-clusters and describe-backups that was saved with '--output text',
 * and converts it to JSON. The columns are unnamed and vary between AWS CLI versions, so each value
 * is identified by matching it against a pattern.
 */
#include "lab/inventory-reader/text.h"

#include "json/json.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#define WORD_MAX 96

/* A copied backup has more columns, so its BACKUPS row is read a second time with this type. */
#define BACKUP_COPY "backup copy"

/*
 * Assigns a JSON field name to each value in the AWS CLI's text output, based on a wildcard
 * pattern. If several values in a row match a pattern, the first is used, unless 'last' is true.
 */
static const struct text_column {
	const char *row; /* The row type, or NULL to match any row. */
	const char *pattern;
	const char *member; /* The JSON field name, or NULL to ignore the value. */
	bool last;
} columns[] = {
    {NULL, "cluster-*", "ClusterId"},
    {NULL, "hsm[0-9]*.*", "HsmType"},
    {NULL, "*FIPS", "Mode"},
    {"BACKUPS", "backup-*", "BackupId"},
    /* Use the row's last timestamp, because a CopyTimestamp column can precede CreateTimestamp. */
    {"BACKUPS", "[0-9][0-9][0-9][0-9]*", "CreateTimestamp", true},
    {"BACKUPS", "True", "NeverExpires"},
    {"BACKUPS", "[[:upper:]][[:upper:]]*", "BackupState"},
    {"BACKUPS", "arn:*", "BackupArn"},
    {"BACKUPS", "*-*-[0-9]", "SourceRegion"},
    {BACKUP_COPY, "backup-*", "SourceBackup", true},
    {BACKUP_COPY, "[0-9][0-9][0-9][0-9]*", "CopyTimestamp"},
    {"CLUSTERS", "[0-9][0-9][0-9][0-9]*", "CreateTimestamp"},
    {"CLUSTERS", "backup-*", "SourceBackupId"},
    {"CLUSTERS", "sg-*", "SecurityGroup"},
    {"CLUSTERS", "vpc-*", "VpcId"},
    {"CLUSTERS", "DEFAULT", NULL},
    {"CLUSTERS", "IPV4", "NetworkType"},
    {"CLUSTERS", "DUALSTACK", "NetworkType"},
    {"HSMS", "hsm-*", "HsmId"},
    {"HSMS", "eni-*", "EniId"},
    {"HSMS", "subnet-*", "SubnetId"},
    {"HSMS", "[0-9]*.*.*.*", "EniIp"},
    {"HSMS", "*-*-[0-9][a-z]", "AvailabilityZone"},
    {"BACKUPRETENTIONPOLICY", "[0-9]*", "Value"},
    {NULL, "[[:upper:]][[:upper:]][[:upper:]][[:upper:]][[:upper:]]*", "State"},
};

struct parser {
	const struct reader_sink *sink;
	size_t line;
	struct json *response;
	/* The resource that the following rows belong to, if any. It is owned by 'response'. */
	struct json *cluster, *backup;
};

static void report(const struct parser *parser, enum reader_finding finding)
{
	parser->sink->finding(parser->sink->context, finding, parser->line);
}

/*
 * Sets a field of 'object', and takes ownership of 'value'. Returns 'value', or NULL if this or an
 * earlier allocation failed.
 */
static struct json *set(
    const struct parser *parser, struct json *object, const char *member, struct json *value)
{
	if (!object)
		json_free(value);
	else if (json_set(object, member, value))
		return value;
	report(parser, FINDING_NO_MEMORY);
	return NULL;
}

static struct json *add_element(const struct parser *parser, struct json *object, const char *list)
{
	struct json *array = json_member_mutable(object, list), *element;

	if (!array)
		array = set(parser, object, list, json_new_array());
	element = array ? json_new_object() : NULL;
	if (element && json_append(array, element))
		return element;
	report(parser, FINDING_NO_MEMORY);
	return NULL;
}

/*
 * Reads the next word of a row. Spaces are separators too, because copying text from a terminal
 * converts tabs to spaces.
 */
static bool next_word(const char **at, char word[WORD_MAX])
{
	const char *start = reader_skip_blanks(*at);
	size_t len = strcspn(start, READER_BLANKS), kept = len < WORD_MAX ? len : WORD_MAX - 1;

	memcpy(word, start, kept);
	word[kept] = '\0';
	*at = start + len;
	return len > 0;
}

static const struct text_column *find_column(const char *row, const char *word)
{
	for (size_t i = 0; i < ARRAY_LENGTH(columns); i++) {
		if ((!columns[i].row || strcmp(columns[i].row, row) == 0) &&
		    fnmatch(columns[i].pattern, word, 0) == 0)
			return &columns[i];
	}
	return NULL;
}

static void fill(const struct parser *parser, struct json *object, const char *row, const char *at)
{
	char word[WORD_MAX];

	while (next_word(&at, word)) {
		const struct text_column *column = find_column(row, word);

		if (column && column->member &&
		    (column->last || !json_member(object, column->member)))
			set(parser, object, column->member, json_new_string(word));
	}
}

/*
 * Returns the Availability Zone of an HSM in the subnet, or of the first HSM if 'subnet' is NULL.
 * Returns NULL if there is no such HSM.
 */
static const char *find_zone(const struct json *cluster, const char *subnet)
{
	for (const struct json *at = json_first(json_member(cluster, "Hsms")); at;
	    at = json_next(at)) {
		const char *id = json_string(json_member(at, "SubnetId"));

		if (!subnet || (id && strcmp(id, subnet) == 0))
			return json_string(json_member(at, "AvailabilityZone"));
	}
	return NULL;
}

/*
 * Parses a SUBNETMAPPING row. The row lists the subnets in Availability Zone order but omits the
 * zone names, so they are inferred from the HSMs.
 */
static void read_subnets(const struct parser *parser, const char *at)
{
	struct json *map = set(parser, parser->cluster, "SubnetMapping", json_new_object());
	const char *first = find_zone(parser->cluster, NULL);
	char subnet[WORD_MAX], zone[WORD_MAX];

	for (int letter = 'a'; first && letter <= 'z' && next_word(&at, subnet); letter++) {
		const char *known = find_zone(parser->cluster, subnet);

		if (!known)
			report(parser, FINDING_ZONE);
		else if (known[strlen(known) - 1] > letter)
			letter = (unsigned char)known[strlen(known) - 1];
		(void)snprintf(zone, sizeof(zone), "%.*s%c", (int)strlen(first) - 1, first, letter);
		set(parser, map, known ? known : zone, json_new_string(subnet));
	}
}

static void read_tag(const struct parser *parser, struct json *resource, const char *at)
{
	struct json *tag = add_element(parser, resource, "TagList");
	const char *start = reader_skip_blanks(at);
	size_t len = strcspn(start, *at == '\t' ? "\t" : " ");
	const char *value = reader_skip_blanks(start + len);
	char *key = strndup(start, len);

	/*
	 * If tabs were converted to spaces and the row has extra spaces, there is no way to tell
	 * where the tag key ends and its value begins.
	 */
	if (*at != '\t' && strchr(value, ' '))
		report(parser, FINDING_DAMAGED);
	set(parser, tag, "Key", key ? json_new_string(key) : NULL);
	set(parser, tag, "Value", json_new_string(value));
	free(key);
}

/*
 * Finishes the current cluster or backup. The SUBNETMAPPING row comes after the HSM rows, so if it
 * is missing, the output was truncated and HSMs may be missing too.
 */
static void end_resource(struct parser *parser)
{
	if (parser->cluster && !json_member(parser->cluster, "SubnetMapping"))
		report(parser, FINDING_DAMAGED);
	parser->cluster = parser->backup = NULL;
}

static void end_response(struct parser *parser)
{
	end_resource(parser);
	if (parser->response)
		parser->sink->value(parser->sink->context, parser->response);
	json_free(parser->response);
	parser->response = NULL;
}

static struct json *add_item(struct parser *parser, const char *list)
{
	end_resource(parser);
	if (!json_member(parser->response, list)) {
		end_response(parser);
		parser->response = json_new_object();
	}
	return add_element(parser, parser->response, list);
}

static void read_cluster_part(const struct parser *parser, const char *row, const char *at)
{
	struct json *cluster = parser->cluster;

	if (strcmp(row, "HSMS") == 0)
		fill(parser, add_element(parser, cluster, "Hsms"), row, at);
	else if (strcmp(row, "BACKUPRETENTIONPOLICY") == 0)
		fill(parser, set(parser, cluster, "BackupRetentionPolicy", json_new_object()), row,
		    at);
	else if (strcmp(row, "SUBNETMAPPING") == 0 && !json_member(cluster, "SubnetMapping"))
		read_subnets(parser, at);
	else if (strcmp(row, "TAGLIST") == 0)
		read_tag(parser, cluster, at);
}

/*
 * Returns true if a row ends in the middle of a VPC or subnet ID, which means that the row was
 * truncated or wrapped. Complete IDs have 8 or 17 digits.
 */
static bool ends_within_id(const char *at)
{
	char word[WORD_MAX];
	bool is_truncated = false;

	while (next_word(&at, word)) {
		size_t digits = strlen(word) - strcspn(word, "-") - 1;

		is_truncated = (starts_with(word, "vpc-") || starts_with(word, "subnet-")) &&
			       digits != 8 && digits != 17;
	}
	return is_truncated;
}

static void read_row(struct parser *parser, const char *row, const char *at)
{
	if ((strcmp(row, "CLUSTERS") == 0 || strcmp(row, "SUBNETMAPPING") == 0) &&
	    ends_within_id(at))
		report(parser, FINDING_DAMAGED);
	if (strcmp(row, "CLUSTERS") == 0 && strstr(at, "cluster-")) {
		parser->cluster = add_item(parser, "Clusters");
		set(parser, parser->cluster, "Hsms", json_new_array());
		fill(parser, parser->cluster, row, at);
	} else if (strcmp(row, "BACKUPS") == 0 && (strstr(at, "backup-") || strstr(at, "arn:"))) {
		parser->backup = add_item(parser, "Backups");
		fill(parser, parser->backup, row, at);
		if (json_member(parser->backup, "SourceRegion"))
			fill(parser, parser->backup, BACKUP_COPY, at);
	} else if (strcmp(row, "TAGLIST") == 0 && parser->backup) {
		read_tag(parser, parser->backup, at);
	} else if (strcmp(row, "NEXTTOKEN") == 0 && parser->response) {
		set(parser, parser->response, "NextToken", json_new_string(at));
		end_response(parser);
	} else if (parser->cluster) {
		read_cluster_part(parser, row, at);
	} else if (strcmp(row, "HSMS") == 0 && strstr(at, "hsm-")) {
		report(parser, FINDING_DAMAGED);
	}
}

void reader_scan_rows(const struct reader_lines *lines, const struct reader_sink *sink)
{
	struct parser parser = {.sink = sink};

	while (parser.line < lines->count) {
		const char *at = lines->items[parser.line++];
		char row[WORD_MAX];

		if (next_word(&at, row))
			read_row(&parser, row, at);
	}
	end_response(&parser);
}
