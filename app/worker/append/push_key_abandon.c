/* The statement that gives up claims. It outlives its request, so the answer does not wait. */
#include "worker/append/push_steps.h"

#include "base/named_timer.h"
#include "log/spread.h"

#include <stdlib.h>

enum { CLAIM_AWAITED_MS = 1000 }; /* as in job_key_claim_v1 */

PG_STATEMENT(abandon_statement, "push_keys_abandon", "select queen.job_keys_abandon_v1($1, $2, $3)",
             PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_UUID_ARRAY);

struct claimed {
    struct slice queue, key;
    struct uuid message_id;
};

/* In the request's arena. */
struct keys_watch {
    struct request_watch watch;
    struct push_keys keys;
    struct uuid *message_ids; /* of the items; a duplicate gets that of its original */
};

struct abandonment {
    struct pg_job job;
    struct arena arena;
    struct claimed *claims;
    size_t count;
};

static void abandon_build(struct pg_job *job, struct pg_params *params)
{
    const struct abandonment *a = TABLE_OWNER(job, struct abandonment, job);
    PG_ARRAY(params, PG_TEXT, a->count, a->claims[i].queue);
    PG_ARRAY(params, PG_BYTEA, a->count, a->claims[i].key);
    PG_ARRAY(params, PG_UUID, a->count, &a->claims[i].message_id);
}

static void abandon_done(struct pg_job *job, const struct pg_outcome *)
{
    struct abandonment *a = TABLE_OWNER(job, struct abandonment, job);
    arena_free(&a->arena);
    free(a);
}

static bool claim_is_void(const struct push_keys *keys, const struct push_item *item)
{
    if (item->key == NULL || item->leader != NULL || !slice_is(item->partition, JOB_PARTITION))
        return false;
    if (keys->committed != NULL)
        return !*keys->committed;
    return item->status != PUSH_QUEUED && item->status != PUSH_BUFFERED &&
           item->status != PUSH_UNKNOWN;
}

static void keys_answered(struct request_watch *watch)
{
    const struct keys_watch *watched = TABLE_OWNER(watch, struct keys_watch, watch);
    const struct push_keys *keys = &watched->keys;
    size_t count = 0;
    for (size_t i = 0; i < keys->count; i++)
        count += claim_is_void(keys, &keys->items[i]);
    if (count == 0)
        return;
    uint64_t awaited_ms = named_timer_ms("key-abandon", CLAIM_AWAITED_MS);
    struct abandonment *a = mem_alloc(sizeof *a);
    *a = (struct abandonment){.job = {.statement = &abandon_statement,
                                      .build = abandon_build,
                                      .done = abandon_done,
                                      .deadline_ms = loop_now_ms(keys->w->loop) + awaited_ms,
                                      .relaxed = true}};
    a->claims = arena_zarray(&a->arena, count, sizeof *a->claims);
    for (size_t i = 0; i < keys->count; i++)
        if (claim_is_void(keys, &keys->items[i]))
            a->claims[a->count++] = (struct claimed){
                arena_copy(&a->arena, keys->items[i].queue),
                arena_copy(&a->arena, keys->items[i].key->text), watched->message_ids[i]};
    pg_lane_submit(keys->w->transaction_lane, &a->job);
}

void push_keys_watch(const struct push_keys *keys)
{
    struct arena *arena = request_arena(keys->r);
    struct keys_watch *watched = arena_alloc(arena, sizeof *watched);
    *watched = (struct keys_watch){.watch.answered = keys_answered, .keys = *keys};
    watched->message_ids = arena_zarray(arena, keys->count, sizeof *watched->message_ids);
    for (size_t i = 0; i < keys->count; i++)
        watched->message_ids[i] = keys->items[i].message.id;
    request_watch_answer(keys->r, &watched->watch);
}
