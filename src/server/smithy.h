/* The bodies of Smithy RPC v2 CBOR, as a struct api_codec needs them. */
#ifndef LOCALHSM_SERVER_SMITHY_H
#define LOCALHSM_SERVER_SMITHY_H

#include <stddef.h>

struct api_shape;
struct bytes;
struct json;

#define SMITHY_DEPTH_MAX 32
/* Data items of a body: one byte of CBOR can become a node of a hundred. */
#define SMITHY_ITEMS_MAX 10000
#define SMITHY_TAG_TIMESTAMP 1

/*
 * Gives the tree that the same input has in JSON, without the members that the shape lacks. It
 * allocates nothing until it has found the whole body well formed and within the limits. NULL on
 * failure, with a reason such as "CBOR at offset 7: the body ends within this item".
 */
struct json *smithy_read(
    const struct bytes *body, const struct api_shape *shape, char *reason, size_t reason_size);
void smithy_write(const struct json *value, struct bytes *out);

#endif
