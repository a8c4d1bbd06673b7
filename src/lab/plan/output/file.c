/* The plan in a runbook's directory. */
#include "lab/plan.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "crypto/crypto.h"
#include "json/writer.h"

#include <string.h>

#define INDENT 2
/* The plan of a full cluster has 15 MB, so it is written in pieces. */
#define PIECE 65536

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

	if (output->text.len >= PIECE)
		flush(output);
}

int plan_write_file(const struct plan *plan, struct file_draft *draft, struct error *err)
{
	struct draft_output output = {BYTES_INIT, draft, err, 0};
	struct json_writer writer;

	json_writer_init(&writer, &output.text, INDENT);
	writer.observe = flush_if_full;
	writer.observer = &output;
	json_write_object(&writer, NULL);
	plan_write_json(&writer, plan);
	json_write_end(&writer);
	bytes_append_char(&output.text, '\n');
	flush(&output);
	bytes_done(&output.text);
	return output.rc;
}

bool plan_is_released_script(const struct bytes *script)
{
	/* The SHA-256 of migrate.sh in each release, and then of collect. */
	static const char *const released[] = {
	    "61641fe5f179f8643fe09011c43affb89c2e6936b3f1c54278e69f19e59b3c25",
	    "1871319833b8866676244fe3beaa87770c01cf18163dc579aca14ff4ef754fd4",
	    "aab8d5be707e1a77306597d0f052d5c6a681b5aee1296e39f1ffacde3379bfeb",
	    "4454e05bc37964a79ff9512ba8b770a8443a364c15ff41a4ad31aa9d470af401",
	};
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct error ignored = ERROR_INIT;
	struct bytes hex = BYTES_INIT;
	bool found = false;

	if (crypto_sha256(script->data, script->len, digest, &ignored) == 0)
		bytes_append_hex(&hex, digest, sizeof(digest));
	for (size_t i = 0; i < ARRAY_LENGTH(released); i++)
		found = found || strcmp(bytes_text(&hex), released[i]) == 0;
	bytes_done(&hex);
	return found;
}
