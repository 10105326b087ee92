/* Sends the warnings about a request's input (wire/input.h) as Queen-Warning headers and logs them.
 */
#ifndef FCGI_REQUEST_INPUT_H
#define FCGI_REQUEST_INPUT_H

#include "fcgi/request.h"

/* The router calls these around a handler. False: the body has a Content-Encoding that cannot be
 * read, and the request was answered. */
MUST_CHECK bool request_input_begin(struct request *r);
void request_input_end(void);

/* Adds a warning at any time before the answer. It must hold no payload and no secret. */
void request_warn(struct request *r, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* For request_answer(): adds the headers and writes the log lines. */
void request_input_report(struct request *r, int status);

#endif
