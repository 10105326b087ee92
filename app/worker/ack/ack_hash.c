/* The hash path: log_ack_by_hash_v1 decides, this file maps its answer back to the items (seed "Ack
 * internals", "The two honesty guarantees"). */
#include "worker/ack/ack.h"

#include "base/logger.h"
#include "fcgi/request_input.h"
#include "pg/result.h"
#include "shm/registry.h"
#include "wire/json.h"
#include "worker/ack/ack_hash_params.h"
#include "worker/ack/ack_letters.h"
#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_restore.h"

PG_STATEMENT(hash_statement, "ack_by_hash",
             "select queen.log_ack_by_hash_v1(queen.scope_partition_v1($1), $2, $3, $4, $5, true,"
             " $6::jsonb), (select q.name from queen.log_queue_of_v1($1) as q)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_BYTEA_ARRAY, PG_TEXT_ARRAY, PG_TEXT);

static void ack_hash_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    pg_param_uuid(params, &g->partition_id);
    pg_param_text(params, g->call->consumer_group);
    pg_param_text(params, g->lease_text);
    PG_ARRAY(params, PG_BYTEA, g->count,
             (struct slice){(const char *)g->items[i]->hash.bytes, TXN_HASH_SIZE});
    PG_ARRAY(params, PG_TEXT, g->count, ack_status_word(g->items[i]->status));
    ack_errors_bind(g, params);
}

struct ack_hash_answer {
    struct json_value ok, error, released, dlq, off, noop, stale, unresolved, dead, conflated, gaps;
    struct json_value letters, redelivered, warning, misplaced;
};

static bool ack_hash_read(struct slice text, struct ack_hash_answer *a, struct err *err)
{
    struct json_value whole;
    const struct json_field fields[] = {{"ok", &a->ok},
                                        {"error", &a->error},
                                        {"leaseReleased", &a->released},
                                        {"dlq", &a->dlq},
                                        {"off", &a->off},
                                        {"noopHashes", &a->noop},
                                        {"staleHashes", &a->stale},
                                        {"unresolvedHashes", &a->unresolved},
                                        {"dlqHashes", &a->dead},
                                        {"conflated", &a->conflated},
                                        {"gaps", &a->gaps},
                                        {"letters", &a->letters},
                                        {"redeliveredHashes", &a->redelivered},
                                        {"warning", &a->warning},
                                        {"misplaced", &a->misplaced}};
    return json_validate(text, &whole, err) &&
           json_pick(whole, fields, sizeof fields / sizeof *fields, err);
}

static void ack_hash_verdicts(struct ack_group *g, const struct ack_hash_answer *a)
{
    struct arena *arena = request_arena(g->call->r);
    struct ack_tokens noop = ack_tokens_read(arena, a->noop);
    struct ack_tokens stale = ack_tokens_read(arena, a->stale);
    struct ack_tokens unresolved = ack_tokens_read(arena, a->unresolved);
    struct ack_tokens dead = ack_tokens_read(arena, a->dead);
    struct ack_tokens redelivered = ack_tokens_read(arena, a->redelivered);
    bool released = a->released.type == JSON_TRUE || a->dlq.type == JSON_TRUE;
    for (size_t i = 0; i < g->count; i++) {
        struct ack_item *item = g->items[i];
        struct txn_hash key = ack_item_key(item);
        if (ack_tokens_have(&unresolved, &key)) {
            item->error = ACK_UNRESOLVABLE;
        } else if (item->status != ACK_COMPLETED && ack_tokens_have(&stale, &key)) {
            item->error = ACK_STALE;
        } else {
            item->noop = item->status == ACK_COMPLETED && ack_tokens_have(&noop, &key);
            item->lease_released = released;
            item->dlq = ack_tokens_have(&dead, &key);
            item->redelivers = item->status == ACK_COMPLETED && ack_tokens_have(&redelivered, &key);
        }
    }
}

void ack_warn(struct request *r, struct json_value warning)
{
    struct slice text;
    if (warning.type == JSON_STRING && json_string(warning, request_arena(r), &text, NULL))
        request_warn(r, "%.*s", SLICE_WHOLE(text));
}

/* SQL refuses a whole group for one of two reasons. */
static enum ack_error ack_hash_refusal(struct json_value error)
{
    return slice_is(error.raw, "\"consumer not found\"") ? ACK_NO_CONSUMER : ACK_INVALID_LEASE;
}

static void ack_hash_done(struct pg_job *job, const struct pg_outcome *outcome);

static void ack_hash_restored(struct pg_call *call, const struct pg_outcome *failure)
{
    if (failure != NULL)
        ack_hash_done(&call->job, failure);
    else
        pg_call_run(call, &hash_statement, ack_hash_build, ack_hash_done);
}

static void ack_hash_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    struct ack_hash_answer a;
    struct err err;
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, ACK_DATABASE_FAILED);
        return;
    }
    if (!ack_hash_read(pg_get_jsonb(outcome->result, 0, 0), &a, &err))
        die("log_ack_by_hash_v1 answered something else than its JSON: %s", err.text);
    if (a.gaps.type == JSON_ARRAY) {
        ack_restore_start(g->call->w, g->call->r, &g->pg, a.gaps.raw, ack_hash_restored);
        return;
    }
    ack_warn(g->call->r, a.warning);
    if (a.misplaced.type == JSON_TRUE)
        request_warn(g->call->r, ACK_OFFSET_IGNORED);
    if (a.ok.type != JSON_TRUE && g->pg.unsettled) {
        /* An earlier try may have released the lease, and others had it since. */
        g->call->outcome = ACK_CALL_UNKNOWN;
        ack_group_done(g);
        return;
    }
    if (a.ok.type != JSON_TRUE) {
        ack_group_fail(g, ack_hash_refusal(a.error));
        return;
    }
    if (!pg_is_null(outcome->result, 0, 1))
        g->queue = table_hash(pg_get_bytes(outcome->result, 0, 1), (struct slice){0});
    ack_hash_verdicts(g, &a);
    int64_t conflated, poison;
    if (json_int64(a.conflated, &conflated) && conflated >= 0 && conflated <= INT32_MAX)
        g->conflated = (int32_t)conflated;
    if (a.dlq.type == JSON_TRUE && json_int64(a.off, &poison)) {
        ack_dead_letter_start(g, poison);
        return;
    }
    if (a.released.type == JSON_TRUE)
        ack_group_released(g, !g->all_completed || g->lease_text.n == 0);
    if (a.letters.type == JSON_ARRAY)
        ack_letters_start_listed(g, a.letters);
    else
        ack_group_done(g);
}

void ack_hash_start(struct ack_group *g)
{
    struct worker *w = g->call->w;
    if (g->jobs) {
        ack_job_start(g);
        return;
    }
    WORKER_COUNT(w, ack_hash, 1);
    g->conflated = -1;
    struct uuid key = scope_registry_key(g->pg.job.scope, &g->partition_id);
    if (w->settings.ack_registry)
        registry_drop(w->shm, &key, g->call->consumer_group,
                      g->lease_is_minted ? &g->lease_id : NULL);
    pg_call_run(&g->pg, &hash_statement, ack_hash_build, ack_hash_done);
}
