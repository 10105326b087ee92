/* Writing answers through libfcgi. Private to app/fcgi. */
#ifndef FCGI_ANSWER_H
#define FCGI_ANSWER_H

#include "fcgi/channel.h"

/* I/O thread. Writes what is left of a large answer as far as the socket has room, and finishes
 * the request after the last byte: IO_DONE or IO_BLOCKED. */
[[nodiscard]] enum io_result answer_write(struct channel *c);

/* Engine: the answer was written, or its connection is closed. */
void answer_free(struct channel *c);

#endif
