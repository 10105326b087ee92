/* Cuts the input of queenctl push into JSON values. It holds one value at a time. */
#ifndef CTL_REMOTE_PUSH_INPUT_H
#define CTL_REMOTE_PUSH_INPUT_H

#include "base/buf.h"
#include "wire/json.h"
#include "wire/text_decoder.h"

enum { VALUE_MAX_BYTES = 192 << 20 }; /* the highest body limit that a broker can have */

struct push_input {
    int fd;
    long long from_line; /* earlier lines may be malformed */
    /* Called before each read, which may block. False ends the input with INPUT_FAILED. */
    bool (*before_read)(void *context);
    void (*after_array)(void *context); /* called when the outermost array has ended */
    void *context;

    /* Private; zero at first. */
    struct text_decoder decoder;
    struct buf text;
    size_t at;              /* the first byte of `text` that is not consumed */
    long long line, column; /* of that byte, from 0 */
    long long array_line;   /* where the open array began, from 1; 0 = none is open */
    long long elements;     /* of that array so far */
    bool conditional;       /* as in struct input_value */
    enum { AFTER_BRACKET, AFTER_VALUE, AFTER_COMMA } after; /* what came last in that array */
    bool ended, failed;
    struct err failure;
};

struct input_value {
    struct json_value json; /* valid until the next call */
    long long line, last_line;
    long long element; /* its place in an array, from 1; 0 outside of one */
    /* Some element of that array has an expectedOffset. The search for one covers the first 16 MiB,
     * and waits at most a second for them. */
    bool conditional;
};

enum input_status {
    INPUT_VALUE,
    INPUT_END,
    INPUT_FAILED, /* out->line is set, and err says why */
};

/* The next line that is not blank, from from_line on. */
enum input_status push_input_line(struct push_input *in, struct input_value *out, struct err *err);

/* The next value in any layout. An array yields its elements. Values before from_line are returned
 * too, because only the caller knows how many items each holds. */
enum input_status push_input_value(struct push_input *in, struct input_value *out, struct err *err);

void push_input_free(struct push_input *in);

#endif
