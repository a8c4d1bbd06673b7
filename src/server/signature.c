/*
 * Parses a Signature Version 4 signature, checks its scope and timestamp, and recomputes it for
 * comparison.
 */
#include "server/signature.h"

#include "base/secret.h"
#include "base/sentence.h"
#include "base/time.h"
#include "localhsm/digest.h"
#include "server/private.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ALGORITHM "AWS4-HMAC-SHA256"
#define TERMINATOR "aws4_request"
#define BASIC_TIME "%Y%m%dT%H%M%SZ"
#define HTTP_TIME "%a, %d %b %Y %H:%M:%S "
#define SHA256_LEN 32
#define SKEW_MINUTES 5
#define STS_SKEW_MINUTES 15
#define EXPIRES_MAX (7L * 24 * 60 * 60)

/* A substring, which isn't necessarily NUL-terminated. */
struct span {
	const char *text; /* The start of the substring, or NULL if there is none. */
	size_t len;
};

enum part { CREDENTIAL, SIGNED_HEADERS, SIGNATURE, PARTS };
enum scope { KEY_ID, DATE, REGION, SERVICE, END, SCOPES };

struct signature {
	bool is_presigned;
	struct span parts[PARTS], scope[SCOPES];
	int64_t time;
	/* Lifetime of a presigned URL in microseconds, or 0 if it isn't specified. */
	int64_t lifetime;
};

static const char *const part_names[PARTS] = {"Credential", "SignedHeaders", "Signature"};
static const char *const query_names[PARTS] = {
    "X-Amz-Credential", "X-Amz-SignedHeaders", "X-Amz-Signature"};

/* Stores the error message in check->reason. Always returns false. */
PRINTF_LIKE(2, 3) static bool refuse(struct signature_check *check, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	sentence_vprint(check->reason, sizeof(check->reason), format, arguments);
	va_end(arguments);
	return false;
}

static struct span span_of(const char *text)
{
	return (struct span){text, text ? strlen(text) : 0};
}

static bool is_text(struct span span, const char *text)
{
	return span.text && span.len == strlen(text) && memcmp(span.text, text, span.len) == 0;
}

static bool is_header(struct span name, const char *header)
{
	return name.len == strlen(header) && strncasecmp(name.text, header, name.len) == 0;
}

/* Removes the first item from a delimited list. Returns false if no items remain. */
static bool take_item(struct span *list, char separator, struct span *item)
{
	const char *end;

	if (!list->text)
		return false;
	end = memchr(list->text, separator, list->len);
	*item = (struct span){list->text, end ? (size_t)(end - list->text) : list->len};
	*list = end ? (struct span){end + 1, list->len - item->len - 1} : span_of(NULL);
	return true;
}

static bool read_header(
    const char *text, struct signature *signature, struct signature_check *check)
{
	const char *credential = strstr(text, "Credential=");

	if (strncmp(text, ALGORITHM " ", strlen(ALGORITHM " ")) != 0)
		return refuse(
		    check, "Unsupported AWS 'algorithm': only " ALGORITHM " is supported.");
	for (text += strlen(ALGORITHM); *text != '\0';) {
		struct span pair, name;

		text += strspn(text, " ,");
		pair = (struct span){text, strcspn(text, " ,")};
		text += pair.len;
		(void)take_item(&pair, '=', &name);
		for (size_t i = 0; i < PARTS; i++) {
			if (is_text(name, part_names[i]))
				signature->parts[i] = pair;
		}
	}
	for (size_t i = 0; i < PARTS; i++) {
		if (!signature->parts[i].text)
			return refuse(
			    check, "Authorization header requires '%s' parameter.", part_names[i]);
	}
	/*
	 * Reject a header that has two Credential parameters. Otherwise, the signature would be
	 * verified against the last one, while request handlers would read the Region from the
	 * first.
	 */
	return signature->parts[CREDENTIAL].text == credential + strlen("Credential=") ||
	       refuse(check, "Authorization header must have only one 'Credential' parameter.");
}

