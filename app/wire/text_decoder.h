/* Turns a file or a program's output into UTF-8 without a byte order mark. */
#ifndef WIRE_TEXT_DECODER_H
#define WIRE_TEXT_DECODER_H

#include "base/buf.h"

enum text_encoding { TEXT_UNKNOWN, TEXT_UTF8, TEXT_UTF16_LE, TEXT_UTF16_BE };

/* Starts zeroed. */
struct text_decoder {
    enum text_encoding encoding;
    char held[4]; /* the start of a mark or character that the next bytes complete */
    size_t held_count;
};

/* Replaces the bytes that were appended to `text` at `from`. `last`: no more will come.
 * Only a mark selects UTF-16; any other text keeps its bytes. Invalid UTF-16 becomes invalid UTF-8.
 */
void text_decode(struct text_decoder *decoder, struct buf *text, size_t from, bool last);

#endif
