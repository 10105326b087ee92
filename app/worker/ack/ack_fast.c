/* The fast path: a recognised whole batch becomes one positional advance, through the flusher or by
 * this worker itself. PostgreSQL revalidates the lease either way, so a stale entry of the registry
 * is refused there and the group takes the hash path. Other groups that only complete messages go
 * to the flusher with their hashes. */
#include "worker/ack/ack.h"

#include "shm/registry.h"

static struct txn_hash ack_fingerprint(const struct ack_group *g, size_t *distinct)
{
    struct txn_hash *hashes = arena_alloc(request_arena(g->request->r), g->count * sizeof *hashes);
    for (size_t i = 0; i < g->count; i++)
        hashes[i] = g->items[i]->hash;
    return txn_hash_fingerprint(hashes, g->count, distinct);
}

static bool ack_recognise(struct ack_group *g, struct txn_hash fingerprint)
{
    struct worker *w = g->request->w;
    if (!w->settings.ack_registry)
        return false;
    struct registry_batch batch;
    struct uuid key = scope_registry_key(g->pg.job.scope, &g->partition_id);
    if (!registry_take(w->shm, &key, g->request->consumer_group, &g->lease_id, &fingerprint,
                       &batch)) {
        registry_drop(w->shm, &key, g->request->consumer_group, &g->lease_id);
        return false;
    }
    g->batch_end = batch.batch_end;
    g->message_count = batch.message_count;
    g->conflated = batch.conflated;
    g->queue = batch.queue;
    return true;
}

void ack_group_start(struct ack_group *g)
{
    struct worker *w = g->request->w;
    size_t distinct = 0;
    if (g->all_completed && g->lease_is_minted && ack_recognise(g, ack_fingerprint(g, &distinct))) {
        WORKER_COUNT(w, ack_registry_hits, 1);
        if (!w->settings.ack_fusion || !ack_pipe_send(g))
            ack_positional_start(g);
        return;
    }
    WORKER_COUNT(w, ack_registry_misses, 1);
    /* An id that is named twice may mean two messages, which only the full procedure resolves. */
    g->by_hash = w->settings.ack_fusion && distinct == g->count;
    if (!g->by_hash || !ack_pipe_send(g))
        ack_hash_start(g);
}
