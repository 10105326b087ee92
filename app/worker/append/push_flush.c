/* A flush stores the segments of many partitions in one transaction. This file runs its statement,
 * settles the items, and decides what to try again after a failure. */
#include "worker/append/push_flush.h"

#include "base/logger.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "worker/batch/gather.h"
#include "worker/pop/claim/pop_handover.h"
#include "worker/wait/wake.h"

#include <stdlib.h>
#include <string.h>

enum { AWAY_LOOK_MS = 50 }; /* while there is no connection */

PG_STATEMENT(push_statement, "push",
             "select " STORE_COLUMNS " from queen.log_push_multi_v1($1, $2, $3, $4, $5,"
             " p_unlimited => true)",
             STORE_TYPES);

/* For segments that need no search. */
PG_STATEMENT(vouched_statement, "push_vouched",
             "select ordinal, base_offset, created_at, told"
             " from queen.log_allocate_v1($1, $2, $3, p_tell => $4, p_limited => $5)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_UUID, PG_INT4, PG_BOOL);
enum { VOUCHED_BASE = STORE_ORDINAL + 1, VOUCHED_CREATED };

/* For segments that need no search, while calls wait for some of them. */
PG_STATEMENT(lease_statement, "push_lease",
             "select " POP_HANDOVER_COLUMNS ", told"
             " from queen.log_push_lease_v1($1, $2, $3,"
             " p_tell => $4, " POP_HANDOVER_ARGS ", p_limited => $17)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_UUID, PG_INT4, POP_HANDOVER_TYPES, PG_BOOL);

/* For limited segments whose answer was lost. */
PG_STATEMENT(outcome_statement, "push_outcome",
             "select ordinal, base_offset, created_at, null::bytea"
             " from queen.log_push_outcome_v1($1, $2)",
             PG_UUID_ARRAY, PG_UUID);

static void push_flush_build(struct pg_job *job, struct pg_params *params);
static void push_flush_done(struct pg_job *job, const struct pg_outcome *outcome);

static void push_flush_free(struct push_flush *flush)
{
    if (flush->lost != NULL)
        pop_handover_return(flush->lost);
    pacer_ended(&flush->w->push->pacer);
    free(flush);
}

/* Frees a segment that has no items left to store. */
static void push_segment_settled(struct worker *w, struct push_segment *s)
{
    push_segment_landed(w, s);
    push_segment_free(s);
}

/* Only for a flush that is certainly not stored. Without a dedup window, the keeper would store a
 * spooled copy of a committed message again. */
static void push_flush_spool(struct push_flush *flush)
{
    for (size_t i = 0; i < flush->count; i++) {
        push_spool_segment(flush->w, flush->segments[i]);
        push_segment_settled(flush->w, flush->segments[i]);
    }
    push_flush_free(flush);
}

static void push_flush_retry(struct loop_timer *timer)
{
    struct push_flush *flush = TABLE_OWNER(timer, struct push_flush, retry_timer);
    struct worker *w = flush->w;
    /* Nothing is stored yet, so the spool may take over if the database stays away. */
    if (!flush->retry && !pg_lane_connected(w->push_lane)) {
        if (push_outage(w, flush->segments[0]->since_ms))
            push_flush_spool(flush);
        else
            loop_timer_set(w->loop, timer, loop_now_ms(w->loop) + AWAY_LOOK_MS);
        return;
    }
    pg_lane_submit(flush->w->push_lane, &flush->job);
}

/* After a failure, the next statement searches: it must find out whether a try has committed. */
static void push_flush_search(struct push_flush *flush)
{
    if (flush->kind == FLUSH_VOUCHED)
        flush->kind = FLUSH_SEARCH;
    flush->job.statement = flush->kind == FLUSH_LIMITED ? &outcome_statement : &push_statement;
}

struct push_flush *push_flush_new(struct worker *w, enum push_flush_kind kind)
{
    struct push_flush *flush = mem_zalloc(sizeof *flush);
    flush->w = w;
    flush->request_id = uuid_v7();
    flush->kind = kind;
    flush->job.statement = kind == FLUSH_SEARCH ? &push_statement : &vouched_statement;
    flush->job.build = push_flush_build;
    flush->job.done = push_flush_done;
    flush->retry_timer.fire = push_flush_retry;
    pacer_started(&w->push->pacer);
    return flush;
}

static int push_segment_compare(const void *a, const void *b)
{
    const struct push_segment *const *x = a, *const *y = b;
    return memcmp((*x)->vouch.partition_id.bytes, (*y)->vouch.partition_id.bytes,
                  sizeof(struct uuid));
}

/* Its statement leases the segments to the calls that wait for them. */
static void push_flush_offer(struct push_flush *flush)
{
    if (flush->count > POP_HANDOVER_MAX || !pg_lane_has_idle(flush->w->push_lane))
        return; /* a call must not wait for whatever holds the connections */
    struct pop_handover_segment segments[POP_HANDOVER_MAX];
    for (size_t i = 0; i < flush->count; i++) {
        const struct push_segment *s = flush->segments[i];
        segments[i] =
            (struct pop_handover_segment){s->partition->queue, s->vouch.partition_id, s->count};
    }
    flush->handover = pop_handover_offer(flush->w, segments, flush->count);
    if (flush->handover != NULL)
        flush->job.statement = &lease_statement;
}

void push_flush_submit(struct push_flush *flush)
{
    if (flush->kind != FLUSH_SEARCH) { /* the lock order of log_allocate_v1 */
        qsort(flush->segments, flush->count, sizeof flush->segments[0], push_segment_compare);
        push_flush_offer(flush);
    }
    flush->deadline_ms = flush->segments[0]->deadline_ms;
    for (size_t i = 1; i < flush->count; i++)
        if (flush->segments[i]->deadline_ms < flush->deadline_ms)
            flush->deadline_ms = flush->segments[i]->deadline_ms;
    flush->job.deadline_ms = flush->deadline_ms;
    pg_lane_submit(flush->w->push_lane, &flush->job);
}

static void push_flush_build(struct pg_job *job, struct pg_params *params)
{
    struct push_flush *flush = TABLE_OWNER(job, struct push_flush, job);
    struct store store = push_store(flush->w);
    struct store_segment views[FLUSH_MAX_SEGMENTS];
    for (size_t i = 0; i < flush->count; i++)
        views[i] = push_segment_view(flush->segments[i]);
    if (job->statement == &outcome_statement) {
        PG_ARRAY(params, PG_UUID, flush->count, &views[i].vouch.partition_id);
        pg_param_uuid(params, &flush->request_id);
        return;
    }
    if (flush->kind != FLUSH_SEARCH) {
        store_bind_segments(store, views, flush->count, STORE_VOUCHES, params);
        pg_param_uuid(params, &flush->request_id);
        pg_param_int4(params, push_fusion_expects_gaps(flush->w) ? STORE_TELL_MAX : 0);
        if (flush->handover != NULL)
            pop_handover_bind(flush->handover, params);
        pg_param_bool(params, flush->kind == FLUSH_LIMITED);
        return;
    }
    store_bind(store, views, flush->count, &flush->request_id, flush->retry, params);
    for (size_t i = 0; i < flush->count; i++)
        flush->segments[i]->vouch = views[i].vouch;
}

/* Splits a segment with duplicates: those are looked up, the rest is pushed again. */
static void push_segment_duplicates(struct worker *w, struct push_segment *s, const PGresult *r,
                                    int row)
{
    size_t dups = store_row_duplicates(r, row), found = 0;
    struct uuid partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID);
    struct push_originals *o = push_originals_new(w, &partition_id, dups);
    for (size_t i = 0; i < dups; i++) {
        size_t index = (size_t)pg_array_int(r, row, STORE_DUP_INDEX, i);
        if (index >= s->count || s->items[index] == NULL)
            continue;
        push_originals_add(o, s->items[index], pg_array_int(r, row, STORE_DUP_OFFSET, i));
        s->items[index] = NULL;
        found++;
    }
    if (found == 0)
        die("log_push_multi_v1 names duplicates that were not sent");
    size_t left = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->items[i] != NULL)
            s->items[left++] = s->items[i];
    s->count = left;
    if (left > 0)
        push_segment_again(w, s);
    else
        push_segment_settled(w, s);
    push_originals_read(o);
}

