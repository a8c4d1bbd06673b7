/* Splits a file into the keys and certificates that it contains. */
#include "crypto/keyfile/file.h"

#include "base/array.h"
#include "base/encoding.h"
#include "base/leniency.h"
#include "crypto/keyfile/text.h"
#include "crypto/private.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void refuse(struct key_file *file, const char *reason)
{
	if (!file->reason[0])
		(void)snprintf(file->reason, sizeof(file->reason), "%s", reason);
}

/* Adds an item to the file's list, and takes ownership of the contents of 'der'. */
static void add_piece(struct key_file *file, enum piece piece, struct secret *der)
{
	struct key_file_piece *pieces = array_grow(file->pieces, file->count, sizeof(*pieces));

	if (!pieces) {
		refuse(file, "there isn't enough memory to read the file");
		return;
	}
	file->pieces = pieces;
	pieces[file->count] = (struct key_file_piece){.piece = piece, .der = SECRET_INIT};
	secret_move(&pieces[file->count++].der, der);
}

static bool label_fits(const char *label, enum piece piece)
{
	if (piece == PIECE_PUBLIC)
		return strcmp(label, "PUBLIC KEY") == 0;
	if (piece == PIECE_PUBLIC_RSA)
		return strcmp(label, "RSA PUBLIC KEY") == 0;
	if (piece == PIECE_CERTIFICATE)
		return strcmp(label, "CERTIFICATE") == 0;
	return piece != PIECE_PRIVATE || strstr(label, "PRIVATE KEY") != NULL;
}

static void add_block(struct key_file *file, const struct pem_block *block)
{
	enum piece piece =
	    block->encrypted ? PIECE_ENCRYPTED : piece_of_label(block->label, NULL, 0);
	struct secret der = SECRET_INIT;

	if (!block->is_whole) {
		(void)snprintf(file->reason, sizeof(file->reason),
		    "the file is truncated, because the line -----END %s----- is missing",
		    block->label);
		return;
	}
	/*
	 * Don't decode encrypted keys and PGP blocks, because they contain more than plain base64.
	 */
	if (piece == PIECE_ENCRYPTED || piece == PIECE_PGP) {
		add_piece(file, piece, &der);
		return;
	}
	if (piece == PIECE_PARAMETERS)
		return;
	if (!pem_block_decode(block, &der)) {
		(void)snprintf(file->reason, sizeof(file->reason),
		    "the %s block is corrupt, because part of its base64 text is missing or was "
		    "changed",
		    block->label);
		return;
	}
	piece = piece_of_label(block->label, der.data, der.len);
	if (piece == PIECE_UNKNOWN)
		piece = piece_of_der(der.data, der.len);
	file->has_wrong_label |= !label_fits(block->label, piece);
	/*
	 * An unrecognized block is an error only if its label says that it is a key or certificate.
	 */
	if (piece == PIECE_UNKNOWN &&
	    (strstr(block->label, "KEY") || strstr(block->label, "CERTIFICATE")))
		(void)snprintf(
		    file->reason, sizeof(file->reason), "the %s block is corrupt", block->label);
	else
		add_piece(file, piece, &der);
	secret_done(&der);
}

/*
 * Tries to parse the text as base64-encoded DER without PEM's BEGIN and END lines, which is how the
 * AWS CLI prints keys.
 */
static bool add_bare_base64(struct key_file *file, const struct secret *text)
{
	const struct pem_block block = {.body = secret_text(text), .body_len = text->len};
	struct secret der = SECRET_INIT;
	enum piece piece =
	    pem_block_decode(&block, &der) ? piece_of_der(der.data, der.len) : PIECE_UNKNOWN;

	if (piece != PIECE_UNKNOWN) {
		file->wrapping = WRAPPING_BASE64;
		add_piece(file, piece, &der);
	}
	secret_done(&der);
	return piece != PIECE_UNKNOWN;
}

