/* Replay of a dead letter: reads the row, makes its message a segment of one frame under the
 * transaction id dlq:<row id>, and moves it in one transaction (dlq_move_v2). The fixed id makes
 * a replay that is sent again a duplicate at worst. A job with a receipt keeps its own id
 * (sql/functions/receipts/README.md). */
#include "worker/messages/dlq.h"

#include "base/logger.h"
#include "fcgi/request_input.h"
#include "log/partition_number.h"
#include "log/spread.h"
#include "pg/retry.h"
#include "shm/maintenance.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/append/push_item.h"
#include "worker/call/admin.h"
#include "worker/core/payload.h"
#include "worker/core/queue_list.h"
#include "worker/wait/wake.h"

#define REPLAY_ID_PREFIX "dlq:"
enum { REPLAY_ID_SIZE = sizeof REPLAY_ID_PREFIX - 1 + UUID_TEXT_SIZE };

PG_STATEMENT(
    read_statement, "dlq_read",
    "select " DLQ_LETTER_SQL ", l.queue, l.partition, consumer_group,"
    " queen.dlq_keeps_id_v1(l.id), " DLQ_EXPIRED_SQL
    ", queen.queue_serving_v1(l.queue, consumer_group)"
    " from queen.dlq_read_v2($1, queen.partition_shown_v1($2), $3) as l" DLQ_TARGET_SQL("$4"),
    PG_UUID, PG_UUID, PG_BYTEA, PG_BOOL);

PG_STATEMENT(move_statement, "dlq_move",
             "select result, off, letter_id, message_id,"
             " queen.dlq_receivers_v1(($1::queen.segments).queues[1], $8),"
             " queen.dlq_replay_warning_v1(($1::queen.segments).queues[1])"
             " from queen.dlq_move_v2($1, $2, $3, $4, p_id => $6, p_message_id => $7)",
             STORE_TYPES, PG_UUID, PG_UUID, PG_TEXT);

enum {
    READ_QUEUE = LETTER_COLUMNS,
    READ_PARTITION,
    READ_GROUP,
    READ_KEEPS_ID,
    READ_EXPIRED,
    READ_SERVING
};
enum { MOVE_RESULT, MOVE_OFFSET, MOVE_LETTER_ID, MOVE_MESSAGE_ID, MOVE_OTHER_GROUPS, MOVE_WARNING };

struct replay {
    struct admin_call admin;
    bool by_id; /* else by address */
    bool only_failed_group, keep_id;
    struct slice asked_id;
    struct uuid id; /* of the row; by address: known once it was read */
    struct slice partition_id_text, transaction_id;
    struct uuid partition_id;
    struct slice queue, partition; /* where to; empty = where it came from */
    /* Of the row, copied. */
    struct slice group, original_id;
    bool has_original_id;
    struct store_message copy; /* the new message */
    uint64_t woken;            /* the hash of the queue whose polls can get it */
    struct uuid request_id;
    bool moving; /* the move was sent: from then on its outcome counts */
};

static struct replay *replay_of_job(const struct pg_job *job)
{
    return TABLE_OWNER(TABLE_OWNER(job, struct admin_call, pg.job), struct replay, admin);
}

static void replay_write_text(struct buf *body, const char *key, struct slice text)
{
    buf_printf(body, ",\"%s\":", key);
    json_write_string(body, text);
}

static int replay_not_found(const struct replay *replay, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"success\":false");
    if (replay->by_id) {
        BUF_PUT_LITERAL(body, ",\"result\":\"gone\"");
        replay_write_text(body, "dlqId", replay->asked_id);
        BUF_PUT_LITERAL(body, ",\"error\":\"Message not found\",\"message\":\"No dead-letter row "
                              "with this id: it was already replayed or purged\"}");
    } else {
        replay_write_text(body, "partitionId", replay->partition_id_text);
        replay_write_text(body, "transactionId", replay->transaction_id);
        BUF_PUT_LITERAL(body, ",\"error\":\"Message not found\",\"message\":\"No dead-letter row "
                              "for this address. Only dead-lettered messages can be replayed\"}");
    }
    return 404;
}