/* Wakes the polls and releases the partition's next segment. The items are settled later. */
static void push_segment_stored(struct worker *w, struct push_segment *s,
                                const struct uuid *partition_id, int64_t base)
{
    const struct push_partition *p = s->partition;
    WORKER_COUNT(w, push_segments, 1);
    push_items_locate(s->items, s->count, base);
    wake_pushed(w, p->queue, p->partition, partition_id, base, s->count);
    push_segment_landed(w, s);
}

static struct push_segment *push_flush_take(struct push_flush *flush, const PGresult *r, int row)
{
    size_t i = store_row_segment(r, row, flush->count);
    struct push_segment *s = flush->segments[i];
    if (s == NULL)
        die("a push answered ordinal %zu twice", i + 1);
    flush->segments[i] = NULL;
    return s;
}

/* log_allocate_v1 leaves out a segment whose vouch does not hold. Its next try is a search. */
static size_t push_vouched_verdicts(struct push_flush *flush, const PGresult *r,
                                    struct push_segment **stored)
{
    size_t count = 0;
    bool leases = flush->handover != NULL;
    int base = leases ? POP_BASE : VOUCHED_BASE, created = leases ? POP_CREATED : VOUCHED_CREATED;
    int told = PQnfields(r) - 1;
    for (int row = 0; row < PQntuples(r); row++) {
        if (pg_is_null(r, row, STORE_ORDINAL)) /* only a lease */
            continue;
        struct push_segment *s = push_flush_take(flush, r, row);
        struct store_segment view = push_segment_view(s);
        struct dedup_news news = {.partition_id = s->vouch.partition_id,
                                  .base = pg_get_int8(r, row, base),
                                  .created_us = pg_get_time_us(r, row, created),
                                  .accepted = true};
        if (!pg_is_null(r, row, told)) {
            news.told = pg_get_bytes(r, row, told);
            push_fusion_contested(flush->w);
        }
        if (!flush->retry && !dedup_vouch_is_bare(&s->vouch)) /* a retry has lost `told` */
            store_note(push_store(flush->w), &view, news);
        push_segment_stored(flush->w, s, &news.partition_id, news.base);
        stored[count++] = s;
    }
    for (size_t i = 0; i < flush->count; i++) {
        if (flush->segments[i] == NULL)
            continue;
        flush->segments[i]->search = true;
        /* Without a window, nothing else shows that another host appends to the partition. */
        if (flush->kind == FLUSH_VOUCHED && dedup_vouch_is_bare(&flush->segments[i]->vouch))
            push_fusion_contested(flush->w);
        if (flush->kind == FLUSH_LIMITED)
            push_segment_decline(flush->w, flush->segments[i]);
        else
            push_segment_again(flush->w, flush->segments[i]);
    }
    return count;
}

