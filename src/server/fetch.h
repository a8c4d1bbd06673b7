/*
 * Declares a minimal HTTP/1.0 client for calling an emulator. It doesn't support TLS, proxies, or
 * redirects.
 */
#ifndef LOCALHSM_SERVER_FETCH_H
#define LOCALHSM_SERVER_FETCH_H

struct bytes;

#define FETCH_SCHEME "http://"

/*
 * Sends a POST request, and appends the whole response to 'response' regardless of its status.
 * 'url' must start with FETCH_SCHEME, and each line in 'headers' must end with CRLF. Returns NULL
 * on success, or a description of the failure.
 */
const char *fetch_post(
    const char *url, const char *headers, const char *body, struct bytes *response);

#endif
