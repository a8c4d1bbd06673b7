/*
 * Carries the signing keys that localhsm generated for users (see localhsm/kept-key.h) in a
 * snapshot. The keys' part of the file is a sequence of private keys in PKCS #8 form, each preceded
 * by its length. It has no names or paths: the registered public keys say whose key each one is.
 */
#ifndef LOCALHSM_ESTATE_SNAPSHOT_SIGNING_KEYS_H
#define LOCALHSM_ESTATE_SNAPSHOT_SIGNING_KEYS_H

#include "base/attributes.h"

struct error;
struct file_owner;
struct secret;
struct store;

/* Appends the keys that are registered on an HSM or in a backup, and saved with the estate. */
MUST_CHECK int signing_keys_pack(struct store *store, struct secret *packed, struct error *err);
/* Saves the packed keys that the directory 'home' lacks. 'store' is the snapshot's database. */
MUST_CHECK int signing_keys_unpack(struct store *store, const struct secret *packed,
    const char *home, const struct file_owner *owner, struct error *err);

#endif