static void refuse_unknown_format(struct key_file *file, const struct decoded *decoded)
{
	const size_t bad_line = decoded_find_bad_line(decoded);

	if (bad_line > 0)
		(void)snprintf(file->reason, sizeof(file->reason),
		    "the file is not in PEM format, and line %zu " NOT_UTF8, bad_line);
	else
		refuse(file, "the file is not in PEM format");
}

static void read_text(struct key_file *file, const void *data, size_t len,
    const struct decoded *decoded, struct secret *text)
{
	const char *at = secret_text(text);
	struct pem_block block;
	enum piece piece;
	bool any = false;

	while (!file->reason[0] && pem_block_next(&at, &block)) {
		any = true;
		add_block(file, &block);
	}
	if (any || add_bare_base64(file, text))
		return;
	piece = piece_of_file(data, len, secret_text(text));
	if (piece != PIECE_UNKNOWN) {
		struct secret none = SECRET_INIT;

		add_piece(file, piece, &none);
	} else if (strstr(secret_text(text), "BEGIN ") && strstr(secret_text(text), "END ")) {
		refuse(file, "the file's BEGIN and END lines are malformed. They must have five "
			     "dashes on each side, as in -----BEGIN PUBLIC KEY-----");
	} else {
		refuse_unknown_format(file, decoded);
	}
}

/* Returns true if the first BEGIN marker shares its line with other text, which OpenSSL rejects. */
static bool is_pasted(const char *text, size_t len)
{
	const char *begin = memmem(text, len, "-----BEGIN ", strlen("-----BEGIN "));
	const char *end =
	    begin ? memmem(begin + 5, len - (size_t)(begin + 5 - text), "-----", 5) : NULL;

	return end && ((begin > text && begin[-1] != '\n') ||
			  (end + 5 < text + len && end[5] != '\n' && end[5] != '\r'));
}

static enum text_form find_text_form(const void *data, size_t len, const struct decoded *decoded)
{
	if (decoded->copy.len > 0)
		return TEXT_WIDE;
	if (is_pasted(decoded->start, decoded->len))
		return TEXT_PASTED;
	return utf8_bom_length(data, len) > 0 || memchr(decoded->start, '\r', decoded->len)
		   ? TEXT_WINDOWS
		   : TEXT_UNIX;
}

void key_file_read(struct key_file *file, const char *path, const void *data, size_t len)
{
	struct secret text = SECRET_INIT, der = SECRET_INIT;
	struct decoded decoded = {.copy = SECRET_INIT};
	enum piece piece;

	*file = (struct key_file){.path = path, .wrapping = WRAPPING_PEM};
	crypto_start();
	crypto_clear_errors();
	if (len > INT_MAX) {
		refuse(file, "the file exceeds the size limit of 2 GiB");
		return;
	}
	piece = len > 0 ? piece_of_der(data, len) : PIECE_UNKNOWN;
	if (piece != PIECE_UNKNOWN && secret_set(&der, data, len) == 0) {
		file->wrapping = WRAPPING_DER;
		add_piece(file, piece, &der);
	} else if (len > 0 && piece_is_truncated_der(data, len)) {
		refuse(file, "the file is in DER format instead of PEM, and is truncated. Copy the "
			     "file again");
	} else if (decoded_open(&decoded, data, len) != 0 || key_text_read(&decoded, &text) != 0) {
		refuse(file, "there isn't enough memory to read the file");
	} else {
		file->is_plain = key_text_is_plain(data, len, false);
		file->form = find_text_form(data, len, &decoded);
		read_text(file, data, len, &decoded, &text);
	}
	decoded_done(&decoded);
	secret_done(&der);
	secret_done(&text);
}

void key_file_done(struct key_file *file)
{
	for (size_t i = 0; i < file->count; i++)
		secret_done(&file->pieces[i].der);
	free(file->pieces);
	file->pieces = NULL;
	file->count = 0;
}

