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

/* Mints a version 7 UUID: 48 bits of wall-clock milliseconds, then 74 bits from getrandom(2). Lease
 * ids are bearer tokens, so the random part must not be guessable. Not for use by several threads
 * at once. */
struct uuid uuid_v7(void);

/* For message ids: one that sorts after all that this process minted before (RFC 9562, section 6.2,
 * method 3). The clients' stream runners sort a batch by createdAt and id. Its time stays ahead
 * after the clock steps back, so it cannot be a request id, whose age SQL reads. The ids of one
 * millisecond share their random bits, which a segment then stores only once. So it is no secret. */
struct uuid uuid_v7_ordered(void);

/* Lower case, dashes, no NUL: exactly UUID_TEXT_SIZE bytes. */
void uuid_format(const struct uuid *u, char out[UUID_TEXT_SIZE]);

/* Accepts only the 36-character dashed form, either letter case. */
[[nodiscard]] bool uuid_read(struct slice text, struct uuid *out);

static inline bool uuid_equal(const struct uuid *a, const struct uuid *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

#endif
