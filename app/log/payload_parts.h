/* Takes a stored payload apart into its content and its attributes. */
#ifndef LOG_PAYLOAD_PARTS_H
#define LOG_PAYLOAD_PARTS_H

#include "log/attributes.h"
#include "log/frame.h"

/* It points into the frame and into itself, so do not copy it. */
struct payload {
    struct slice content; /* JSON, or an envelope */
    bool encrypted;
    struct attributes attributes;
    char trace_text[UUID_TEXT_SIZE + 2];
};

/* For bytes that are stored outside a segment, pass a frame that has only its payload set. */
void payload_open(const struct frame *frame, struct payload *out);

/* Writes an id as the JSON string of an attribute. */
struct slice payload_quote_id(const struct uuid *id, char text[UUID_TEXT_SIZE + 2]);

#endif