/*
 * Sets 'file->reason' to a message that says what the file's first item is and how to convert it.
 * Does nothing if a reason is already set.
 */
static void advise(struct key_file *file, enum wanted wanted)
{
	size_t count = 0;

	if (file->reason[0])
		return;
	if (file->count == 0) {
		refuse(file, "the file contains only parameters, not a key or a certificate");
		return;
	}
	for (size_t i = 0; i < file->count; i++)
		count += file->pieces[i].piece == file->pieces[0].piece;
	key_file_advice(wanted, file->pieces[0].piece, file->wrapping, file->form, count,
	    file->path, file->reason);
}

/*
 * In strict mode, rejects key files in formats that AWS's tools might not accept. Returns false and
 * sets 'file->reason' if the file is rejected. 'found' is the number of keys or certificates that
 * the caller will use.
 */
static bool passes_strict_mode(struct key_file *file, size_t found)
{
	if (!file->is_plain && !leniency_allows(LENIENCY_PEM_FORM))
		refuse(file, "strict mode requires PEM exactly as OpenSSL writes it, in ASCII and "
			     "without extra text");
	else if ((file->has_wrong_label || file->count > found) &&
		 !leniency_allows(LENIENCY_PEM_CONTENTS))
		refuse(file, "strict mode rejects a wrong label in the BEGIN line, and any "
			     "additional key or certificate");
	else if (file->pieces[0].piece == PIECE_PUBLIC_RSA && !file->has_wrong_label &&
		 !leniency_allows(LENIENCY_PEM_PKCS1))
		refuse(file, "strict mode requires a public key that starts with BEGIN PUBLIC KEY");
	return !file->reason[0];
}

/*
 * Loads a public key. A PKCS #1 key has no algorithm identifier, so it is first wrapped in a
 * SubjectPublicKeyInfo.
 */
static EVP_PKEY *load_public(const struct key_file_piece *piece)
{
	/* The rsaEncryption OID, followed by NULL parameters (RFC 8017, appendix A.1). */
	static const unsigned char algorithm[] = {
	    0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x01, 0x05, 0x00};

	return piece->piece == PIECE_PUBLIC ? crypto_load_public(piece->der.data, piece->der.len)
					    : crypto_load_public_parts(algorithm, sizeof(algorithm),
						  piece->der.data, piece->der.len);
}

static EVP_PKEY *load_private(const struct key_file_piece *piece)
{
	const unsigned char *at = piece->der.data;

	return d2i_AutoPrivateKey(NULL, &at, (long)piece->der.len);
}

static X509 *load_certificate(const struct key_file_piece *piece)
{
	const unsigned char *at = piece->der.data;

	return d2i_X509(NULL, &at, (long)piece->der.len);
}

/*
 * Extracts the key from a certificate, a certificate request, or an encoded private key. Returns
 * NULL for other types of item, or if the key can't be read.
 */
static EVP_PKEY *key_of_other(const struct key_file_piece *piece)
{
	const unsigned char *at = piece->der.data;
	EVP_PKEY *key = NULL;

	if (piece->piece == PIECE_CERTIFICATE) {
		X509 *certificate = load_certificate(piece);

		key = certificate ? X509_get_pubkey(certificate) : NULL;
		X509_free(certificate);
	} else if (piece->piece == PIECE_REQUEST) {
		X509_REQ *request = d2i_X509_REQ(NULL, &at, (long)piece->der.len);

		key = request ? X509_REQ_get_pubkey(request) : NULL;
		X509_REQ_free(request);
	} else if (piece->piece == PIECE_PRIVATE) {
		key = load_private(piece);
	}
	return key;
}

/*
 * Returns true if the file's other items are consistent with the public key. For example, the file
 * may also contain the matching private key or certificate chain.
 */
