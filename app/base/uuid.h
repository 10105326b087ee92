/* UUIDs: version 7 minting, text form, parsing (RFC 9562). */
#ifndef BASE_UUID_H
#define BASE_UUID_H

#include "base/err.h"
#include "base/slice.h"

#include <stdint.h>

struct uuid {
    uint8_t bytes[16]; /* network order, as PostgreSQL's uuid in binary */
};

#define UUID_TEXT_SIZE 36 /* without NUL */

/* Mints a version 7 UUID that sorts after all that this process minted before: the wall-clock time
 * (RFC 9562, section 6.2, method 3), then 56 bits from getrandom(2). The clients' stream runners
 * sort a batch by createdAt and id, so the ids of one push must ascend. Not for use by several
 * threads at once. */
struct uuid uuid_v7(void);

/* The same without an order inside a millisecond, and with 74 random bits. For lease ids, which are
 * bearer tokens. */
struct uuid uuid_v7_secret(void);

/* Lower case, dashes, no NUL: exactly UUID_TEXT_SIZE bytes. */
void uuid_format(const struct uuid *u, char out[UUID_TEXT_SIZE]);

/* Accepts only the 36-character dashed form, either letter case. */
MUST_CHECK bool uuid_read(struct slice text, struct uuid *out);

static inline bool uuid_equal(const struct uuid *a, const struct uuid *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

#endif
