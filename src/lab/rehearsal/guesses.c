/*
 * Parses the warnings that the journal stores with each command. A warning describes either a
 * guess, or a request that localhsm accepted but AWS may reject.
 *
 * Warnings are stored by name. Older versions stored the full text, which is displayed unchanged.
 */
#include "lab/rehearsal/private.h"

#include "base/array.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "base/names.h"

#include <string.h>

/*
 * localhsm accepts some requests that AWS rejects. If the rejection hasn't been confirmed on AWS,
 * the report lists it as a guess, using the text in this table. The entries for confirmed
 * rejections are NULL.
 */
static const char *const assumption_texts[LENIENCY_COUNT] = {
#define KNOWN(name, what, aws) NULL,
#define DOUBTFUL(name, what, aws) what " " aws,
#include "base/leniencies.def"
};

/*
 * Older versions stored the full text of each warning in the journal, instead of its name. These
 * hashes identify the warnings by their old text, so don't update them when a warning is reworded.
 */
static const uint32_t old_text_hashes[] = {
    [LENIENCY_DES3_IN_FIPS] = 0xd6864bce,
    [LENIENCY_NEW_HSM1] = 0x1eecca7f,
    [LENIENCY_QUORUM_TOKEN_WHILE_OFF] = 0x1bf4d07c,
    [LENIENCY_ADMIN_TOKEN_WHILE_OFF] = 0xed996595,
    [LENIENCY_USER_ABOVE_QUORUM] = 0x18a6fcc3,
    [LENIENCY_ARN_PARTITION] = 0x88ab5c8d,
    [LENIENCY_KEY_POLICY] = 0x937e81b3,
    [LENIENCY_BORROWED_CONFIG] = 0x419e171c,
    [LENIENCY_COPIED_CONFIG] = 0x3c52989f,
    [LENIENCY_ADD_CLUSTER_AFTER_ADDRESS] = 0xd99f12c8,
    [LENIENCY_JSON_ENCODING] = 0xf7af43c6,
    [LENIENCY_JSON_LINE_BREAKS] = 0x76f97145,
    [LENIENCY_PEM_FORM] = 0x8f149066,
    [LENIENCY_PEM_CONTENTS] = 0xaa4f0d43,
    [LENIENCY_SPELLING] = 0x9d8d8d8e,
    [LENIENCY_PROGRAM_NAME] = 0x3693aa0b,
    [LENIENCY_DOLLAR_QUOTES] = 0xdbf8ff8f,
    [LENIENCY_SESSION_EXIT] = 0x45bee569,
    [LENIENCY_CONFIG_OPTION] = 0x09535a49,
    [LENIENCY_CONFIG_VARIABLE] = 0xf0402bcc,
    [LENIENCY_KMS_GRANT_PRINCIPAL] = 0xf24f92d2,
    [LENIENCY_KMS_DISCONNECT_AGAIN] = 0xfab1d32c,
    [LENIENCY_ENGINE_OAEP] = 0xae889099,
    [LENIENCY_PKCS11_SET_LABEL] = 0xa1289885,
    [LENIENCY_PKCS11_SECRET_ENCRYPTS] = 0xc3465729,
    [LENIENCY_PKCS11_WRAP_IV] = 0x0f03bcd8,
    [LENIENCY_PKCS11_OAEP_LABEL] = 0x07e73a90,
    [LENIENCY_PKCS11_KDF_WIDTH] = 0x6585b400,
    [LENIENCY_PKCS11_KDF_FIELDS] = 0x0bfa090e,
    [LENIENCY_PKCS11_LONG_HMAC] = 0x7237ae3d,
    [LENIENCY_PKCS11_ED25519_UNWRAP] = 0xd1142e7f,
    [LENIENCY_SHORT_SECRET] = 0xdaa8a1e3,
    [LENIENCY_JCE_AVAILABILITY_OPTION] = 0x1f918820,
    [LENIENCY_JCE_SECOND_PROVIDER] = 0x453148a1,
    [LENIENCY_JCE_SOFTWARE_KEY] = 0x7a35da0c,
};

/*
 * Older versions recorded these warnings about differences from AWS. The warnings no longer apply,
 * so the report skips them. Don't reword them, because they must match the stored strings.
 */
static const char *const withdrawn[] = {
    GUESS_LENIENCY_MARK "PKCS11_DERIVED_SENSITIVE",
    GUESS_LENIENCY_MARK "CKA_SENSITIVE in the template of C_DeriveKey",
    GUESS_LENIENCY_MARK "KMS_USED_IMPORT_TOKEN",
};

static bool is_withdrawn(const char *line, size_t len)
{
	for (size_t i = 0; i < ARRAY_LENGTH(withdrawn); i++) {
		if (strlen(withdrawn[i]) == len && memcmp(withdrawn[i], line, len) == 0)
			return true;
	}
	return false;
}

static const struct leniency *find_by_old_text(const char *sentence, size_t len)
{
	const uint32_t hash = names_hash(sentence, len);

	for (enum leniency_id id = 0; id < ARRAY_LENGTH(old_text_hashes); id++) {
		if (old_text_hashes[id] == hash)
			return leniency_of(id);
	}
	return NULL;
}

/*
 * Looks up a warning by its ID. If 'of_leniencies' is true, searches the warnings about requests
 * that localhsm accepts but AWS may reject. Otherwise, searches the warnings about guesses. If no
 * warning is found, the result's 'text' field is NULL.
 */

static struct journal_line warning_from_id(int id, bool of_leniencies)
{
	const struct leniency *leniency = NULL;
	const char *text = NULL;

	if (of_leniencies && id >= GUESS_COUNT) {
		leniency = leniency_of((enum leniency_id)(id - GUESS_COUNT));
		text = leniency->what;
	} else if (!of_leniencies && id >= GUESS_COUNT) {
		text = assumption_texts[id - GUESS_COUNT];
	} else if (!of_leniencies && !guess_is_standing((enum guess_id)id)) {
		text = guess_text((enum guess_id)id);
	}
	return (struct journal_line){
	    text, text ? strlen(text) : 0, leniency, id == GUESS_API_MESSAGE};
}

/*
 * Parses a warning from the journal that isn't a known warning name. Older versions of localhsm
 * stored the full text instead of a name, and newer versions may add names.
 */
static struct journal_line warning_from_text(const char *text, size_t len, bool of_leniencies)
{
	const size_t mark = strlen(GUESS_LENIENCY_MARK);

	if (strncmp(text, GUESS_LENIENCY_MARK, mark) != 0)
		return (struct journal_line){of_leniencies ? NULL : text, len, NULL};
	return (struct journal_line){of_leniencies ? text + mark : NULL, len - mark,
	    find_by_old_text(text + mark, len - mark)};
}

bool rehearsal_next_line(const char **at, bool of_leniencies, struct journal_line *line)
{
	for (line->text = NULL; !line->text && **at != '\0';) {
		const size_t len = strcspn(*at, "\n");
		const int id = guess_find_line(*at, len);

		if (id >= 0)
			*line = warning_from_id(id, of_leniencies);
		else if (!is_withdrawn(*at, len))
			*line = warning_from_text(*at, len, of_leniencies);
		*at += len + ((*at)[len] == '\n');
	}
	return line->text != NULL;
}
