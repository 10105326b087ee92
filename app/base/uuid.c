/* UUIDs. libuuid formats and parses them; Debian 12's has no version 7, so they are minted here. */
#include "base/uuid.h"

#include "base/clock.h"

#include <sys/random.h>
#include <uuid/uuid.h>

/* The sequence of an ordered id is the time in milliseconds with this many binary places. That is
 * finer than a process can mint, so counting up does not run ahead of the clock. */
#define FRACTION_BITS 18

static void uuid_set_ms(struct uuid *u, uint64_t ms)
{
    for (int i = 0; i < 6; i++)
        u->bytes[i] = (uint8_t)(ms >> (40 - 8 * i));
}

static struct uuid uuid_random_at(uint64_t ms)
{
    /* The pool is refilled by the kernel, 256 ids a call, so minting costs no system call of its
     * own. Bytes are used once. */
    static uint8_t pool[10 * 256];
    static size_t left = 0;
    if (left == 0) {
        size_t have = 0;
        while (have < sizeof pool) {
            ssize_t n = getrandom(pool + have, sizeof pool - have, 0);
            if (n > 0)
                have += (size_t)n;
        }
        left = sizeof pool;
    }
    struct uuid u;
    uuid_set_ms(&u, ms);
    left -= 10;
    memcpy(u.bytes + 6, pool + left, 10);
    u.bytes[6] = (uint8_t)(0x70u | (u.bytes[6] & 0x0fu));
    u.bytes[8] = (uint8_t)(0x80u | (u.bytes[8] & 0x3fu));
    return u;
}

struct uuid uuid_v7_ordered(void)
{
    static uint64_t sequence = 0, drawn_ms = 0;
    static struct uuid u;
    uint64_t us = (uint64_t)clock_wall_us();
    uint64_t now = ((us / 1000u) << FRACTION_BITS) + ((us % 1000u) << FRACTION_BITS) / 1000u;
    sequence = now > sequence ? now : sequence + 1;
    if (drawn_ms != us / 1000u) {
        drawn_ms = us / 1000u;
        u = uuid_v7();
    }
    uuid_set_ms(&u, sequence >> FRACTION_BITS);
    u.bytes[6] = (uint8_t)(0x70u | ((sequence >> 14) & 0x0fu));
    u.bytes[7] = (uint8_t)(sequence >> 6);
    u.bytes[8] = (uint8_t)(0x80u | (sequence & 0x3fu));
    return u;
}

struct uuid uuid_v7(void)
{
    return uuid_random_at((uint64_t)clock_wall_us() / 1000u);
}

void uuid_format(const struct uuid *u, char out[UUID_TEXT_SIZE])
{
    char text[UUID_STR_LEN];
    uuid_unparse_lower(u->bytes, text);
    memcpy(out, text, UUID_TEXT_SIZE);
}

bool uuid_read(struct slice text, struct uuid *out)
{
    return text.n == UUID_TEXT_SIZE && uuid_parse_range(text.p, text.p + text.n, out->bytes) == 0;
}
