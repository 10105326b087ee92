/* UUIDs. libuuid formats and parses them; Debian 12's has no version 7, so they are minted here. */
#include "base/uuid.h"

#include "base/clock.h"

#include <sys/random.h>
#include <uuid/uuid.h>

struct uuid uuid_v7(void)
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
    uint64_t ms = (uint64_t)clock_wall_us() / 1000u;
    for (int i = 0; i < 6; i++)
        u.bytes[i] = (uint8_t)(ms >> (40 - 8 * i));
    left -= 10;
    memcpy(u.bytes + 6, pool + left, 10);
    u.bytes[6] = (uint8_t)(0x70u | (u.bytes[6] & 0x0fu));
    u.bytes[8] = (uint8_t)(0x80u | (u.bytes[8] & 0x3fu));
    return u;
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
