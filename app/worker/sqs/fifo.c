/* Concurrent sends share a call of sqs_fifo_send_v1. They all wait in a push_limiter, which keeps a
 * full or blocked queue from delaying the others. */
#include "worker/sqs/fifo.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/admission/admission.h"
#include "worker/append/push_limit.h"
#include "worker/append/push_prepare.h"
#include "worker/items/item_render.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/sequence.h"
#include "worker/wait/wake.h"

#include <openssl/sha.h>

PG_STATEMENT(send_statement, "sqs_fifo_send",
             "select place, outcome, message_id, created_at, \"offset\", partition_id"
             " from queen.sqs_fifo_send_v1($1, $2, $3, $4)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY, PG_UUID_ARRAY);
enum { SEND_PLACE, SEND_OUTCOME, SEND_MESSAGE_ID, SEND_CREATED, SEND_OFFSET, SEND_PARTITION_ID };

/* One request, in its arena. */
struct fifo_send {
    struct sqs_call *call;
    struct sqs_send *valid;
    uint8_t keys[SQS_MAX_BATCH][SHA256_DIGEST_LENGTH];
    uint64_t marks[SQS_MAX_BATCH];
    bool missing; /* its queue is gone */
    struct push_gate gate;
    struct push_limit limit;
    struct pg_call pg; /* never runs */
    void (*done)(struct sqs_send *send);
};

/* An entry of a request. */
struct fifo_origin {
    struct fifo_send *send;
    size_t index;
};

/* One statement, in its batch's arena. */
struct fifo_commit {
    struct worker *w;
    struct batch *batch;
    struct store_segment *segments;
    size_t segment_count;
    struct fifo_origin *origins; /* of the segments' messages, in order */
    size_t count;
    struct pg_call pg;
};

static struct fifo_send *send_at(const struct batch *batch, size_t i)
{
    return TABLE_OWNER(batch->members[i], struct fifo_send, limit.member);
}

static struct slice send_key(const struct fifo_send *send, size_t i)
{
    return (struct slice){(const char *)send->keys[i], SHA256_DIGEST_LENGTH};
}

static void send_unavailable(const struct fifo_send *send, const char *text)
{
    struct sqs_fault fault;
    sqs_fail(&fault, SQS_SERVICE_UNAVAILABLE, "%s; it is safe to send again", text);
    sqs_refuse(send->call, &fault);
}

/* Returns whether it has anything left to store. */
static bool send_regroup(struct fifo_send *send)
{
    struct push_demand *demand = &send->limit.demand;
    demand->groups = push_items_group(request_arena(send->call->r), send->valid->items,
                                      send->valid->count, &demand->group_count);
    return demand->group_count > 0 && !send->missing;
}

static void send_finish(struct fifo_send *send)
{
    if (send->missing) {
        sqs_queue_forget(send->call->queue->stored);
        sqs_refuse_missing_queue(send->call);
        return;
    }
    struct sqs_send *valid = send->valid;
    for (size_t i = 0; i < valid->count; i++) {
        if (valid->items[i].leader == NULL)
            continue;
        const struct sqs_outgoing *first = &valid->outgoing[valid->items[i].leader - valid->items];
        valid->outgoing[i].message_id = first->message_id;
        valid->outgoing[i].sequence = first->sequence;
    }
    send->done(valid);
}

static void commit_build(struct pg_job *job, struct pg_params *params)
{
    const struct fifo_commit *commit = TABLE_OWNER(job, struct fifo_commit, pg.job);
    const struct fifo_origin *o = commit->origins;
    store_bind_segments(push_store(commit->w), commit->segments, commit->segment_count, STORE_NAMES,
                        params);
    PG_ARRAY(params, PG_BYTEA, commit->count, send_key(o[i].send, o[i].index));
    PG_ARRAY(params, PG_UUID, commit->count, &o[i].send->valid->items[o[i].index].message.id);
}

/* A duplicate with the entry's own id was stored by a try whose answer was lost. */
static void commit_read_row(const struct fifo_commit *commit, const PGresult *r, int row)
{
    size_t place = (size_t)pg_get_int4(r, row, SEND_PLACE) - 1;
    if (place >= commit->count)
        die("sqs_fifo_send_v1 names message %zu of %zu", place + 1, commit->count);
    struct fifo_origin origin = commit->origins[place];
    struct push_item *item = &origin.send->valid->items[origin.index];
    struct sqs_outgoing *outgoing = &origin.send->valid->outgoing[origin.index];
    struct arena *arena = request_arena(origin.send->call->r);
    if (slice_is(pg_get_bytes(r, row, SEND_OUTCOME), "missing")) {
        origin.send->missing = true;
        return;
    }
    struct uuid id = pg_get_uuid(r, row, SEND_MESSAGE_ID);
    int64_t offset = pg_get_int8(r, row, SEND_OFFSET);
    char *id_text = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(&id, id_text);
    outgoing->message_id = (struct slice){id_text, UUID_TEXT_SIZE};
    outgoing->sequence = sqs_sequence(arena, pg_get_time_us(r, row, SEND_CREATED), offset);
    item->status = uuid_equal(&id, &item->message.id) ? PUSH_QUEUED : PUSH_DUPLICATE;
    if (item->status == PUSH_DUPLICATE)
        return;
    WORKER_COUNT(commit->w, push_messages, 1);
    if (pg_is_null(r, row, SEND_PARTITION_ID)) {
        wake_send(commit->w, table_hash(item->queue, (struct slice){0}), 0, 0);
    } else {
        struct uuid partition_id = pg_get_uuid(r, row, SEND_PARTITION_ID);
        wake_pushed(commit->w, item->queue, item->partition, &partition_id, offset, 1);
    }
}

static void commit_fail(struct fifo_commit *commit, const struct pg_outcome *outcome)
{
    struct batch *batch = commit->batch;
    bool full = storage_stopped(commit->w, outcome, commit->pg.unsettled);
    if (batch_is_blocked(&commit->pg, outcome)) {
        batch_end(batch, BATCH_BLOCKED, NULL);
    } else if (batch->count > 1 && !full && !commit->pg.unsettled) {
        batch_end(batch, BATCH_SPLIT, NULL);
    } else {
        logger_warn("sqs", "a send to a FIFO queue failed: %s", outcome->text);
        for (size_t i = 0; i < batch->count; i++)
            if (full)
                storage_answer_full(send_at(batch, i)->call->r);
            else
                send_unavailable(send_at(batch, i), "the database has not confirmed the messages");
        batch_end(batch, BATCH_DONE, NULL);
    }
}

static void commit_run(struct batch *batch);

/* Each row settles an entry, so the rounds are bounded. */
static void commit_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct fifo_commit *commit = TABLE_OWNER(job, struct fifo_commit, pg.job);
    struct batch *batch = commit->batch;
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        commit_fail(commit, outcome);
        return;
    }
    if (PQntuples(r) == 0) {
        batch_end(batch, BATCH_HELD, NULL);
        return;
    }
    if (slice_is(pg_get_bytes(r, 0, SEND_OUTCOME), "stored")) {
        WORKER_COUNT(commit->w, push_commits, 1);
        WORKER_COUNT(commit->w, push_fused, commit->segment_count);
        WORKER_COUNT(commit->w, push_segments, commit->segment_count);
    }
    for (int row = 0; row < PQntuples(r); row++)
        commit_read_row(commit, r, row);
    for (size_t i = 0; i < batch->count;) {
        struct fifo_send *send = send_at(batch, i);
        if (send_regroup(send)) {
            i++;
        } else {
            batch_drop(batch, i);
            send_finish(send);
        }
    }
    if (batch->count > 0)
        commit_run(batch);
    else
        batch_end(batch, BATCH_DONE, NULL);
}

