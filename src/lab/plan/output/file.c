/* Writes plan.json, and recognizes unedited copies of the scripts that localhsm generates. */
#include "lab/plan.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "json/writer.h"

#include <string.h>

#define INDENT 2
/* The plan for a full cluster is about 15 MB, so it is written in chunks of this size. */
#define CHUNK_SIZE 65536
#define FILE_MAX ((size_t)1 << 30)
#define HEX_DIGEST_LEN ((size_t)2 * CRYPTO_SHA256_LEN)

struct draft_output {
	struct bytes text;
	struct file_draft *draft;
	struct error *err;
	int rc;
};

static void flush(struct draft_output *output)
{
	if (output->rc == 0 && bytes_failed(&output->text))
		output->rc = error_raise(output->err, ERR_MEMORY);
	if (output->rc == 0)
		output->rc = file_draft_append(
		    output->draft, output->text.data, output->text.len, output->err);
	bytes_clear(&output->text);
}

static void flush_if_full(void *observer, const char *name UNUSED, char first UNUSED)
{
	struct draft_output *output = observer;

	if (output->text.len >= CHUNK_SIZE)
		flush(output);
}

static void write_document(struct json_writer *writer, const struct plan *plan)
{
	json_write_object(writer, NULL);
	plan_write_json(writer, plan);
	json_write_end(writer);
}

int plan_write_file(const struct plan *plan, struct file_draft *draft, struct error *err)
{
	struct draft_output output = {BYTES_INIT, draft, err, 0};
	struct json_writer writer;

	json_writer_init(&writer, &output.text, INDENT);
	writer.observe = flush_if_full;
	writer.observer = &output;
	write_document(&writer, plan);
	bytes_append_char(&output.text, '\n');
	flush(&output);
	bytes_done(&output.text);
	return output.rc;
}

bool plan_matches_file(const struct plan *plan, const char *path)
{
	static const char member[] = "\n  \"date\": \"";
	struct bytes file = BYTES_INIT, text = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct plan redated = *plan;
	struct json_writer writer;
	const char *date = NULL;
	bool matches = false;

	if (file_read_regular(path, FILE_MAX, &file, &ignored) == 0)
		date = strstr(bytes_text(&file), member);
	if (date && time_parse(date + strlen(member), TIME_RFC3339, &redated.date)) {
		json_writer_init(&writer, &text, INDENT);
		write_document(&writer, &redated);
		bytes_append_char(&text, '\n');
		matches = !bytes_failed(&text) && text.len == file.len &&
			  memcmp(text.data, file.data, text.len) == 0;
	}
	bytes_done(&text);
	bytes_done(&file);
	return matches;
}

static bool has_sha256(const struct bytes *text, const char *hex_digest)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct error ignored = ERROR_INIT;
	struct bytes hex = BYTES_INIT;
	bool matches;

	if (!bytes_failed(text) &&
	    crypto_sha256(bytes_text(text), text->len, digest, &ignored) == 0)
		bytes_append_hex(&hex, digest, sizeof(digest));
	matches = hex.len == HEX_DIGEST_LEN && memcmp(hex.data, hex_digest, HEX_DIGEST_LEN) == 0;
	bytes_done(&hex);
	return matches;
}

/* Verifies the checksum line that scripts/migrate/bundle.py adds to each file. */
static bool has_valid_checksum_line(const struct bytes *script)
{
	static const char prefix[] = "# SHA-256 of this file without this line: ";
	const size_t line_len = strlen(prefix) + HEX_DIGEST_LEN + 1;
	const char *text = bytes_text(script);
	const char *line = memmem(text, script->len, prefix, strlen(prefix));
	struct bytes rest = BYTES_INIT;
	size_t offset;
	bool is_valid;

	if (!line)
		return false;
	offset = (size_t)(line - text);
	if (script->len - offset < line_len || line[line_len - 1] != '\n')
		return false;
	bytes_append(&rest, text, offset);
	bytes_append(&rest, line + line_len, script->len - offset - line_len);
	is_valid = has_sha256(&rest, line + strlen(prefix));
	bytes_done(&rest);
	return is_valid;
}

/* Returns true if an unedited migrate.sh records the script's digest as that of 'collect'. */
static bool is_recorded_collect(const struct bytes *script, const struct bytes *launcher)
{
	static const char prefix[] = "\n# SHA-256 of collect: ";
	const char *line = strstr(bytes_text(launcher), prefix);

	return line && strnlen(line + strlen(prefix), HEX_DIGEST_LEN) == HEX_DIGEST_LEN &&
	       has_sha256(script, line + strlen(prefix)) && has_valid_checksum_line(launcher);
}

bool plan_is_unedited_script(const struct bytes *script, const struct bytes *launcher)
{
	/* SHA-256 digests of the scripts from the releases that wrote no checksum lines. */
	static const char *const released[] = {
	    /* Digests of migrate.sh and scripts/collect in version 0.2.0. */
	    "61641fe5f179f8643fe09011c43affb89c2e6936b3f1c54278e69f19e59b3c25",
	    "aab8d5be707e1a77306597d0f052d5c6a681b5aee1296e39f1ffacde3379bfeb",
	    /* Digests of migrate.sh and scripts/collect in version 0.3.0. */
	    "1871319833b8866676244fe3beaa87770c01cf18163dc579aca14ff4ef754fd4",
	    "4454e05bc37964a79ff9512ba8b770a8443a364c15ff41a4ad31aa9d470af401",
	    /*
	     * Digests of migrate.sh in version 0.4.0: the installed file, and one variant for each
	     * type of migration destination.
	     */
	    "92e4aa965797b88eddd2a8e483d9aff59f5fca43132115bc0531e839fd853e46",
	    "b78b54f8d4799c843c572c7e9391b41085681c62b6b1b96fdb0be1c8a80365bf",
	    "7c4556168c8c342391d08bfd1a5001f8fa46f22d1d1e697a67aa1f3ed8decb6d",
	    "d908cc353a237c821f23db886fcd1bd17c5d6cb2f6ea23d8de339e56d3b9d939",
	    "b51c4064d0f48d8068d56476beae48426d99aae6f8c594cb99c66c2e5f5c388a",
	    /* Digest of scripts/collect in version 0.4.0. */
	    "91d9b69e93315ece201e1760db144562e8264fad41ff59095e3ccad0af43a0d6",
	};
	bool found = has_valid_checksum_line(script) || is_recorded_collect(script, launcher);

	for (size_t i = 0; i < ARRAY_LENGTH(released) && !found; i++)
		found = has_sha256(script, released[i]);
	return found;
}
