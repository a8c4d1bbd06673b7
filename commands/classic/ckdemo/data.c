/*
 * Implements the menu items that encrypt, decrypt, sign, verify, and hash data. Results are written
 * to files with fixed names.
 */
#include "commands/classic/ckdemo/demo.h"

#include <string.h>

#define FILE_MAX ((size_t)64 << 20)
#define SIGNATURE_FILE "SIGN.BIN"

int demo_read_files(struct form *form, const char *path, struct error *err)
{
	const char *source = secret_text(&form->second_text);
	int rc = path ? file_read(path, FILE_MAX, &form->in, err) : 0;

	if (rc == 0 && source[0] != '\0' && strcmp(source, "0") != 0)
		rc = file_read(source, FILE_MAX, &form->source, err);
	form->call.data = bytes_text(&form->in);
	form->call.len = form->in.len;
	form->call.source = form->source.data;
	form->call.source_len = form->source.len;
	return rc;
}

int demo_save(const struct demo *demo, const struct form *form, const char *what, const char *path,
    struct error *err)
{
	int rc = file_write(
	    path, bytes_text(&form->out), form->out.len, 0600 | FILE_ALLOW_IN_PLACE, NULL, err);

	if (rc == 0)
		reply_print(demo->reply, "%s was saved in file %s\n", what, path);
	return rc;
}

static void ask_cipher(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_CIPHER, "Select mechanism: ", form);
	ask_text(demo, "Enter name of file: ", &form->text);
	form->call.key = ask_handle(demo, "Enter handle of key");
}

static int encrypt_file(struct demo *demo, struct form *form, struct error *err)
{
	int rc = demo_read_files(form, secret_text(&form->text), err);

	if (rc == 0)
		rc = luna_encrypt(demo->session, &form->call, &form->out, err);
	return rc == 0 ? demo_save(demo, form, "Encrypted data", "ENCRYPT.BIN", err) : rc;
}

static int decrypt_file(struct demo *demo, struct form *form, struct error *err)
{
	int rc = demo_read_files(form, secret_text(&form->text), err);

	if (rc == 0)
		rc = luna_decrypt(demo->session, &form->call, &form->out, err);
	return rc == 0 ? demo_save(demo, form, "Decrypted data", "DECRYPT.TXT", err) : rc;
}

static void ask_signature(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_SIGNATURE, "Select mechanism: ", form);
	ask_text(demo, "Enter data: ", &form->text);
	form->call.data = secret_text(&form->text);
	form->call.len = form->text.len;
	form->call.key = ask_handle(demo, "Enter handle of key");
}

static int sign(struct demo *demo, struct form *form, struct error *err)
{
	int rc = luna_sign(demo->session, &form->call, &form->out, err);

	return rc == 0 ? demo_save(demo, form, "Signature", SIGNATURE_FILE, err) : rc;
}

static int verify(struct demo *demo, struct form *form, struct error *err)
{
	int rc = file_read(SIGNATURE_FILE, FILE_MAX, &form->in, err);

	return rc == 0 ? luna_verify(demo->session, &form->call, &form->in, err) : rc;
}

static void ask_hash(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_HASH, "Select mechanism: ", form);
	ask_text(demo, "Enter name of file: ", &form->text);
}

static int hash_file(struct demo *demo, struct form *form, struct error *err)
{
	int rc = demo_read_files(form, secret_text(&form->text), err);

	if (rc == 0)
		rc = luna_digest(demo->session, &form->call, &form->out, err);
	return rc == 0 ? demo_save(demo, form, "Digest", "DIGEST.HSH", err) : rc;
}

const struct entry data_entries[] = {
    {40, "Encrypt File", ask_cipher, encrypt_file},
    {41, "Decrypt File", ask_cipher, decrypt_file},
    {42, "Sign", ask_signature, sign},
    {43, "Verify", ask_signature, verify},
    {44, "Hash File", ask_hash, hash_file},
    {0},
};