static bool other_pieces_match(const struct key_file *file, const EVP_PKEY *key)
{
	size_t certificates = 0, equal = 0;
	bool agree = true;

	for (size_t i = 0; i < file->count; i++) {
		EVP_PKEY *other = key_of_other(&file->pieces[i]);
		bool is_equal = other && EVP_PKEY_eq(key, other) == 1;

		if (file->pieces[i].piece == PIECE_CERTIFICATE) {
			certificates++;
			equal += is_equal;
		} else if (other) {
			agree = agree && is_equal;
		}
		EVP_PKEY_free(other);
	}
	return agree && (certificates == 0 || equal > 0);
}

typedef EVP_PKEY *load_fn(const struct key_file_piece *piece);

/*
 * Loads the file's only key of the type 'piece' or 'or_piece'. Identical copies are allowed, but
 * different keys are an error.
 */
static EVP_PKEY *only_key(
    struct key_file *file, enum piece piece, enum piece or_piece, load_fn *load, const char *name)
{
	EVP_PKEY *key = NULL;

	for (size_t i = 0; i < file->count && !file->reason[0]; i++) {
		const struct key_file_piece *at = &file->pieces[i];
		EVP_PKEY *found;

		if (at->piece != piece && at->piece != or_piece)
			continue;
		found = load(at);
		if (!found)
			(void)snprintf(
			    file->reason, sizeof(file->reason), "the %s key is corrupt", name);
		else if (key && EVP_PKEY_eq(key, found) != 1)
			(void)snprintf(file->reason, sizeof(file->reason),
			    "the file contains more than one %s key. Remove all but the key that "
			    "you want to use",
			    name);
		if (key)
			EVP_PKEY_free(found);
		else
			key = found;
	}
	if (!file->reason[0])
		return key;
	EVP_PKEY_free(key);
	return NULL;
}

/*
 * Returns 'key' if it was loaded from the file and the file has no errors. Otherwise, frees 'key',
 * stores an explanation in 'file->reason', and returns NULL. 'key' may be NULL.
 */
static EVP_PKEY *accept_or_advise(struct key_file *file, EVP_PKEY *key, enum wanted wanted)
{
	if (key && !file->reason[0] && passes_strict_mode(file, 1))
		return key;
	EVP_PKEY_free(key);
	advise(file, wanted);
	return NULL;
}

EVP_PKEY *key_file_public(struct key_file *file)
{
	EVP_PKEY *key = NULL;

	if (file->wrapping == WRAPPING_PEM)
		key = only_key(file, PIECE_PUBLIC, PIECE_PUBLIC_RSA, load_public, "public");
	if (key && !other_pieces_match(file, key))
		refuse(file,
		    "the file contains a public key, and also a certificate or private key that "
		    "doesn't match it. Remove everything except the key that you want to use");
	return accept_or_advise(file, key, WANTED_PUBLIC);
}

EVP_PKEY *key_file_private(struct key_file *file)
{
	EVP_PKEY *key = NULL;

	if (file->wrapping == WRAPPING_PEM)
		key = only_key(file, PIECE_PRIVATE, PIECE_PRIVATE, load_private, "private");
	return accept_or_advise(file, key, WANTED_PRIVATE);
}

STACK_OF(X509) * key_file_certificates(struct key_file *file)
{
	STACK_OF(X509) *chain = sk_X509_new_null();

	for (size_t i = 0; chain && file->wrapping == WRAPPING_PEM && i < file->count; i++) {
		X509 *certificate;

		if (file->pieces[i].piece != PIECE_CERTIFICATE)
			continue;
		certificate = load_certificate(&file->pieces[i]);
		if (!certificate || sk_X509_push(chain, certificate) <= 0) {
			X509_free(certificate);
			refuse(file, "one of the file's certificates is corrupt");
		}
	}
	if (!file->reason[0] && sk_X509_num(chain) > 0 &&
	    passes_strict_mode(file, (size_t)sk_X509_num(chain)))
		return chain;
	advise(file, WANTED_CERTIFICATE);
	sk_X509_pop_free(chain, X509_free);
	return NULL;
}
