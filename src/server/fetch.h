/* One request to a server beside this one, in HTTP/1.0 without TLS, proxies or redirections. */
#ifndef LOCALHSM_SERVER_FETCH_H
#define LOCALHSM_SERVER_FETCH_H

struct bytes;

#define FETCH_SCHEME "http://"

/*
 * url begins with FETCH_SCHEME, and each of the headers ends with CRLF. Appends the whole response,
 * whatever its status. Returns NULL, or why there is no response.
 */
const char *fetch_post(
    const char *url, const char *headers, const char *body, struct bytes *response);

#endif
