/* Segments to be as parameters of a statement, and what this host remembers of them once they are
 * committed. For the push flush and for transactions. */
#include "worker/push/push_bind.h"

static void bind_blobs(struct worker *w, const struct push_group *groups, size_t count,
                       struct pg_params *params)
{
    pg_array_begin(params, PG_BYTEA);
    for (size_t i = 0; i < count; i++) {
        const struct push_group *g = &groups[i];
        for (size_t k = 0; k < g->count; k++) {
            const struct push_item *item = g->items[k];
            struct frame frame = {.message_id = item->message_id,
                                  .transaction_id = item->transaction_id,
                                  .payload = item->payload};
            segment_append(w->packer, &frame);
        }
        pg_array_bytes(params, segment_finish(w->packer));
    }
    pg_array_end(params);
}

/* The hashes of a segment, one after the other, in the scratch buffer. */
static struct slice group_hashes(const struct push_group *g, struct buf *hashes)
{
    buf_clear(hashes);
    buf_reserve(hashes, g->count * TXN_HASH_SIZE);
    for (size_t k = 0; k < g->count; k++)
        buf_put(hashes, g->items[k]->hash.bytes, TXN_HASH_SIZE);
    return buf_slice(hashes);
}

static const struct txn_hash *hashes_in(struct slice bytes)
{
    return (const struct txn_hash *)(const void *)bytes.p;
}

/* Appends the suspects to w->suspects. */
static struct dedup_vouch group_vouch(struct worker *w, const struct push_group *group)
{
    if (!w->settings.dedup_cache)
        return (struct dedup_vouch){.from = 0, .upto = -1};
    struct dedup_vouch vouch =
        dedup_ask(w->shm, group->queue, group->partition,
                  hashes_in(group_hashes(group, &w->hashes)), group->count, &w->suspects);
    WORKER_COUNT(w, dedup_lookups, group->count);
    return vouch;
}

struct dedup_vouch push_vouch(struct worker *w, const struct push_group *group)
{
    w->suspects.count = 0;
    struct dedup_vouch vouch = group_vouch(w, group);
    return vouch.suspects == 0 ? vouch : (struct dedup_vouch){.from = 0, .upto = -1};
}

static void bind_counts(const struct push_group *groups, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT4, count, (int32_t)groups[i].count);
}

static void bind_hashes(struct worker *w, const struct push_group *groups, size_t count,
                        struct pg_params *params)
{
    PG_ARRAY(params, PG_BYTEA, count, group_hashes(&groups[i], &w->hashes));
}

void push_bind_segments(struct worker *w, const struct push_group *groups, size_t count,
                        struct pg_params *params)
{
    bind_counts(groups, count, params);
    bind_hashes(w, groups, count, params);
    bind_blobs(w, groups, count, params);
}

void push_bind(struct worker *w, const struct push_group *groups, size_t count,
               struct pg_params *params, struct dedup_vouch *vouches)
{
    PG_ARRAY(params, PG_TEXT, count, groups[i].queue);
    PG_ARRAY(params, PG_TEXT, count, groups[i].partition);
    bind_counts(groups, count, params);
    bind_hashes(w, groups, count, params);
    w->suspects.count = 0;
    for (size_t i = 0; i < count; i++) {
        w->suspects.segment = (int32_t)i + 1;
        vouches[i] = group_vouch(w, &groups[i]);
        WORKER_COUNT(w, dedup_suspects, vouches[i].suspects);
    }
    dedup_put_upto(vouches, count, params);
    bind_blobs(w, groups, count, params);
}

void push_note(struct worker *w, const struct push_group *group, const struct dedup_vouch *vouch,
               struct dedup_news *news)
{
    if (!w->settings.dedup_cache)
        return;
    news->stored = group_hashes(group, &w->hashes);
    dedup_note(w->shm, group->queue, group->partition, vouch, news);
}
