/* One call of sqs_redrive_v1, and what follows its commit. */
#include "worker/sqs/redrive.h"

#include "base/logger.h"
#include "pg/result.h"
#include "shm/registry.h"
#include "worker/access/key_guard.h"
#include "worker/admission/admission.h"
#include "worker/append/push_item.h"
#include "worker/append/push_prepare.h"
#include "worker/core/queue_list.h"
#include "worker/sqs/queue.h"
#include "worker/wait/wake.h"

PG_STATEMENT(move_statement, "sqs_redrive",
             "select outcome, copy_partition, copy_partition_id, copy_offset"
             " from queen.sqs_redrive_v1($1, $2, $3, $4, $5, $6, $7)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_TEXT, PG_TEXT, PG_UUID, PG_INT8, PG_TEXT);
enum { MOVE_OUTCOME, MOVE_PARTITION, MOVE_PARTITION_ID, MOVE_OFFSET };

/* In the request's arena. */
struct move {
    struct sqs_call *call;
    struct sqs_received received;
    struct slice target;
    struct store_message copy;
    struct push_gate gate;
    struct pg_call pg;
    void *context;
    void (*done)(void *context, enum sqs_move outcome);
};

/* After a lost answer, no refusal shows that the message is still in its queue. */
static void move_fail(struct move *move, enum sqs_move outcome, struct slice why)
{
    struct sqs_call *call = move->call;
    if (move->pg.unsettled) {
        wake_send(call->w, table_hash(move->target, (struct slice){0}), 0, 0);
        wake_send(call->w, table_hash(call->queue->stored, (struct slice){0}), 0, 0);
        outcome = SQS_MOVE_UNKNOWN;
    } else if (outcome == SQS_NOT_MOVED) {
        LOGGER_EVENT(LOGGER_WARN, "sqs", "a message was not moved to its dead-letter queue",
                     {"queue", call->queue->name}, {"target", scope_plain_name(move->target)},
                     {"reason", why});
    }
    move->done(move->context, outcome);
}

static void move_committed(struct move *move, const PGresult *r)
{
    struct worker *w = move->call->w;
    const struct sqs_received *received = &move->received;
    const struct slice group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    struct uuid lease, copy_partition = pg_get_uuid(r, 0, MOVE_PARTITION_ID);
    struct uuid key = scope_registry_key(move->pg.job.scope, &received->partition_id);
    if (w->settings.ack_registry && uuid_read(received->lease, &lease))
        registry_drop(w->shm, &key, group, &lease);
    wake_released(w, table_hash(move->call->queue->stored, (struct slice){0}), group,
                  &received->partition_id, false);
    wake_pushed(w, move->target, pg_get_bytes(r, 0, MOVE_PARTITION), &copy_partition,
                pg_get_int8(r, 0, MOVE_OFFSET), 1);
    WORKER_COUNT(w, ack_items, 1);
    WORKER_COUNT(w, push_messages, 1);
    WORKER_COUNT(w, push_segments, 1);
    move->done(move->context, SQS_MOVED);
}

static void move_build(struct pg_job *job, struct pg_params *params)
{
    const struct move *move = TABLE_OWNER(job, struct move, pg.job);
    const struct store_segment segment = {.list = &move->copy, .count = 1};
    store_bind_segments(push_store(move->call->w), &segment, 1, STORE_FRAMES_ONLY, params);
    pg_param_text(params, move->target);
    pg_param_text(params, move->received.partition);
    pg_param_uuid(params, &move->received.partition_id);
    pg_param_int8(params, move->received.offset);
    pg_param_text(params, move->received.lease);
}

static void move_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct move *move = TABLE_OWNER(job, struct move, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        bool full = storage_stopped(move->call->w, outcome, move->pg.unsettled);
        move_fail(move, SQS_NOT_MOVED, slice_of(full ? STORAGE_FULL : outcome->text));
        return;
    }
    struct slice word = pg_get_bytes(r, 0, MOVE_OUTCOME);
    if (slice_is(word, "moved"))
        move_committed(move, r);
    else
        move_fail(move, slice_is(word, "lost") ? SQS_MOVE_UNKNOWN : SQS_NOT_MOVED, word);
}

/* The receive that moves a message does not deliver it, and does not count. */
static void move_make_copy(struct move *move)
{
    struct sqs_call *call = move->call;
    struct arena *arena = request_arena(call->r);
    const struct sqs_received *received = &move->received;
    struct sqs_message message = received->message;
    struct payload payload = {
        .encrypted = queue_list_may_have(call->w->encrypted_queues, call->queue->stored)};
    if (message.source.n == 0) {
        message.source = call->queue->name;
        message.sent_ms = received->created_us / 1000;
    }
    if (call->queue->fifo)
        message.deduplication_id = received->transaction_id;
    message.receives += received->attempt - 1;
    sqs_message_store(call, &message, &payload.content, &payload.attributes);
    move->copy =
        (struct store_message){.transaction_id = received->transaction_id,
                               .payload = payload_copy(call->w, arena, move->target, &payload),
                               .id = uuid_v7(),
                               .hash = txn_hash_of(received->transaction_id)};
}

/* As for a transaction, push maintenance does not apply. */
static void move_gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct move *move = TABLE_OWNER(gate, struct move, gate);
    struct worker *w = move->call->w;
    if (result == GATE_TIMEOUT) {
        move_fail(move, SQS_NOT_MOVED, SLICE_LITERAL(GATE_TIMEOUT_TEXT));
        return;
    }
    move_make_copy(move);
    if (key_guard_objects(w, move->call->r, move->target, move->copy.payload) ||
        key_guard_objects(w, move->call->r, move->call->queue->stored, move->copy.payload))
        move_fail(move, SQS_NOT_MOVED, SLICE_LITERAL("encryption_key_missing"));
    else
        pg_call_run(&move->pg, &move_statement, move_build, move_done);
}

void sqs_redrive(struct sqs_call *call, const struct sqs_received *received, void *context,
                 void (*done)(void *context, enum sqs_move outcome))
{
    struct move *move = arena_alloc(request_arena(call->r), sizeof *move);
    *move = (struct move){.call = call,
                          .received = *received,
                          .target = call->queue->dead_letter_queue,
                          .context = context,
                          .done = done};
    request_unpark(call->r);
    work_call_init(call->w, WORK_TRANSACTION, &move->pg, admission_deadline_ms(call->r));
    move->pg.job.scope = scope_text(scope_of(call->r));
    if (storage_is_full(call->w, call->r)) {
        move_fail(move, SQS_NOT_MOVED, SLICE_LITERAL(STORAGE_FULL));
        return;
    }
    push_gate_add(&move->gate, call->w, move->target, received->partition);
    push_gate_wait(&move->gate, call->w, call->r, move->pg.job.deadline_ms, move_gate_done);
}
