/* The parameters of a batch, its dealings with the dedup index, and its wake-ups. */
#include "keeper/batch_store.h"

#include "pg/result.h"

#include <limits.h>
#include <stdlib.h>

enum { WAKES_MAX = PIPE_BUF / sizeof(struct wake_record) };

void batch_store_init(struct batch_store *store, struct keeper *keeper)
{
    *store = (struct batch_store){.keeper = keeper,
                                  .packer = segment_packer_new((int)keeper->settings.zstd_level)};
}

void batch_store_free(struct batch_store *store)
{
    segment_packer_free(store->packer);
    free(store->vouches);
    free(store->suspects.at);
    buf_free(&store->hashes);
}

void batch_store_bind(struct batch_store *store, struct batch_segment *const *segments,
                      size_t count, const struct uuid *id, bool retry, struct pg_params *params)
{
    bool cache = store->keeper->settings.dedup_cache;
    store->segments = segments;
    store->count = count;
    store->vouches = mem_realloc(store->vouches, count * sizeof *store->vouches);
    store->suspects.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct batch_segment *s = segments[i];
        struct slice hashes = spool_segment_hashes(s, &store->hashes);
        store->suspects.segment = (int32_t)i + 1;
        store->vouches[i] = (struct dedup_vouch){.from = 0, .upto = -1};
        if (cache)
            store->vouches[i] = dedup_ask(store->keeper->shm, s->queue, s->partition,
                                          (const struct txn_hash *)(const void *)hashes.p,
                                          hashes.n / TXN_HASH_SIZE, &store->suspects);
    }
    spool_batch_build(segments, store->vouches, count, store->packer, params);
    pg_param_uuid(params, id);
    pg_param_bool(params, retry);
    dedup_put_from(store->vouches, count, params);
    dedup_put_ids(store->vouches, count, params);
    dedup_put_times(store->vouches, count, params);
    dedup_put_suspects(&store->suspects, params);
    pg_param_int4(params, cache ? DEDUP_TELL_MAX : 0);
}

void batch_store_note(struct batch_store *store, const PGresult *r)
{
    for (int row = 0; row < PQntuples(r); row++) {
        size_t i = (size_t)pg_get_int4(r, row, STORE_ORDINAL) - 1;
        if (i >= store->count)
            die("log_push_multi_v1 answered ordinal %zu of %zu", i + 1, store->count);
        const struct batch_segment *s = store->segments[i];
        struct dedup_news news;
        if (!store->keeper->settings.dedup_cache || !dedup_news_read(r, row, STORE_NEWS, &news))
            continue;
        if (pg_get_int4(r, row, STORE_STATUS) != VERDICT_DUPLICATE)
            news.stored = spool_segment_hashes(s, &store->hashes);
        dedup_note(store->keeper->shm, s->queue, s->partition, &store->vouches[i], &news);
    }
}

void batch_store_wake(struct hints *hints, const struct spool_batch *batch)
{
    struct wake_record records[WAKES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < batch->count; i++) {
        const struct batch_segment *s = batch->segments[i];
        records[count++] =
            (struct wake_record){.queue = table_hash(s->queue, (struct slice){0}),
                                 .partition = table_hash(s->partition, (struct slice){0})};
        if (count == WAKES_MAX || i + 1 == batch->count) {
            hints_wake(hints, records, count);
            count = 0;
        }
    }
}
