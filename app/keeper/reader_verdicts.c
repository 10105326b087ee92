/* A plain list, because only large messages have entries. */
#include "keeper/reader_verdicts.h"

#include "base/clock.h"

#include <stdlib.h>

/* By then another host has judged the message, or it is deleted. */
enum { UNUSED_MS = 3'600'000 };

struct verdicts_entry {
    struct verdicts_key key;
    struct where_verdicts verdicts;
    uint64_t kept_ms;
};

static bool key_equal(const struct verdicts_key *a, const struct verdicts_key *b)
{
    return a->group_id == b->group_id && a->condition_hash == b->condition_hash &&
           a->offset == b->offset && uuid_equal(&a->partition_id, &b->partition_id) &&
           uuid_equal(&a->message_id, &b->message_id);
}

struct where_verdicts reader_verdicts_take(struct reader_verdicts *all,
                                           const struct verdicts_key *key)
{
    struct where_verdicts found = {0};
    uint64_t now_ms = clock_mono_ms();
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct verdicts_entry *entry = &all->entries[i];
        if (key_equal(&entry->key, key))
            found = entry->verdicts;
        else if (now_ms < entry->kept_ms + UNUSED_MS)
            all->entries[kept++] = *entry;
    }
    all->count = kept;
    return found;
}

void reader_verdicts_keep(struct reader_verdicts *all, const struct verdicts_key *key,
                          struct where_verdicts verdicts)
{
    all->entries = mem_realloc(all->entries, (all->count + 1) * sizeof *all->entries);
    all->entries[all->count++] = (struct verdicts_entry){*key, verdicts, clock_mono_ms()};
}

void reader_verdicts_free(struct reader_verdicts *all)
{
    free(all->entries);
    *all = (struct reader_verdicts){0};
}
