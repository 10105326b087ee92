/* Strays: fields and query parameters that a route does not read, although they were meant for it.
 *
 * An unread name is a stray if it is, or nearly is (wire/near_miss.h), a name that the route reads
 * anywhere in the request, or one that it lacks. A stray refuses the request, unless its value is
 * empty or repeats the one that is read. Every other unread name is foreign.
 *
 * The readers of json_field.h and uri.h report the names, so a route needs no code for this. */
#ifndef WIRE_STRAY_H
#define WIRE_STRAY_H

#include "wire/input.h"
#include "wire/json.h"

/* Bits of a set: names that a client may expect a route to read. */
enum stray_lack {
    STRAY_APPEND = 1 << 0,  /* a pushed item's conditions, its flow and its uniqueKey */
    STRAY_WHERE = 1 << 1,   /* a filter of messages; even empty text is a stray */
    STRAY_ADDRESS = 1 << 2, /* queue and partition, which are the path's first two names */
    STRAY_DELAY = 1 << 3,   /* delaySeconds and deliverAt */
};

/* Starts the search for the current input. `path` has the path's names, until stray_end(). */
void stray_begin(unsigned lacks, const struct slice *path);

/* Report what the route reads. The names must last until stray_end(). */
void stray_know_name(const char *name);
void stray_know_fields(const struct json_field *fields, size_t count);

/* Reports a member of an object that is none of the fields picked from it. */
void stray_consider(struct json_value object, const struct json_field *fields, size_t count,
                    struct slice name, struct json_value value);

/* Ends the search, if it is the input's, and refuses the input if it has a stray. */
void stray_end(struct input *input, struct slice body);

#endif
