/* The parameters of a request. Private to app/fcgi. */
#ifndef FCGI_HEAD_H
#define FCGI_HEAD_H

#include "fcgi/request.h"

/* Fills head from the NULL-terminated "NAME=value" list; the slices point into it. Returns NULL, or
 * what is wrong, fit for an answer with status 400. */
[[nodiscard]] const char *head_parse(char *const *params, struct request_head *head);

/* The value of the parameter that carries this header: HTTP_CONTENT_TYPE for "Content-Type". */
struct slice head_header(char *const *params, const char *name);

/* The request's X-Request-Id, or a new id in the arena if it has no usable one. */
struct slice head_request_id(char *const *params, struct arena *arena);

#endif
