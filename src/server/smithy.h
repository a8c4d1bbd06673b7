/*
 * Converts between Smithy RPC v2 CBOR bodies and JSON trees. These functions implement a struct
 * api_codec.
 */
#ifndef LOCALHSM_SERVER_SMITHY_H
#define LOCALHSM_SERVER_SMITHY_H

#include <stddef.h>

struct api_shape;
struct bytes;
struct json;

#define SMITHY_DEPTH_MAX 32
/*
 * Maximum number of CBOR items in a body. This limits memory use, because one byte of CBOR can
 * become a JSON node of about 100 bytes.
 */
#define SMITHY_ITEMS_MAX 10000
#define SMITHY_TAG_TIMESTAMP 1

/*
 * Decodes a CBOR request into the equivalent JSON tree, omitting fields that aren't in 'shape'. The
 * whole body is checked for syntax errors and size limits before any memory is allocated. On
 * failure, returns NULL and writes the problem and its byte offset to 'reason'.
 */
struct json *smithy_read(
    const struct bytes *body, const struct api_shape *shape, char *reason, size_t reason_size);
/* Appends the CBOR encoding of a JSON tree to 'out'. */
void smithy_write(const struct json *value, struct bytes *out);

#endif
