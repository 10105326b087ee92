/* Stray conditions: those that a client has misspelled, or sent where the route does not read them.
 *
 * An unread field or query parameter is a stray if it has the name of one of the call's conditions,
 * ignoring letter case, '_' and '-', and its value restricts something. A stray is never lost:
 *
 * - It covers the object that holds it, and the objects inside. One in the query covers them all.
 * - A covered object is a reader if the route picks the condition from it.
 * - The stray is obeyed if its meaning is plain: the readers without a value of their own get it.
 * - It is ignored with a warning if a reader has the same value.
 * - Otherwise the request is refused.
 *
 * json_field.h finds and offers strays, so a route only lists its conditions. It must finish the
 * objects inside one object before it picks from an object outside. */
#ifndef WIRE_STRAY_H
#define WIRE_STRAY_H

#include "wire/input.h"
#include "wire/json.h"

/* Bits of a set. stray.c has their names and rules. */
enum stray_kind {
    STRAY_OFFSET = 1 << 0, /* expectedOffset, expectedPartitionId and previousTs */
    STRAY_STATUS = 1 << 1, /* of an ack */
    STRAY_WHERE = 1 << 2,
    STRAY_LEASES = 1 << 3, /* requiredLeases */
    STRAY_KV = 1 << 4,     /* expect, required, min and max */
    STRAY_REPLAY = 1 << 5, /* onlyFailedGroup */
    STRAY_MODE = 1 << 6,   /* of configure */
};

/* Whether a member with this name, and this text as its value, would be a stray of these kinds. */
bool stray_fits(unsigned kinds, struct slice name, struct slice text);

/* Sets the call's conditions, and finds the strays in the query. `lacks` are conditions that a
 * client may expect, but that the route never reads. */
void stray_begin(struct input *input, unsigned reads, unsigned lacks);

enum stray_verdict {
    STRAY_NONE,    /* the member is no stray */
    STRAY_HELD,    /* it is offered to readers, and gets its warning later */
    STRAY_REFUSED, /* err is set */
};

/* Judges an unread member of an object. */
enum stray_verdict stray_find(struct input *input, struct slice object, struct slice name,
                              struct json_value value, struct err *err);

/* Gives the strays that cover an object to the fields that were just picked from it. */
void stray_offer(struct input *input, const char *object, const struct json_field *fields,
                 size_t count);

/* Once the request has been read: warns of each stray, or sets input->refusal. */
void stray_end(struct input *input);

#endif