static int replay_no_payload(bool expired, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"success\":false,\"error\":\"the dead letter has no payload\","
                          "\"dlqRowRemoved\":false");
    if (expired)
        BUF_PUT_LITERAL(body, ",\"payloadExpired\":true,\"message\":\"Nothing was replayed: the "
                              "payload had expired when the message was dead-lettered\"}");
    else
        BUF_PUT_LITERAL(body, ",\"message\":\"The message could not be read any more when it was "
                              "dead-lettered\"}");
    return 409;
}

static void replay_answer_bad(struct request *r, int status, const char *text)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"success\":false");
    replay_write_text(&body, "error", slice_of(text));
    BUF_PUT_LITERAL(&body, ",\"message\":\"The replay body is optional; when present it may name a "
                           "queue and/or a partition to move the message to\"}");
    request_answer(r, status, NULL, (struct slice){0}, &body);
}

static void replay_fail(struct admin_call *admin, const struct pg_outcome *outcome)
{
    const struct replay *replay = TABLE_OWNER(admin, struct replay, admin);
    struct buf body = {0};
    if (storage_failed(admin->w, admin->r, &admin->pg, outcome))
        return;
    /* Raised by dlq_retry_target_v1 and dlq_new_ids_check_v1. */
    if (strcmp(outcome->sqlstate, "22023") == 0) {
        admin_call_fail(admin, outcome);
        return;
    }
    bool unknown = replay->moving && (admin->pg.unsettled || outcome->status == PG_UNKNOWN);
    bool passing = outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome);
    if (!passing)
        logger_error("dlq", "replay failed: %s %s", outcome->sqlstate, outcome->text);
    BUF_PUT_LITERAL(&body, "{\"success\":false");
    if (unknown) {
        BUF_PUT_LITERAL(&body, ",\"error\":\"outcome_unknown\",\"dlqRowRemoved\":null,\"message\":"
                               "\"The outcome of this replay is unknown. Read the dead-letter list "
                               "again: if the row is gone, the move happened\"}");
    } else {
        replay_write_text(&body, "error",
                          passing ? SLICE_LITERAL("timeout: the database is not available")
                                  : SLICE_LITERAL("the database refused the replay"));
        BUF_PUT_LITERAL(&body, ",\"dlqRowRemoved\":false,\"message\":\"Nothing was replayed: the "
                               "dead-letter row is untouched\"}");
    }
    if (passing || unknown)
        request_answer(admin->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
    else
        request_answer(admin->r, 500, NULL, (struct slice){0}, &body);
}

static void move_build(struct pg_job *job, struct pg_params *params)
{
    const struct replay *replay = replay_of_job(job);
    struct store_segment segment = {.queue = replay->queue,
                                    .partition = replay->only_failed_group ? SLICE_LITERAL("")
                                                                           : replay->partition,
                                    .list = &replay->copy,
                                    .count = 1};
    store_bind(push_store(replay->admin.w), &segment, 1, &replay->request_id,
               replay->admin.pg.unsettled, params);
    pg_param_uuid(params, &replay->id);
    pg_param_uuid(params, &replay->copy.id);
    pg_param_text(params, replay->group);
}

static struct slice replay_transaction_id(struct arena *arena, struct uuid letter_id)
{
    char text[REPLAY_ID_SIZE] = REPLAY_ID_PREFIX;
    uuid_format(&letter_id, text + sizeof REPLAY_ID_PREFIX - 1);
    return arena_copy(arena, (struct slice){text, sizeof text});
}