static bool read_query(
    const struct fields *query, struct signature *signature, struct signature_check *check)
{
	const char *expires = fields_find(query, "X-Amz-Expires");
	char *end = NULL;
	const long seconds = expires ? strtol(expires, &end, 10) : 0;

	if (!is_text(span_of(fields_find(query, "X-Amz-Algorithm")), ALGORITHM))
		return refuse(
		    check, "Unsupported AWS 'algorithm': only " ALGORITHM " is supported.");
	for (size_t i = 0; i < PARTS; i++) {
		signature->parts[i] = span_of(fields_find(query, query_names[i]));
		if (!signature->parts[i].text)
			return refuse(check, "AWS query-string parameters must include '%s'.",
			    query_names[i]);
	}
	if (expires && (*end != '\0' || seconds < 1 || seconds > EXPIRES_MAX))
		return refuse(check, "X-Amz-Expires must be from 1 to %ld seconds.", EXPIRES_MAX);
	signature->lifetime = seconds * USEC_PER_SEC;
	return true;
}

static bool read_scope(struct signature *signature, struct signature_check *check)
{
	struct span rest = signature->parts[CREDENTIAL];
	size_t count = 0;

	while (count < SCOPES && take_item(&rest, '/', &signature->scope[count]))
		count++;
	return (count == SCOPES && !rest.text) ||
	       refuse(check, "Credential must have exactly 5 slash-delimited elements, e.g. "
			     "keyid/date/region/service/term.");
}

static bool parse_basic_time(const char *text, int64_t *time)
{
	return is_text(span_of(time_parse(text, BASIC_TIME, time)), "");
}

static bool parse_http_time(const char *text, int64_t *time)
{
	const struct span zone = span_of(time_parse(text, HTTP_TIME, time));

	return is_text(zone, "GMT") || is_text(zone, "-0000") || is_text(zone, "+0000");
}

static bool read_time(
    const struct request *request, struct signature *signature, struct signature_check *check)
{
	const char *text = fields_find(
	    signature->is_presigned ? &request->query : &request->all_headers, "X-Amz-Date");

	if (!text && !signature->is_presigned) {
		text = fields_find(&request->all_headers, "Date");
		if (text && parse_http_time(text, &signature->time))
			return true;
	}
	if (!text)
		return refuse(check, "Authorization header requires existence of either a "
				     "'X-Amz-Date' or a 'Date' header.");
	return parse_basic_time(text, &signature->time) ||
	       refuse(check, "Date must be in ISO-8601 'basic format'.");
}

static bool is_signed(const struct signature *signature, const char *header)
{
	struct span list = signature->parts[SIGNED_HEADERS], name;

	while (take_item(&list, ';', &name)) {
		if (is_header(name, header))
			return true;
	}
	return false;
}

/*
 * Returns true if SignedHeaders lists a header twice. Duplicates are rejected, because repeating a
 * long header could make the canonical request very large.
 */
static bool has_duplicates(struct span list)
{
	struct span name, other;

	while (take_item(&list, ';', &name)) {
		for (struct span rest = list; take_item(&rest, ';', &other);) {
			if (other.len == name.len &&
			    strncasecmp(other.text, name.text, name.len) == 0)
				return true;
		}
	}
	return false;
}

