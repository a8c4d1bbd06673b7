/*
 * This header declares the functions that convert between object handles and object IDs.
 *
 * The application sees handles, which are valid in one process from C_Initialize to C_Finalize. The
 * rest of the library uses persistent object IDs. For a key, the ID is the 'key-reference' value
 * that cloudhsm-cli displays. For certificate IDs, see certificate-store.h.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_HANDLE_H
#define LOCALHSM_LIBRARIES_PKCS11_HANDLE_H

#include "libraries/pkcs11/module.h"

/* Initializes an empty handle table. C_Initialize calls this function. */
struct result handles_open(void);
void handles_close(void);

/*
 * Sets *handle to the handle for an object that the application has found or created. The same
 * object always gets the same handle.
 */
struct result handle_issue(
    const struct session *session, uint64_t object, CK_OBJECT_HANDLE *handle);
/* Works like handle_issue(), and also records a fingerprint of the object's contents. */
struct result handle_bind(
    const struct session *session, uint64_t object, uint32_t fingerprint, CK_OBJECT_HANDLE *handle);
/* Returns true if handle_bind() last recorded a different fingerprint for the object. */
bool handle_is_stale(size_t slot, uint64_t object, uint32_t fingerprint);
/*
 * Replaces the application's handle in *handle with the object's ID. Returns 'code' if the handle
 * is invalid. Success doesn't guarantee that the object exists.
 */
struct result handle_resolve(const struct session *session, CK_OBJECT_HANDLE *handle, CK_RV code);
/* Returns true if the application has a handle for the object. */
bool handle_is_known(size_t slot, uint64_t object);
/* Returns the handle by which the application knows the object, for use in log messages. */
CK_OBJECT_HANDLE handle_for_log(uint64_t object);
/* Removes the handle of an object that has been destroyed. */
void handle_forget(size_t slot, uint64_t object);

#endif