static int move_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct replay *replay = TABLE_OWNER(admin, struct replay, admin);
    static const struct uuid nobody;
    struct slice result = pg_get_bytes(r, 0, MOVE_RESULT);
    bool moved = slice_is(result, "moved");
    if (slice_is(result, "gone"))
        return replay_not_found(replay, body);
    if (moved)
        audit_done(admin->audit, 1);
    bool shares_copy = !pg_is_null(r, 0, MOVE_LETTER_ID);
    if (shares_copy) {
        replay->copy.transaction_id =
            replay_transaction_id(request_arena(admin->r), pg_get_uuid(r, 0, MOVE_LETTER_ID));
        replay->copy.id = pg_get_uuid(r, 0, MOVE_MESSAGE_ID);
    } else if (moved) {
        WORKER_COUNT(admin->w, push_messages, 1);
        wake_send(admin->w, replay->woken, table_hash(replay->partition, (struct slice){0}), 0);
    }
    if (moved && !replay->only_failed_group && !pg_is_null(r, 0, MOVE_WARNING))
        request_warn(admin->r, "%.*s", SLICE_ARGS(pg_get_bytes(r, 0, MOVE_WARNING)));
    BUF_PUT_LITERAL(body, "{\"success\":true");
    replay_write_text(body, "result", result);
    replay_write_text(body, "queue", scope_plain_name(replay->queue));
    replay_write_text(body, "partition", partition_label(replay->partition));
    replay_write_text(body, "consumerGroup", replay->group);
    if (moved && !shares_copy && !replay->only_failed_group &&
        !pg_is_null(r, 0, MOVE_OTHER_GROUPS)) {
        BUF_PUT_LITERAL(body, ",\"otherGroups\":");
        buf_put_slice(body, pg_get_bytes(r, 0, MOVE_OTHER_GROUPS));
    }
    BUF_PUT_LITERAL(body, ",\"dlqId\":");
    json_write_uuid(body, &replay->id);
    if (replay->has_original_id)
        replay_write_text(body, "originalTransactionId", replay->original_id);
    else
        BUF_PUT_LITERAL(body, ",\"originalTransactionId\":null");
    BUF_PUT_LITERAL(body, ",\"replayedAs\":{\"index\":0,\"message_id\":");
    json_write_uuid(body, moved ? &replay->copy.id : &nobody);
    replay_write_text(body, "transaction_id", replay->copy.transaction_id);
    replay_write_text(body, "queueName", scope_plain_name(replay->queue));
    buf_printf(body, ",\"status\":\"%s\",\"offset\":%lld},\"dlqRowRemoved\":%s}",
               moved && !shares_copy ? "queued" : "duplicate",
               (long long)pg_get_int8(r, 0, MOVE_OFFSET), moved ? "true" : "false");
    return 200;
}

static void replay_write_original(struct buf *out, const PGresult *r, int row)
{
    BUF_PUT_LITERAL(out, "{\"id\":");
    if (pg_is_null(r, row, LETTER_MESSAGE_ID)) {
        BUF_PUT_LITERAL(out, "\"\"");
    } else {
        struct uuid id = pg_get_uuid(r, row, LETTER_MESSAGE_ID);
        json_write_uuid(out, &id);
    }
    replay_write_text(out, "transactionId",
                      pg_is_null(r, row, LETTER_TRANSACTION_ID)
                          ? SLICE_LITERAL("")
                          : pg_get_bytes(r, row, LETTER_TRANSACTION_ID));
    buf_putc(out, '}');
}

struct store_message dlq_replay_message(struct worker *w, struct arena *arena, struct slice queue,
                                        const PGresult *r, int row)
{
    struct buf original = {0};
    replay_write_original(&original, r, row);
    struct store_message message = {
        .id = uuid_v7_ordered(),
        .transaction_id = replay_transaction_id(arena, pg_get_uuid(r, row, LETTER_ID)),
        .payload = payload_reseal(w, arena, queue, pg_get_bytes(r, row, LETTER_PAYLOAD),
                                  buf_slice(&original))};
    message.hash = txn_hash_of(message.transaction_id);
    buf_free(&original);
    return message;
}

void dlq_replay_keep_id(struct store_message *copy, struct arena *arena, const PGresult *r, int row)
{
    copy->transaction_id = arena_copy(arena, pg_get_bytes_or_empty(r, row, LETTER_TRANSACTION_ID));
    copy->hash = txn_hash_of(copy->transaction_id);
}

bool dlq_replay_read_target(struct json_value only, struct json_value keep, bool *only_failed_group,
                            bool *keep_id, struct err *err)
{
    if (!json_field_bool(keep, "keepId", keep_id, err))
        return false;
    *only_failed_group |= *keep_id;
    if (!json_field_bool(only, "onlyFailedGroup", only_failed_group, err))
        return false;
    return *only_failed_group || !*keep_id ||
           err_set(err, "keepId cannot be combined with onlyFailedGroup: false");
}

