/* Claims unique keys before their items are stored. */
#include "worker/append/push_prepare.h"

#include "fcgi/request_input.h"
#include "log/spread.h"
#include "pg/result.h"
#include "worker/append/push_steps.h"
#include "worker/core/queue_list.h"
#include "worker/timers/timer_ops.h"

enum { FIRST_PAUSE_MS = 2, LONGEST_PAUSE_MS = 128 };

PG_STATEMENT(claim_statement, "push_keys",
             "select ordinal, leader, digest, message_id, txn, log_offset"
             " from queen.job_keys_claim_v2($1, $2, $3, $4, $5, $6, $7)",
             PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY, PG_UUID_ARRAY,
             PG_INT8_ARRAY, PG_BOOL);
enum { CLAIM_ORDINAL, CLAIM_LEADER, CLAIM_DIGEST, CLAIM_MESSAGE_ID, CLAIM_TXN, CLAIM_OFFSET };

/* In the request's arena. */
struct key_claim {
    struct pg_call pg;
    struct push_keys keys;
    struct push_item **items; /* those whose keys apply */
    size_t count;
    struct loop_timer timer;
    uint64_t pause_ms;
};

void push_item_set_key(struct arena *arena, struct slice key, struct push_item *item)
{
    item->key = arena_alloc(arena, sizeof *item->key);
    *item->key = (struct push_key){.text = key};
}

static void claim_build(struct pg_job *job, struct pg_params *params)
{
    const struct key_claim *claim = TABLE_OWNER(job, struct key_claim, pg.job);
    struct push_item *const *items = claim->items;
    PG_ARRAY(params, PG_TEXT, claim->count, items[i]->queue);
    PG_ARRAY(params, PG_BYTEA, claim->count, items[i]->key->text);
    PG_ARRAY(params, PG_BYTEA, claim->count,
             (struct slice){(const char *)items[i]->message.hash.bytes, TXN_HASH_SIZE});
    PG_ARRAY(params, PG_BYTEA, claim->count, items[i]->message.transaction_id);
    PG_ARRAY(params, PG_UUID, claim->count, &items[i]->message.id);
    PG_ARRAY_IF(params, PG_INT8, claim->count, items[i]->timer != NULL,
                timer_op_delay(items[i]->timer));
    pg_param_bool(params, !claim->keys.again);
}

static void claim_note(const struct key_claim *claim, const PGresult *r, int row)
{
    struct arena *arena = request_arena(claim->keys.r);
    const struct push_item *item = claim->items[pg_get_int4(r, row, CLAIM_ORDINAL) - 1];
    if (!pg_is_null(r, row, CLAIM_LEADER)) {
        item->key->holder = claim->items[pg_get_int4(r, row, CLAIM_LEADER) - 1];
        return;
    }
    struct slice txn = pg_get_bytes(r, row, CLAIM_TXN);
    if (claim->keys.leaves_repeats && slice_equal(txn, item->message.transaction_id))
        return;
    item->key->digest = arena_copy(arena, pg_get_bytes(r, row, CLAIM_DIGEST));
    item->key->holder = arena_alloc(arena, sizeof *item);
    *item->key->holder = (struct push_item){.status = PUSH_QUEUED,
                                            .message = {.id = pg_get_uuid(r, row, CLAIM_MESSAGE_ID),
                                                        .transaction_id = arena_copy(arena, txn)}};
    if (!pg_is_null(r, row, CLAIM_OFFSET))
        push_item_locate(item->key->holder, pg_get_int8(r, row, CLAIM_OFFSET));
}

static void claim_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct key_claim *claim = TABLE_OWNER(job, struct key_claim, pg.job);
    struct loop *loop = claim->keys.w->loop;
    int rows = outcome->status == PG_DONE ? PQntuples(outcome->result) : 0;
    bool busy = rows > 0 && pg_is_null(outcome->result, rows - 1, CLAIM_ORDINAL);
    if (busy && loop_now_ms(loop) + claim->pause_ms < job->deadline_ms) {
        loop_timer_set(loop, &claim->timer, loop_now_ms(loop) + claim->pause_ms);
        claim->pause_ms *= claim->pause_ms < LONGEST_PAUSE_MS ? 2 : 1;
        return;
    }
    if (busy || outcome->status != PG_DONE)
        request_warn(claim->keys.r,
                     "uniqueKey could not be checked, so the job is stored in any case");
    for (int row = 0; row < rows && !busy; row++)
        claim_note(claim, outcome->result, row);
    claim->keys.done(claim->keys.owner);
}

static void claim_run(struct loop_timer *timer)
{
    pg_call_run(&TABLE_OWNER(timer, struct key_claim, timer)->pg, &claim_statement, claim_build,
                claim_done);
}

static bool key_applies(const struct push_item *item)
{
    return item->key != NULL && item->leader == NULL && slice_is(item->partition, JOB_PARTITION) &&
           (item->status == PUSH_PENDING || item->status == PUSH_DELAYED);
}

static bool key_is_misplaced(const struct push_keys *keys, const struct push_item *item)
{
    if (item->key == NULL || slice_is(item->partition, JOB_PARTITION))
        return false;
    /* In an outage, this host may not know that the queue has become a job queue. */
    return !keys->spools || !slice_is(item->partition, DEFAULT_PARTITION) ||
           !queue_list_may_have(keys->w->spread_queues, item->queue);
}

enum push_keys_result push_keys_claim(const struct push_keys *keys)
{
    struct worker *w = keys->w;
    struct arena *arena = request_arena(keys->r);
    size_t count = 0;
    for (const struct push_item *item = keys->items; item < keys->items + keys->count; item++) {
        count += key_applies(item);
        if (!keys->again && key_is_misplaced(keys, item))
            return KEYS_MISPLACED;
    }
    if (count == 0 || keys->spools || !pg_lane_connected(w->push_lane))
        return KEYS_NONE;
    struct key_claim *claim = arena_alloc(arena, sizeof *claim);
    *claim = (struct key_claim){.keys = *keys, .timer.fire = claim_run, .pause_ms = FIRST_PAUSE_MS};
    claim->items = (struct push_item **)arena_zarray(arena, count, sizeof *claim->items);
    for (size_t i = 0; i < keys->count; i++)
        if (key_applies(&keys->items[i]))
            claim->items[claim->count++] = &keys->items[i];
    if (!keys->again)
        push_keys_watch(keys);
    /* Half of the time is kept for storing. */
    pg_call_init(&claim->pg, w->loop, w->transaction_lane,
                 (loop_now_ms(w->loop) + keys->deadline_ms) / 2);
    claim_run(&claim->timer);
    return KEYS_CLAIMING;
}

bool push_keys_release(struct push_item *items, size_t count, enum push_status status)
{
    bool any = false;
    for (size_t i = 0; i < count; i++) {
        struct push_key *key = items[i].key;
        if (key != NULL && key->holder != NULL && key->holder->status == status) {
            key->holder = NULL;
            any = true;
        }
    }
    return any;
}