/* The members' pending items become one segment for each partition. */
static void commit_run(struct batch *batch)
{
    struct arena *arena = &batch->arena;
    size_t total = 0, at = 0;
    for (size_t m = 0; m < batch->count; m++)
        total += send_at(batch, m)->valid->count;
    struct push_item *copies = arena_zarray(arena, total, sizeof *copies);
    struct fifo_origin *origins = arena_zarray(arena, total, sizeof *origins);
    for (size_t m = 0; m < batch->count; m++)
        for (size_t i = 0; i < send_at(batch, m)->valid->count; i++, at++) {
            copies[at] = send_at(batch, m)->valid->items[i];
            origins[at] = (struct fifo_origin){send_at(batch, m), i};
        }
    struct fifo_commit *commit = arena_zarray(arena, 1, sizeof *commit);
    const struct push_group *groups =
        push_items_group(arena, copies, total, &commit->segment_count);
    commit->w = send_at(batch, 0)->call->w;
    commit->batch = batch;
    commit->segments = push_groups_segments(arena, groups, commit->segment_count);
    commit->origins = arena_zarray(arena, total, sizeof *origins);
    for (size_t g = 0; g < commit->segment_count; g++)
        for (size_t i = 0; i < groups[g].count; i++)
            commit->origins[commit->count++] = origins[groups[g].items[i] - copies];
    batch_call_init(batch, &commit->pg);
    pg_call_run(&commit->pg, &send_statement, commit_build, commit_done);
}