static size_t push_search_verdicts(struct push_flush *flush, const PGresult *r,
                                   struct push_segment **stored)
{
    size_t count = 0;
    bool contested = false;
    for (int row = 0; row < PQntuples(r); row++) {
        struct push_segment *s = push_flush_take(flush, r, row);
        if (store_row_is_limited(r, row)) {
            push_segment_decline(flush->w, s);
            continue;
        }
        struct store_segment view = push_segment_view(s);
        size_t found = store_row_duplicates(r, row);
        if (found < s->vouch.suspects)
            WORKER_COUNT(flush->w, dedup_false_suspects, s->vouch.suspects - found);
        contested |= store_note_row(push_store(flush->w), &view, r, row);
        if (found > 0) {
            push_segment_duplicates(flush->w, s, r, row);
            continue;
        }
        struct uuid partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID);
        push_segment_stored(flush->w, s, &partition_id, pg_get_int8(r, row, STORE_BASE));
        stored[count++] = s;
    }
    for (size_t i = 0; i < flush->count; i++)
        if (flush->segments[i] != NULL)
            die("log_push_multi_v1 gave no verdict for ordinal %zu", i + 1);
    if (contested)
        push_fusion_contested(flush->w);
    return count;
}

static void push_flush_verdicts(struct push_flush *flush, const PGresult *r)
{
    struct worker *w = flush->w;
    struct pop_handover *handover = flush->handover;
    struct push_segment *stored[FLUSH_MAX_SEGMENTS];
    WORKER_COUNT(w, push_commits, 1);
    WORKER_COUNT(w, push_fused, flush->count);
    size_t count = flush->kind == FLUSH_SEARCH ? push_search_verdicts(flush, r, stored)
                                               : push_vouched_verdicts(flush, r, stored);
    size_t requests = 0; /* each is counted at its first item */
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < stored[i]->count; k++)
            requests += stored[i]->items[k] == stored[i]->items[k]->request->items;
    worker_gather(w, &w->push->pacer, SHARED_PUSHES, requests);
    push_flush_free(flush);
    /* PostgreSQL works on the next flush while these are answered. */
    w->push->fire_task.run(&w->push->fire_task);
    if (handover != NULL)
        pop_handover_end(handover, r);
    for (size_t i = 0; i < count; i++) {
        push_items_settle(stored[i]->items, stored[i]->count,
                          (struct push_verdict){.status = PUSH_QUEUED});
        push_segment_free(stored[i]);
    }
}

