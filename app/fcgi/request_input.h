/* The verdict on a request's input (wire/input.h): a refusal, or warnings, which are sent as
 * Queen-Warning headers and logged. */
#ifndef FCGI_REQUEST_INPUT_H
#define FCGI_REQUEST_INPUT_H

#include "fcgi/request.h"

/* The router calls these around a handler. False: the body has a Content-Encoding that cannot be
 * read, and the request was answered. */
[[nodiscard]] bool request_input_begin(struct request *r);
void request_input_end(void);

/* Adds a warning at any time before the answer. It must hold no payload and no secret. */
void request_warn(struct request *r, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The same for input that is ignored. Call it only while the request has changed nothing, because
 * the next request_input_accept() refuses a strict request. */
void request_ignore(struct request *r, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Whether the request has Prefer: handling=strict. */
bool request_is_strict(const struct request *r);

/* Stands between reading a request and acting on it. False: it has input that must not be ignored,
 * and was answered. admin_call_start() calls it, so only a route with other work has to. */
[[nodiscard]] bool request_input_accept(struct request *r);

/* Answers at once as input_refuse() would, for a fault that shows only after the handler. The
 * request must have changed nothing. */
void request_input_refuse(struct request *r, const char *reason);

/* For request_answer(): the same check for a handler that answers at once, and so has started no
 * work. True: the body was replaced with the error of a 400. */
bool request_input_overrules(struct request *r, int status, struct buf *body);

/* For request_answer(): adds the headers and writes the log lines. */
void request_input_report(struct request *r, int status);

#endif