static void send_refuse(struct push_limit *limit, const struct push_refusal *refusal)
{
    if (refusal->why == PUSH_LATE)
        send_unavailable(TABLE_OWNER(limit, struct fifo_send, limit),
                         "the database is not available");
    else
        push_refusal_answer(refusal, limit->r);
}

/* The keys are the marks, so that no statement has one twice. In an outage, a send is refused as
 * soon as a push would go to the spool. */
static void send_submit(struct fifo_send *send)
{
    static const struct push_limit_kind kind = {
        .run = commit_run, .bulk = true, .refuse = send_refuse, .spools = true};
    static struct push_limiter *limiter;
    struct worker *w = send->call->w;
    struct request *r = send->call->r;
    if (limiter == NULL)
        limiter = push_limiter_new(w, w->transaction_lane, &kind);
    send->limit.r = r;
    send->limit.member = (struct batch_member){.call = &send->pg,
                                               .marks = send->marks,
                                               .mark_count = send->valid->count,
                                               .bytes = request_reserved(r)};
    push_limit_enter(limiter, &send->limit);
}

static void send_gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct fifo_send *send = TABLE_OWNER(gate, struct fifo_send, gate);
    if (result == GATE_MAINTENANCE)
        send_unavailable(send, "push maintenance is on");
    else if (result == GATE_TIMEOUT)
        send_unavailable(send, "the database is not available, or " GATE_TIMEOUT_TEXT);
    else if (!push_items_refuse(send->call->w, send->call->r, send->valid->items,
                                send->valid->count))
        send_submit(send);
}

/* A later entry with the key of an earlier one gets it as its leader. */
static void send_add(struct fifo_send *send, size_t i, struct buf *scratch)
{
    buf_clear(scratch);
    if (send->call->queue->deduplication_by_group)
        buf_put_slice(scratch, send->valid->items[i].partition);
    buf_putc(scratch, '\0');
    buf_put_slice(scratch, send->valid->outgoing[i].message.deduplication_id);
    if (SHA256((const uint8_t *)scratch->p, scratch->n, send->keys[i]) == NULL)
        die("SHA-256 is not available");
    send->marks[i] = table_hash(send->call->queue->stored, send_key(send, i));
    for (size_t first = 0; first < i && send->valid->items[i].leader == NULL; first++)
        if (slice_equal(send_key(send, first), send_key(send, i)))
            send->valid->items[i].leader = &send->valid->items[first];
}

void sqs_fifo_send(struct sqs_send *valid, void (*done)(struct sqs_send *send))
{
    struct sqs_call *call = valid->batch.call;
    struct worker *w = call->w;
    WORKER_COUNT(w, push_requests, 1);
    if (storage_refuses(w, call->r))
        return;
    struct fifo_send *send = arena_alloc(request_arena(call->r), sizeof *send);
    struct buf scratch = {0};
    *send = (struct fifo_send){.call = call, .valid = valid, .done = done};
    for (size_t i = 0; i < valid->count; i++) {
        send_add(send, i, &scratch);
        push_gate_add(&send->gate, w, valid->items[i].queue, valid->items[i].partition);
    }
    buf_free(&scratch);
    send_regroup(send);
    pg_call_init(&send->pg, w->loop, w->transaction_lane, admission_deadline_ms(call->r));
    uint64_t until_ms = pg_lane_connected(w->push_lane)
                            ? send->pg.job.deadline_ms
                            : loop_now_ms(w->loop) + (uint64_t)w->settings.push_spool_after_ms;
    push_gate_wait(&send->gate, w, call->r, until_ms, send_gate_done);
}
