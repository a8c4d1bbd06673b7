/* This file creates, copies, and frees the state of the provider's operations. */
#include "libraries/openssl/provider.h"

#include <stdlib.h>

struct operation *operation_new(enum kind kind, void *wrapped, void (*free_software)(void *))
{
	struct operation *operation = wrapped ? malloc(sizeof(*operation)) : NULL;

	if (operation)
		*operation = (struct operation){kind, wrapped, free_software};
	else if (wrapped)
		free_software(wrapped);
	return operation;
}

static bool copy_message(struct operation *to, const struct operation *from)
{
	if (from->hash) {
		to->hash = EVP_MD_CTX_new();
		return to->hash && EVP_MD_CTX_copy_ex(to->hash, from->hash);
	}
	bytes_append(&to->message, bytes_text(&from->message), from->message.len);
	return !bytes_failed(&to->message);
}

struct operation *operation_copy(const struct operation *operation, void *wrapped)
{
	struct operation *copy = operation_new(operation->kind, wrapped, operation->free_software);

	if (!copy || !copy_message(copy, operation)) {
		operation_free(copy);
		return NULL;
	}
	copy->is_in_hsm = operation->is_in_hsm;
	copy->reference = operation->reference;
	copy->signature_max = operation->signature_max;
	return copy;
}

static void forget_message(struct operation *operation)
{
	EVP_MD_CTX_free(operation->hash);
	operation->hash = NULL;
	bytes_wipe(&operation->message);
}

void operation_free(void *data)
{
	struct operation *operation = data;

	if (!operation)
		return;
	operation->free_software(operation->software);
	forget_message(operation);
	free(operation);
}

void *operation_software(const struct operation *operation)
{
	return operation ? operation->software : NULL;
}

void *operation_begin(struct operation *operation, const struct provided_key *key)
{
	forget_message(operation);
	if (!key)
		return NULL;
	operation->is_in_hsm = key->is_in_hsm;
	operation->reference = key->reference;
	operation->signature_max = key->signature_max;
	return key->software;
}