static bool read_signature(
    const struct request *request, struct signature *signature, struct signature_check *check)
{
	const bool is_read =
	    signature->is_presigned
		? read_query(&request->query, signature, check)
		: read_header(request->headers[HEADER_AUTHORIZATION], signature, check);

	if (!is_read || !read_scope(signature, check) || !read_time(request, signature, check))
		return false;
	if (has_duplicates(signature->parts[SIGNED_HEADERS]))
		return refuse(check, "'SignedHeaders' must name each header once.");
	if (!is_signed(signature, "host"))
		return refuse(check, "'Host' must be a 'SignedHeader' in the AWS Authorization.");
	/*
	 * If X-Amz-Target were unsigned, a signature for one operation could be reused for another.
	 */
	if (request->headers[HEADER_TARGET] && !is_signed(signature, "x-amz-target"))
		return refuse(
		    check, "'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
	return true;
}

static bool check_scope(const struct signature *signature, struct signature_check *check)
{
	char day[TIME_TEXT_SIZE];

	if (!is_text(signature->scope[DATE], time_format(signature->time, "%Y%m%d", day)))
		return refuse(check, "Date in Credential scope does not match YYYYMMDD from "
				     "ISO-8601 version of date from HTTP.");
	if (check->service && !is_text(signature->scope[SERVICE], check->service))
		return refuse(
		    check, "Credential should be scoped to correct service: '%s'.", check->service);
	return is_text(signature->scope[END], TERMINATOR) ||
	       refuse(
		   check, "Credential should be scoped with a valid terminator: '" TERMINATOR "'.");
}

/*
 * Checks the request's timestamp. Keep the wording of these errors, because SDKs recognize it and
 * correct their clock skew.
 */
static bool check_time(const struct signature *signature, struct signature_check *check)
{
	const int minutes =
	    is_text(signature->scope[SERVICE], "sts") ? STS_SKEW_MINUTES : SKEW_MINUTES;
	const int64_t skew = minutes * USEC_PER_MINUTE;
	const int64_t age = signature->lifetime > 0 ? signature->lifetime : skew;
	char signed_at[TIME_TEXT_SIZE], limit[TIME_TEXT_SIZE], now[TIME_TEXT_SIZE];

	if (signature->time >= check->now - age && signature->time <= check->now + skew)
		return true;
	time_format(signature->time, BASIC_TIME, signed_at);
	time_format(check->now, BASIC_TIME, now);
	if (signature->time > check->now)
		return refuse(check,
		    "Signature not yet current: %s is still later than %s (%s + %d min.)",
		    signed_at, time_format(check->now + skew, BASIC_TIME, limit), now, minutes);
	return refuse(check, "Signature expired: %s is now earlier than %s (%s - %d min.)",
	    signed_at, time_format(check->now - age, BASIC_TIME, limit), now,
	    (int)(age / USEC_PER_MINUTE));
}

static bool is_unreserved(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '.' || c == '_' || c == '~';
}

/* Appends the canonical path, which is percent-encoded twice and has no empty segments. */
static void append_path(struct bytes *out, const char *path)
{
	for (; *path != '\0'; path++) {
		if (is_unreserved(*path) || (*path == '/' && path[1] != '/'))
			bytes_append_char(out, *path);
		else if (*path != '/')
			bytes_append_format(out, "%%25%02X", (unsigned char)*path);
	}
}

static void append_encoded(struct bytes *out, const char *text)
{
	for (; *text != '\0'; text++) {
		if (is_unreserved(*text))
			bytes_append_char(out, *text);
		else
			bytes_append_format(out, "%%%02X", (unsigned char)*text);
	}
}

/*
 * Compares two strings as if they were percent-encoded. '%' sorts before every unreserved
 * character.
 */
static int compare_encoded(const char *a, const char *b)
{
	for (; *a != '\0' && *a == *b; a++)
		b++;
	if (is_unreserved(*a) != is_unreserved(*b))
		return is_unreserved(*a) ? 1 : -1;
	return (unsigned char)*a - (unsigned char)*b;
}

static int compare_fields(const void *first, const void *second)
{
	const struct field *a = first, *b = second;
	const int order = compare_encoded(a->name, b->name);

	return order != 0 ? order : compare_encoded(a->value, b->value);
}

static bool append_query(struct bytes *out, const struct fields *query)
{
	struct field *sorted = calloc(query->count + 1, sizeof(*sorted));
	size_t count = 0;

	if (!sorted)
		return false;
	for (size_t i = 0; i < query->count; i++) {
		if (strcmp(query->items[i].name, query_names[SIGNATURE]) != 0)
			sorted[count++] = query->items[i];
	}
	qsort(sorted, count, sizeof(*sorted), compare_fields);
	for (size_t i = 0; i < count; i++) {
		bytes_append_text(out, i > 0 ? "&" : "");
		append_encoded(out, sorted[i].name);
		bytes_append_char(out, '=');
		append_encoded(out, sorted[i].value);
	}
	free(sorted);
	return true;
}

/* Appends a header value, trimming it and collapsing each run of whitespace into one space. */
static void append_trimmed(struct bytes *out, const char *value)
{
	for (value += strspn(value, " \t"); *value != '\0';) {
		const size_t len = strcspn(value, " \t");

		bytes_append(out, value, len);
		value += len + strspn(value + len, " \t");
		bytes_append_text(out, *value != '\0' ? " " : "");
	}
}

static void append_headers(struct bytes *out, const struct fields *headers, struct span names)
{
	struct span name;

	while (take_item(&names, ';', &name)) {
		const char *separator = "";

		bytes_append(out, name.text, name.len);
		bytes_append_char(out, ':');
		for (size_t i = 0; i < headers->count; i++) {
			if (!is_header(name, headers->items[i].name))
				continue;
			bytes_append_text(out, separator);
			append_trimmed(out, headers->items[i].value);
			separator = ",";
		}
		bytes_append_char(out, '\n');
	}
}

static bool append_hash(struct bytes *out, const struct bytes *data)
{
	unsigned char hash[DIGEST_MAX];

	if (bytes_failed(data) ||
	    digest_whole(HASH_SHA256, bytes_text(data), data->len, hash, NULL) != 0)
		return false;
	bytes_append_hex(out, hash, SHA256_LEN);
	return true;
}

/*
 * Appends the canonical request. The payload hash is always computed from the body, because only S3
 * accepts a hash that the client supplies.
 */
static bool append_request(struct bytes *out, const struct request *request, struct span headers)
{
	bytes_append_format(out, "%s\n", request->method);
	append_path(out, request->path);
	bytes_append_char(out, '\n');
	if (!append_query(out, &request->query))
		return false;
	bytes_append_char(out, '\n');
	append_headers(out, &request->all_headers, headers);
	bytes_append_format(out, "\n%.*s\n", (int)headers.len, headers.text);
	return append_hash(out, &request->body);
}

static bool append_string_to_sign(
    struct bytes *out, const struct request *request, const struct signature *signature)
{
	const size_t scope_len =
	    signature->parts[CREDENTIAL].len - signature->scope[KEY_ID].len - 1;
	struct bytes canonical = BYTES_INIT;
	char time[TIME_TEXT_SIZE];
	bool ok;

	bytes_append_format(out, ALGORITHM "\n%s\n%.*s\n",
	    time_format(signature->time, BASIC_TIME, time), (int)scope_len,
	    signature->scope[DATE].text);
	ok = append_request(&canonical, request, signature->parts[SIGNED_HEADERS]) &&
	     append_hash(out, &canonical) && !bytes_failed(out);
	bytes_done(&canonical);
	return ok;
}

/* Replaces 'key' with HMAC-SHA256(key, data). */
static bool hmac_in_place(struct secret *key, const char *data, size_t len)
{
	unsigned char mac[DIGEST_MAX];
	const bool ok = digest_hmac(HASH_SHA256, key->data, key->len, data, len, mac, NULL) == 0 &&
			secret_set(key, mac, SHA256_LEN) == 0;

	secret_wipe(mac, sizeof(mac));
	return ok;
}

static bool sign(const struct request *request, const struct signature *signature,
    const struct secret *secret, struct bytes *hex)
{
	struct bytes text = BYTES_INIT;
	struct secret key = SECRET_INIT;
	bool ok = append_string_to_sign(&text, request, signature) &&
		  secret_set_text(&key, "AWS4") == 0 &&
		  secret_append(&key, secret->data, secret->len) == 0;

	for (size_t i = DATE; ok && i < SCOPES; i++)
		ok = hmac_in_place(&key, signature->scope[i].text, signature->scope[i].len);
	ok = ok && hmac_in_place(&key, bytes_text(&text), text.len);
	if (ok)
		bytes_append_hex(hex, key.data, key.len);
	secret_done(&key);
	bytes_done(&text);
	return ok && !bytes_failed(hex);
}

static enum signature_verdict compare(
    const struct request *request, const struct signature *signature, struct signature_check *check)
{
	const struct span given = signature->parts[SIGNATURE];
	enum signature_verdict verdict = SIGNATURE_VALID;
	struct bytes expected = BYTES_INIT;

	if (!sign(request, signature, check->secret, &expected)) {
		verdict = SIGNATURE_UNCHECKED;
		refuse(check, "Out of memory");
	} else if (given.len != expected.len ||
		   !secret_bytes_equal(given.text, expected.data, expected.len)) {
		verdict = SIGNATURE_INVALID;
		refuse(check, "The request signature we calculated does not match the signature "
			      "you provided. Check your AWS Secret Access Key and signing method. "
			      "Consult the service documentation for details.");
	}
	bytes_wipe(&expected);
	return verdict;
}

enum signature_verdict signature_verify(
    const struct request *request, struct signature_check *check)
{
	struct signature signature = {.is_presigned = !request->headers[HEADER_AUTHORIZATION]};

	if (signature.is_presigned && !fields_find(&request->query, "X-Amz-Algorithm")) {
		refuse(check, "Missing Authentication Token");
		return SIGNATURE_MISSING;
	}
	if (!read_signature(request, &signature, check))
		return SIGNATURE_INCOMPLETE;
	if (!check_scope(&signature, check) || !check_time(&signature, check))
		return SIGNATURE_INVALID;
	return compare(request, &signature, check);
}