static void replay_audit(struct replay *replay, const PGresult *r)
{
    struct arena *arena = request_arena(replay->admin.r);
    char id[UUID_TEXT_SIZE];
    uuid_format(&replay->id, id);
    replay->admin.audit = AUDIT_BEGIN(
        &replay->admin, "dlq.replay", {"queue", arena_copy(arena, pg_get_bytes(r, 0, READ_QUEUE))},
        {"group", replay->group},
        {"partition", arena_copy(arena, partition_label(pg_get_bytes(r, 0, READ_PARTITION)))},
        {"transaction_id", replay->original_id},
        {"dlq_id", arena_copy(arena, (struct slice){id, sizeof id})},
        {"to_queue", scope_plain_name(replay->queue)},
        {"to_partition", partition_label(replay->partition)});
}

/* A job's receipt applies only under its id and in its place, which another queue cannot offer. */
static void replay_keep_receipt(struct replay *replay, const PGresult *r)
{
    if (replay->queue.n > 0 && !slice_equal(replay->queue, pg_get_bytes(r, 0, READ_QUEUE)))
        return;
    struct slice own_partition = partition_label(pg_get_bytes(r, 0, READ_PARTITION));
    if (replay->partition.n > 0 && !slice_equal(replay->partition, own_partition))
        request_ignore(replay->admin.r,
                       "partition was ignored: a job with a receipt keeps its own");
    replay->queue = (struct slice){0};
    replay->partition = (struct slice){0};
    replay->only_failed_group = true;
    replay->keep_id = true;
}

static int read_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct replay *replay = TABLE_OWNER(admin, struct replay, admin);
    struct arena *arena = request_arena(admin->r);
    if (PQntuples(r) == 0)
        return replay_not_found(replay, body);
    if (pg_is_null(r, 0, LETTER_PAYLOAD))
        return replay_no_payload(pg_get_bool(r, 0, READ_EXPIRED), body);
    replay->id = pg_get_uuid(r, 0, LETTER_ID);
    if (pg_get_bool(r, 0, READ_KEEPS_ID))
        replay_keep_receipt(replay, r);
    bool redirected = replay->queue.n > 0 || replay->partition.n > 0;
    if (replay->queue.n == 0)
        replay->queue = arena_copy(arena, pg_get_bytes(r, 0, READ_QUEUE));
    replay->woken =
        table_hash(replay->only_failed_group ? pg_get_bytes(r, 0, READ_SERVING) : replay->queue,
                   (struct slice){0});
    if (replay->partition.n == 0)
        replay->partition = arena_copy(arena, pg_get_bytes(r, 0, READ_PARTITION));
    replay->group = arena_copy(arena, pg_get_bytes(r, 0, READ_GROUP));
    replay->has_original_id = !pg_is_null(r, 0, LETTER_TRANSACTION_ID);
    if (replay->has_original_id)
        replay->original_id = arena_copy(arena, pg_get_bytes(r, 0, LETTER_TRANSACTION_ID));
    replay->copy = dlq_replay_message(admin->w, arena, replay->queue, r, 0);
    if (replay->keep_id)
        dlq_replay_keep_id(&replay->copy, arena, r, 0);
    if (redirected)
        replay->partition = spread_partition(
            arena, partition_label(replay->partition),
            queue_list_spread(admin->w->spread_queues, replay->queue), &replay->copy.hash);
    if (key_guard_refuses(admin->w, admin->r, replay->queue, replay->copy.payload))
        return 0;
    replay->request_id = uuid_v7();
    replay->moving = true;
    replay_audit(replay, r);
    admin_call_next(admin, &move_statement, move_build, move_render);
    return 0;
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct replay *replay = replay_of_job(job);
    if (replay->by_id) {
        pg_param_uuid(params, &replay->id);
        pg_param_null(params);
        pg_param_null(params);
    } else {
        pg_param_null(params);
        pg_param_uuid(params, &replay->partition_id);
        pg_param_bytea(params, replay->transaction_id);
    }
    pg_param_bool(params, replay->only_failed_group);
}

