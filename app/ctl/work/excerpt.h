/* The part of a handler's output that becomes the job's error. */
#ifndef CTL_WORK_EXCERPT_H
#define CTL_WORK_EXCERPT_H

#include "ctl/work/job.h"
#include "ctl/work/secrets.h"

/* Both ends of one output, in bounded memory. Starts zeroed. */
struct excerpt {
    struct buf text;
    size_t gap; /* the position where bytes are missing; 0 = none are */
};

void excerpt_add(struct excerpt *excerpt, struct slice more);

/* Call it after the last excerpt_add(). */
void excerpt_hide(struct excerpt *excerpt, const struct secrets *secrets);

/* Replaces an HTML page by its text, and puts the message of a JSON error in front. Call it after
 * excerpt_hide(). */
void excerpt_decode(struct excerpt *excerpt, const struct secrets *secrets);

/* The same for a command, whose JSON may be ordinary output, and which may crash after printing a
 * page. So it decodes only a page without an exception. */
void excerpt_decode_output(struct excerpt *excerpt, const struct secrets *secrets);

/* Appends to the job's error the exception's line, the start and the end. `lesser` may be NULL; it
 * gets the room that `chief` leaves. */
void excerpt_quote(struct job *job, const struct excerpt *chief, const struct excerpt *lesser);

void excerpt_free(struct excerpt *excerpt);

#endif
