/* Prints the worker's lines in a thread of its own, so that an unread pipe delays no renewal. */
#ifndef CTL_WORK_PRINTER_H
#define CTL_WORK_PRINTER_H

#include "base/buf.h"

enum printer_stream { PRINTER_OUT, PRINTER_ERR, PRINTER_STREAMS };

/* Returns 0, or the error number. */
[[nodiscard]] int printer_open(void);

/* Returns when everything is printed. */
void printer_close(void);

/* Escapes the line and ends it. Never waits for the reader. */
void printer_add(enum printer_stream stream, struct slice line);

/* Whether so much is unprinted that no further job should be fetched. */
bool printer_is_behind(void);

#endif
