/* Copies one output of a command to the worker's own. */
#ifndef CTL_WORK_OUTPUT_H
#define CTL_WORK_OUTPUT_H

#include "base/buf.h"

struct output {
    int fd;
    bool by_line;       /* other commands write there too */
    bool in_line;       /* the last byte added was no newline */
    bool locked;        /* no other command writes until `pending` is empty */
    struct buf begun;   /* the start of a line, or of a character for a terminal */
    struct buf pending; /* what is still to be written */
};

/* Call it once, before any output is written. */
void output_prepare(void);

/* Adds bytes to what is pending, escaped if they go to a terminal. No bytes mean the end. */
void output_add(struct output *output, struct slice bytes);

/* Writes what is pending, for about `ms` at most. False if the rest waits for the reader. After an
 * error it is dropped. Repeat the call until it returns true. */
[[nodiscard]] bool output_flush(struct output *output, int ms);

void output_free(struct output *output);

#endif