/* One bad segment must not fail its neighbours: each is tried in a transaction of its own. */
static void push_flush_split(struct push_flush *flush)
{
    for (size_t i = 0; i < flush->count; i++) {
        struct push_flush *one = push_flush_new(flush->w, FLUSH_SEARCH);
        one->request_id = flush->request_id;
        one->retry = flush->retry;
        one->segments[one->count++] = flush->segments[i];
        push_flush_submit(one);
    }
    push_flush_free(flush);
}

static void push_flush_give_up(struct push_flush *flush, const char *why)
{
    struct push_verdict verdict = {.status = flush->retry ? PUSH_UNKNOWN : PUSH_FAILED,
                                   .failure = why};
    for (size_t i = 0; i < flush->count; i++) {
        push_items_settle(flush->segments[i]->items, flush->segments[i]->count, verdict);
        push_segment_settled(flush->w, flush->segments[i]);
    }
    push_flush_free(flush);
}

/* The next try leases nothing. */
static void push_flush_unlease(struct push_flush *flush, enum pg_status status)
{
    if (status == PG_UNKNOWN) {
        pop_handover_lost(flush->handover);
        flush->lost = flush->handover;
    } else {
        pop_handover_end(flush->handover, NULL);
    }
    flush->handover = NULL;
}

static void push_flush_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_flush *flush = TABLE_OWNER(job, struct push_flush, job);
    uint64_t now = loop_now_ms(flush->w->loop);
    if (outcome->status == PG_DONE) {
        push_flush_verdicts(flush, outcome->result);
        return;
    }
    bool leases = flush->handover != NULL;
    if (leases)
        push_flush_unlease(flush, outcome->status);
    push_flush_search(flush);
    if (outcome->status == PG_UNKNOWN)
        flush->retry = true;
    if (storage_stopped(flush->w, outcome, flush->retry)) {
        push_flush_give_up(flush, STORAGE_FULL);
        return;
    }
    if (flush->kind == FLUSH_LIMITED && !flush->retry) {
        for (size_t i = 0; i < flush->count; i++)
            push_segment_decline(flush->w, flush->segments[i]);
        push_flush_free(flush);
        return;
    }
    bool splits = flush->count > 1 && flush->kind != FLUSH_LIMITED;
    if (strcmp(outcome->sqlstate, "55P03") == 0 && splits) {
        push_flush_split(flush); /* one locked partition must not hold up the others */
        return;
    }
    /* A statement that was refused with leases may succeed without them. */
    bool may_pass = pg_outcome_may_pass(outcome) || (leases && outcome->status == PG_REFUSED);
    uint64_t again_ms = now + pg_retry_ms(&flush->tries);
    if (may_pass && again_ms < flush->deadline_ms) {
        loop_timer_set(flush->w->loop, &flush->retry_timer, again_ms);
        return;
    }
    if (outcome->status == PG_REFUSED && !may_pass && splits) {
        push_flush_split(flush);
        return;
    }
    logger_warn("push", "flush of %zu segments failed: %s", flush->count, outcome->text);
    if (!flush->retry && (outcome->status != PG_REFUSED || may_pass)) {
        push_flush_spool(flush);
        return;
    }
    push_flush_give_up(flush, outcome->text);
}
