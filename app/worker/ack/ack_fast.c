/* The fast path: a recognised whole batch, or its next messages, become one positional advance,
 * through the flusher or by this worker itself. PostgreSQL revalidates the lease either way, so a
 * stale entry of the registry is refused there and the group takes the hash path. Other groups that
 * only complete messages go to the flusher with their hashes. */
#include "worker/ack/ack.h"

#include "worker/ack/ack_offsets.h"

/* In the order of the request. */
static struct txn_hash *ack_hashes(const struct ack_group *g)
{
    struct txn_hash *hashes = arena_alloc(request_arena(g->call->r), g->count * sizeof *hashes);
    for (size_t i = 0; i < g->count; i++)
        hashes[i] = g->items[i]->hash;
    return hashes;
}

static bool ack_recognise(struct ack_group *g, const struct txn_hash *list)
{
    struct worker *w = g->call->w;
    if (!w->settings.ack_registry)
        return false;
    struct registry_batch batch;
    struct txn_hash fingerprint = txn_hash_fingerprint(list, g->count);
    struct slice hashes = {(const char *)list, g->count * TXN_HASH_SIZE};
    struct uuid key = scope_registry_key(g->pg.job.scope, &g->partition_id);
    if (!registry_take_part(w->shm, &key, g->call->consumer_group, &g->lease_id, &fingerprint,
                            hashes, &batch, &g->part)) {
        registry_drop(w->shm, &key, g->call->consumer_group, &g->lease_id);
        return false;
    }
    g->offsets_differ = !ack_offsets_confirm(g->items, g->count, &batch, &g->part);
    if (g->offsets_differ)
        return false;
    g->whole = g->part.count == batch.message_count;
    g->releases = g->part.upto == batch.batch_end;
    g->single = batch.single;
    g->conflated = batch.conflated;
    g->queue = batch.queue;
    return true;
}

void ack_group_start(struct ack_group *g)
{
    struct worker *w = g->call->w;
    if (g->jobs) { /* their ids name their rows, so the registry is not asked */
        g->by_hash = g->whole = true;
        if (!g->all_completed || g->has_results || !g->lease_is_minted || !w->settings.ack_fusion ||
            !ack_pipe_send(g))
            ack_job_start(g);
        return;
    }
    struct txn_hash *hashes = ack_hashes(g);
    bool plain = g->all_completed && g->lease_is_minted;
    bool recognised = plain && ack_recognise(g, hashes);
    WORKER_COUNT(w, ack_registry_hits, g->whole);
    WORKER_COUNT(w, ack_registry_misses, !g->whole);
    if (recognised) {
        if (!w->settings.ack_fusion || !ack_pipe_send(g))
            ack_positional_start(g);
        return;
    }
    /* An id that is named twice may mean two messages, which only the full procedure resolves. */
    g->by_hash = plain && w->settings.ack_fusion && !g->offsets_differ &&
                 !txn_hashes_repeat(hashes, g->count);
    if (!g->by_hash || !ack_pipe_send(g))
        ack_hash_start(g);
}
