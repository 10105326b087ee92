/* Finds a repeated id in a batch, and calls log_pop_cut_v1. */
#include "worker/pop/deliver/pop_cut.h"

#include "base/logger.h"
#include "worker/pop/deliver/pop_return.h"

enum {
    SLOTS_PER_ID = 2,
    CUT_MS = 2000, /* like a claim, it may end so long after a poll's deadline */
};

PG_STATEMENT(cut_statement, "pop_cut", "select queen.log_pop_cut_v1($1, $2, $3, $4)", PG_UUID_ARRAY,
             PG_INT8_ARRAY, PG_TEXT, PG_TEXT);

void pop_ids_reset(struct pop_ids *ids, size_t most, const struct uuid *lease)
{
    buf_clear(&ids->hashes);
    buf_clear(&ids->slots);
    if (most < 2)
        return;
    size_t bytes = SLOTS_PER_ID * most * sizeof(uint32_t);
    buf_reserve(&ids->slots, bytes);
    memset(ids->slots.p, 0, bytes);
    ids->slots.n = bytes;
    memcpy(&ids->salt, lease->bytes + sizeof *lease - sizeof ids->salt, sizeof ids->salt);
}

/* The salt is the random end of the lease id, so a producer cannot choose ids that collide. */
static size_t first_slot(const struct pop_ids *ids, const struct txn_hash *hash, size_t slots)
{
    uint64_t word;
    memcpy(&word, hash->bytes, sizeof word);
    return (size_t)((word * (ids->salt | 1) >> 32) * slots >> 32);
}

bool pop_ids_add(struct pop_ids *ids, struct slice transaction_id)
{
    struct txn_hash hash = txn_hash_of(transaction_id);
    size_t count = ids->slots.n / sizeof(uint32_t);
    if (count > 0) {
        const struct txn_hash *known = (const struct txn_hash *)(const void *)ids->hashes.p;
        uint32_t *slots = (uint32_t *)(void *)ids->slots.p;
        size_t at = first_slot(ids, &hash, count);
        for (; slots[at] != 0; at = at + 1 < count ? at + 1 : 0)
            if (memcmp(&known[slots[at] - 1], &hash, sizeof hash) == 0)
                return false;
        slots[at] = (uint32_t)pop_ids_count(ids) + 1;
    }
    buf_put(&ids->hashes, &hash, sizeof hash);
    return true;
}

void pop_ids_free(struct pop_ids *ids)
{
    buf_free(&ids->hashes);
    buf_free(&ids->slots);
}

/* In the request's arena. */
struct shortening {
    struct pg_call pg;
    struct pop_caller *caller;
    struct slice group, lease;
    struct pop_cut *cuts;
    size_t count;
    struct pop_return *leases;
    struct pop_result result;
    bool is_poll;
};

static void shortening_build(struct pg_job *job, struct pg_params *params)
{
    const struct shortening *s = TABLE_OWNER(job, struct shortening, pg.job);
    PG_ARRAY(params, PG_UUID, s->count, &s->cuts[i].partition);
    PG_ARRAY(params, PG_INT8, s->count, s->cuts[i].end);
    pg_param_text(params, s->group);
    pg_param_text(params, s->lease);
}

/* A stream's cycle commits its whole lease, so nothing is delivered under one that is too long. */
static void shortening_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct shortening *s = TABLE_OWNER(job, struct shortening, pg.job);
    struct pop_result result = s->result; /* the answer frees the arena */
    if (outcome->status == PG_DONE) {
        pop_return_free(s->leases);
    } else {
        logger_warn("pop", "cannot shorten a lease: %s", outcome->text);
        pop_return_send(s->leases);
        result = (struct pop_result){.outcome = s->is_poll ? POP_EMPTY : POP_UNAVAILABLE};
    }
    s->caller->done(s->caller, &result);
}

void pop_cut_send(const struct pop_call *call, struct slice cuts, struct pop_return *leases,
                  const struct pop_result *result)
{
    struct worker *w = call->w;
    struct arena *arena = request_arena(call->client);
    struct shortening *s = arena_alloc(arena, sizeof *s);
    *s = (struct shortening){
        .caller = call->caller,
        .group = arena_copy(arena, call->attempt.target.group),
        .lease = arena_copy(arena, pop_call_lease(call)),
        .cuts = memcpy(arena_alloc(arena, cuts.n), cuts.p, cuts.n),
        .count = cuts.n / sizeof(struct pop_cut),
        .leases = leases,
        .result = *result,
        .is_poll = call->request->wait,
    };
    request_unpark(call->client);
    pg_call_init(&s->pg, w->loop, w->ack_lane, loop_now_ms(w->loop) + CUT_MS);
    pg_call_run(&s->pg, &cut_statement, shortening_build, shortening_done);
}