bool dlq_replay_paused(struct worker *w, struct request *r)
{
    struct buf body = {0};
    if (!maintenance_is_on(w->shm, MAINTENANCE_PUSH))
        return false;
    BUF_PUT_LITERAL(&body, "{\"success\":false,\"result\":\"maintenance\",\"error\":\"push "
                           "maintenance is on\",\"dlqRowRemoved\":false,\"message\":\"Nothing "
                           "was replayed: try again when push maintenance is over\"}");
    request_answer(r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
    return true;
}

/* known: the id or address has the form of one. */
static void replay_start(struct replay *replay, bool known)
{
    if (dlq_replay_paused(replay->admin.w, replay->admin.r))
        return;
    if (!known) {
        struct buf body = {0};
        int status = replay_not_found(replay, &body);
        request_answer(replay->admin.r, status, NULL, (struct slice){0}, &body);
        return;
    }
    replay->admin.render = read_render;
    replay->admin.fail = replay_fail;
    key_guard_await(&replay->admin, admin_call_start);
}

static struct replay *replay_new(struct worker *w, struct request *r)
{
    struct replay *replay = arena_zarray(request_arena(r), 1, sizeof *replay);
    admin_call_init(&replay->admin, w, r, &read_statement, read_build);
    return replay;
}

/* A name of the destination. Returns the HTTP status of the refusal, or 0. */
static int replay_destination(struct arena *arena, const char *field, struct json_value v,
                              struct slice *out, struct err *err)
{
    if (!json_present(v))
        return 0;
    if (v.type == JSON_STRING && !json_string(v, arena, out, err))
        return 400;
    *out = slice_trim(*out);
    if (out->n == 0) {
        (void)err_set(err, "%s override must be a non-empty name", field);
        return 400;
    }
    return name_check(field, *out, err);
}

/* Reads the optional body; the HTTP status of its refusal, or 0. */
static int replay_body(struct replay *replay, struct err *err)
{
    static const char expected[] =
        "bad body: expected {} or {\"queue\":\"...\",\"partition\":\"...\"}";
    struct arena *arena = request_arena(replay->admin.r);
    struct json_value queue, partition, only, keep;
    const struct json_field fields[] = {{"queue", &queue},
                                        {"partition", &partition},
                                        {"onlyFailedGroup", &only},
                                        {"keepId", &keep}};
    if (!json_field_optional_body(request_body(replay->admin.r), JSON_FIELDS(fields), err)) {
        (void)err_prefix(err, "%s", expected);
        return 400;
    }
    if (!dlq_replay_read_target(only, keep, &replay->only_failed_group, &replay->keep_id, err))
        return 400;
    if (replay->only_failed_group && (json_present(queue) || json_present(partition))) {
        (void)err_set(err, "%s cannot be combined with queue or partition",
                      replay->keep_id ? "keepId" : "onlyFailedGroup");
        return 400;
    }
    int status = replay_destination(arena, "queue", queue, &replay->queue, err);
    if (status == 0 && replay->queue.n > 0)
        status = scope_queue(scope_of(replay->admin.r), "queue", &replay->queue, err);
    return status != 0 ? status
                       : replay_destination(arena, "partition", partition, &replay->partition, err);
}

void dlq_handle_replay(const struct route_call *c)
{
    struct slice id = c->names[0];
    struct err err;
    if (storage_refuses(c->w, c->r))
        return;
    struct replay *replay = replay_new(c->w, c->r);
    replay->by_id = true;
    replay->asked_id = id;
    int status = replay_body(replay, &err);
    if (status != 0)
        replay_answer_bad(c->r, status, err.text);
    else
        replay_start(replay, uuid_read(id, &replay->id));
}

void dlq_handle_retry(const struct route_call *c)
{
    struct slice partition_id = c->names[0];
    struct err err;
    if (storage_refuses(c->w, c->r))
        return;
    struct json_value only, keep;
    const struct json_field fields[] = {{"onlyFailedGroup", &only}, {"keepId", &keep}};
    struct replay *replay = replay_new(c->w, c->r);
    if (!json_field_optional_body(request_body(c->r), JSON_FIELDS(fields), &err) ||
        !dlq_replay_read_target(only, keep, &replay->only_failed_group, &replay->keep_id, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    replay->partition_id_text = partition_id;
    replay->transaction_id = c->names[1];
    bool known = partition_id_read(partition_id, &replay->partition_id);
    replay_start(replay, known);
}
