/* Passes over the plain bytes of a JSON string, 16 at a time. For the reader and the writer. */
#ifndef WIRE_JSON_FIND_H
#define WIRE_JSON_FIND_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The first quote or backslash at or behind p, or `end`. Unless the text is `valid`, a control
 * character or a byte above 0x7f also ends the search. Both are below ' ' as signed bytes. */
[[gnu::always_inline]] static inline const char *json_find(const char *p, const char *end,
                                                           bool valid)
{
    typedef signed char block [[gnu::vector_size(16)]];
    for (; end - p >= (ptrdiff_t)sizeof(block); p += sizeof(block)) {
        block bytes;
        uint64_t halves[2];
        memcpy(&bytes, p, sizeof bytes);
        block found = (bytes == '"') | (bytes == '\\');
        if (!valid)
            found |= bytes < ' ';
        memcpy(halves, &found, sizeof halves);
        if (halves[0] != 0)
            return p + __builtin_ctzll(le64toh(halves[0])) / 8;
        if (halves[1] != 0)
            return p + 8 + __builtin_ctzll(le64toh(halves[1])) / 8;
    }
    while (p < end && *p != '"' && *p != '\\' && (valid || (signed char)*p >= ' '))
        p++;
    return p;
}

#endif
