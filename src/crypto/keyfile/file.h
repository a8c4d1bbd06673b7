/*
 * Parses key and certificate files. Each PEM block, called a piece, is identified by its content
 * instead of its label.
 *
 * Call key_file_read(), then one of the functions that extract a key or certificates, and then
 * key_file_done().
 */
#ifndef LOCALHSM_CRYPTO_KEYFILE_FILE_H
#define LOCALHSM_CRYPTO_KEYFILE_FILE_H

#include "base/secret.h"
#include "crypto/keyfile/advice.h"
#include "crypto/keyfile/piece.h"

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stddef.h>

struct key_file {
	const char *path; /* owned by the caller */
	/* The keys, certificates, and other items in the file. Parameter blocks are omitted. */
	struct key_file_piece {
		enum piece piece;
		struct secret der;
	} *pieces;
	size_t count;
	enum wrapping wrapping;
	enum text_form form;
	/*
	 * 'is_plain' is true if the file is formatted exactly as OpenSSL writes PEM.
	 * 'has_wrong_label' is true if any PEM label doesn't match its block's content.
	 */
	bool is_plain, has_wrong_label;
	char reason[ADVICE_MAX]; /* why the file is unusable, or an empty string */
};

/*
 * Parses a file's contents. On failure, sets 'file->reason'. To check whether the failure was a
 * lack of memory, call crypto_ran_out_of_memory(). Always call key_file_done() afterward.
 */
void key_file_read(struct key_file *file, const char *path, const void *data, size_t len);
void key_file_done(struct key_file *file);

/*
 * These functions extract the file's public key, private key, or certificates (in file order). Free
 * the result with EVP_PKEY_free() or sk_X509_pop_free(). They return NULL and set 'file->reason' if
 * the item is missing or corrupt, or if there are conflicting keys.
 */
EVP_PKEY *key_file_public(struct key_file *file);
EVP_PKEY *key_file_private(struct key_file *file);
STACK_OF(X509) * key_file_certificates(struct key_file *file);

#endif
