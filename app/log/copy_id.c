/* The form must not change, or a seek back would copy a message a second time. */
#include "log/copy_id.h"

#include "base/name_limits.h"

#include <string.h>

enum {
    SUFFIX_BYTES = 1 + UUID_TEXT_SIZE,
    KEPT_MAX_BYTES = TRANSACTION_ID_MAX_BYTES - SUFFIX_BYTES
};

static bool is_continuation_byte(char c)
{
    return ((unsigned char)c & 0xc0) == 0x80;
}

bool copy_id_is_extended(struct slice id, const struct uuid *message_id)
{
    char suffix[SUFFIX_BYTES] = {'~'};
    uuid_format(message_id, suffix + 1);
    return id.n >= SUFFIX_BYTES && memcmp(id.p + id.n - SUFFIX_BYTES, suffix, SUFFIX_BYTES) == 0;
}

struct slice copy_id_make(struct arena *arena, struct slice id, const struct uuid *message_id)
{
    if (copy_id_is_extended(id, message_id))
        return id;
    size_t kept = id.n < KEPT_MAX_BYTES ? id.n : KEPT_MAX_BYTES;
    while (kept > 0 && kept < id.n && is_continuation_byte(id.p[kept]))
        kept--;
    char *made = arena_alloc(arena, kept + SUFFIX_BYTES);
    if (kept > 0)
        memcpy(made, id.p, kept);
    made[kept] = '~';
    uuid_format(message_id, made + kept + 1);
    return (struct slice){made, kept + SUFFIX_BYTES};
}
