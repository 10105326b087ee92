/* POST /streams/v1/cycle: state, sink messages and the ack of a batch, all of it or nothing. */
#include "fcgi/request_input.h"
#include "log/partition_number.h"
#include "worker/access/key_guard.h"
#include "worker/admission/admission.h"
#include "worker/admission/message_rate.h"
#include "worker/core/group_activity.h"
#include "worker/streams/streams.h"

#include "base/logger.h"
#include "log/job_id.h"
#include "pg/result.h"
#include "shm/registry.h"
#include "wire/json_write.h"
#include "worker/ack/ack_params.h"
#include "worker/core/observe.h"
#include "worker/items/item_render.h"
#include "worker/streams/stream_sinks.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum { CYCLE_LEASE_BYTES = 128, CYCLE_TYPE_BYTES = 64 };

PG_STATEMENT(cycle_statement, "streams_cycle",
             "select " STORE_COLUMNS ", error, queue_name, ack_count, lease_released"
             " from queen.streams_cycle_v1($1, $2, $3, $4, $5,"
             " p_query_id => $6, p_partition_id => $7, p_group => $8, p_types => $9,"
             " p_keys => $10, p_values => $11, p_window_ends => $12::text[]::float8[],"
             " p_ok => $13, p_lease => $14, p_count => $15, p_release => $16)",
             STORE_TYPES, PG_UUID, PG_UUID, PG_TEXT, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,
             PG_TEXT_ARRAY, PG_BOOL, PG_TEXT, PG_INT4, PG_BOOL);
enum { CYCLE_ERROR = STORE_COLUMN_COUNT, CYCLE_QUEUE, CYCLE_ACK_COUNT, CYCLE_RELEASED };

struct state_op {
    struct slice type, key;
    struct slice value;      /* JSON; p = NULL: a delete */
    struct slice window_end; /* a number as text; p = NULL: the value has none */
};

struct cycle {
    struct push_gate gate;
    struct pg_call pg;
    struct worker *w;
    struct request *r;
    struct uuid request_id;

    struct slice query_id, partition_id; /* as sent */
    struct uuid query_uuid, partition_uuid;
    bool query_known, partition_known; /* it is a UUID */
    struct slice group;
    struct state_op *ops;
    size_t op_count;
    struct stream_sinks sinks;
    bool acks, ok, release;
    struct slice lease;
    bool counted;
    int32_t count;
};

/* The member windowEnd, if it is a number; of several the last counts. */
static struct slice state_window_end(struct json_value value, struct arena *arena)
{
    struct json_value key, member;
    struct slice number = {0}, name;
    struct err ignored;
    if (value.type != JSON_OBJECT)
        return number;
    for (struct json_iter it = json_iterate(value); json_next_member(&it, &key, &member);)
        if (json_string(key, arena, &name, &ignored) && slice_is(name, "windowEnd"))
            number = member.type == JSON_NUMBER ? member.raw : (struct slice){0};
    if (number.p == NULL)
        return number;
    struct buf text = {0}; /* a double: PostgreSQL refuses what is out of its range */
    buf_printf(&text, "%.17g", strtod(arena_cstr(arena, number), NULL));
    number = arena_copy(arena, buf_slice(&text));
    buf_free(&text);
    return number;
}

static bool state_op_parse(struct json_value element, struct arena *arena, struct state_op *op,
                           struct err *err)
{
    struct json_value type, key, value;
    const struct json_field fields[] = {{"type", &type}, {"key", &key}, {"value", &value}};
    if (element.type != JSON_OBJECT)
        return err_set(err, "must be an object, found %s", json_type_name(element.type));
    if (!json_field_pick(element, JSON_FIELDS(fields), err) ||
        !json_field_string(type, "type", arena, &op->type, err) ||
        !streams_key(key, arena, &op->key, err))
        return false;
    if (op->type.n == 0)
        return err_set(err, "type is required");
    if (op->type.n > CYCLE_TYPE_BYTES || memchr(op->type.p, 0, op->type.n) != NULL)
        return err_set(err, "type must be upsert or delete");
    if (slice_is(op->type, "delete"))
        return true;
    op->value = value.type == JSON_ABSENT ? SLICE_LITERAL("null") : value.raw;
    op->window_end = state_window_end(value, arena);
    return true;
}

static int cycle_parse_ops(struct cycle *c, struct json_value array, struct err *err)
{
    struct arena *arena = request_arena(c->r);
    struct json_value element;
    size_t count = json_count(array);
    if (json_present(array) && array.type != JSON_ARRAY) {
        (void)err_set(err, "state_ops must be an array, found %s", json_type_name(array.type));
        return 400;
    }
    if (count > STREAMS_MAX_ELEMENTS) {
        (void)err_set(err, "state_ops has %zu elements, the limit is %d", count,
                      STREAMS_MAX_ELEMENTS);
        return 413;
    }
    c->ops = arena_zarray(arena, count, sizeof *c->ops);
    for (struct json_iter it = json_iterate(array); json_next(&it, &element); c->op_count++) {
        if (!state_op_parse(element, arena, &c->ops[c->op_count], err)) {
            (void)err_prefix(err, "state_ops[%zu]", c->op_count);
            return 400;
        }
    }
    return 0;
}

static bool cycle_parse_ack(struct cycle *c, struct json_value ack, struct err *err)
{
    struct json_value lease, status, count;
    const struct json_field fields[] = {
        {"leaseId", &lease}, {"status", &status}, {"count", &count}, {"transactionId", NULL}};
    struct arena *arena = request_arena(c->r);
    struct slice status_text = {0};
    c->lease = SLICE_LITERAL("");
    if (!json_present(ack))
        return true;
    ack = json_field_as_object(ack);
    if (ack.type != JSON_OBJECT)
        return err_set(err, "ack must be an object or null, found %s", json_type_name(ack.type));
    if (!json_field_pick(ack, JSON_FIELDS(fields), err) ||
        !json_field_string(lease, "leaseId", arena, &c->lease, err) ||
        !json_field_string(status, "status", arena, &status_text, err))
        return err_prefix(err, "ack");
    if (c->lease.n > CYCLE_LEASE_BYTES ||
        (c->lease.n > 0 && memchr(c->lease.p, 0, c->lease.n) != NULL))
        c->lease = SLICE_LITERAL(""); /* no lease of ours: refused as a foreign one */
    if (json_present(count)) {
        int64_t n;
        if (!json_int64(count, &n) || n < 0 || n > INT32_MAX)
            return err_set(err, "ack.count must be a whole number from 0 to %d", INT32_MAX);
        c->counted = true;
        c->count = (int32_t)n;
    }
    c->acks = true;
    c->ok = ack_status_of(status, status_text) == ACK_COMPLETED;
    return true;
}

/* Returns 0 or the HTTP status of the refusal. */
static int cycle_parse(struct cycle *c, struct err *err)
{
    struct json_value query, partition, group, ops, items, ack, release;
    const struct json_field fields[] = {{"query_id", &query},       {"partition_id", &partition},
                                        {"consumer_group", &group}, {"state_ops", &ops},
                                        {"push_items", &items},     {"ack", &ack},
                                        {"release_lease", &release}};
    struct arena *arena = request_arena(c->r);
    if (!streams_read_body(c->r, JSON_FIELDS(fields), err) ||
        !json_field_string(query, "query_id", arena, &c->query_id, err) ||
        !json_field_string(partition, "partition_id", arena, &c->partition_id, err) ||
        !json_field_string(group, "consumer_group", arena, &c->group, err))
        return 400;
    if (c->query_id.n == 0 || c->partition_id.n == 0) {
        (void)err_set(err, "%s is required", c->query_id.n == 0 ? "query_id" : "partition_id");
        return 400;
    }
    c->query_known = uuid_read(c->query_id, &c->query_uuid);
    c->partition_known = partition_id_read(c->partition_id, &c->partition_uuid);
    if (c->group.n == 0)
        c->group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    c->release = true;
    int status = name_check_consumer("consumer_group", c->group, err);
    if (status == 0 && (!json_field_bool(release, "release_lease", &c->release, err) ||
                        !cycle_parse_ack(c, ack, err)))
        status = 400;
    if (status == 0)
        status = cycle_parse_ops(c, ops, err);
    if (status == 0)
        status = stream_sinks_parse(c->w, items, c->r, &c->partition_uuid, &c->sinks, err);
    return status;
}

static void cycle_build(struct pg_job *job, struct pg_params *params)
{
    struct cycle *c = TABLE_OWNER(job, struct cycle, pg.job);
    store_bind(push_store(c->w), c->sinks.segments, c->sinks.segment_count, &c->request_id,
               c->pg.unsettled, params);
    if (c->query_known)
        pg_param_uuid(params, &c->query_uuid);
    else
        pg_param_null(params);
    if (c->partition_known)
        pg_param_uuid(params, &c->partition_uuid);
    else
        pg_param_null(params);
    pg_param_text(params, c->group);
    PG_ARRAY(params, PG_TEXT, c->op_count, c->ops[i].type);
    PG_ARRAY(params, PG_TEXT, c->op_count, c->ops[i].key);
    PG_ARRAY_IF(params, PG_TEXT, c->op_count, c->ops[i].value.p, c->ops[i].value);
    PG_ARRAY_IF(params, PG_TEXT, c->op_count, c->ops[i].window_end.p, c->ops[i].window_end);
    if (c->acks)
        pg_param_bool(params, c->ok);
    else
        pg_param_null(params);
    pg_param_text(params, c->lease);
    if (c->counted)
        pg_param_int4(params, c->count);
    else
        pg_param_null(params);
    pg_param_bool(params, c->release);
}

static void cycle_give_up(struct cycle *c, const struct pg_outcome *outcome)
{
    if (storage_failed(c->w, c->r, &c->pg, outcome))
        return;
    if (c->pg.unsettled) {
        request_answer_unavailable(c->r, "outcome_unknown",
                                   "the cycle may or may not have been committed");
    } else if (outcome->status == PG_NOT_SENT) {
        request_answer_unavailable(c->r, "timeout", "the database is not available");
    } else {
        logger_error("streams", "cycle failed: %s %s", outcome->sqlstate, outcome->text);
        request_answer_error(c->r, 500, "cycle failed: %s", outcome->sqlstate);
    }
}

/* What the cursor's release makes claimable, and the registry's entry, which is of no use now. */
static void cycle_released(struct cycle *c, struct slice queue)
{
    const struct slice none = {0};
    struct uuid lease;
    struct uuid key = scope_registry_key(c->pg.job.scope, &c->partition_uuid);
    if (uuid_read(c->lease, &lease))
        registry_drop(c->w->shm, &key, c->group, &lease);
    wake_released(c->w, table_hash(queue, none), c->group, &c->partition_uuid, !c->ok);
}

static void cycle_write_ack(const struct cycle *c, const PGresult *r, int row, struct buf *body)
{
    if (!c->acks) {
        BUF_PUT_LITERAL(body, "null");
        return;
    }
    BUF_PUT_LITERAL(body, "{\"success\":true,\"count\":");
    buf_put_int(body, pg_get_int4(r, row, CYCLE_ACK_COUNT));
    BUF_PUT_LITERAL(body, ",\"lease_released\":");
    json_write_bool(body, pg_get_bool(r, row, CYCLE_RELEASED));
    BUF_PUT_LITERAL(body, ",\"dlq\":false}");
}

/* The members that every answer begins with. queue: a stored name; p = NULL if it is not known. */
static void cycle_write_head(const struct cycle *c, bool success, struct slice queue,
                             struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"success\":");
    json_write_bool(body, success);
    BUF_PUT_LITERAL(body, ",\"query_id\":");
    json_write_string(body, c->query_id);
    BUF_PUT_LITERAL(body, ",\"partition_id\":");
    json_write_string(body, c->partition_id);
    BUF_PUT_LITERAL(body, ",\"queueName\":");
    if (queue.p != NULL)
        json_write_string(body, scope_plain_name(queue));
    else
        BUF_PUT_LITERAL(body, "null");
    BUF_PUT_LITERAL(body, ",\"state_ops_applied\":");
    buf_put_int(body, success ? (int64_t)c->op_count : 0);
    BUF_PUT_LITERAL(body, ",\"push_results\":");
}

/* A failed cycle reports nothing as done, since nothing was. */
static void cycle_answer_failure(struct cycle *c, struct slice queue, struct slice error)
{
    struct buf body = {0};
    observe_failure(c->r, 200, error);
    cycle_write_head(c, false, queue, &body);
    BUF_PUT_LITERAL(&body, "[],\"ack_result\":null,\"error\":");
    json_write_string(&body, error);
    buf_putc(&body, '}');
    request_answer(c->r, 200, NULL, (struct slice){0}, &body);
}

/* row: the one about the whole cycle. */
static void cycle_answer(struct cycle *c, const PGresult *r, int row)
{
    struct buf body = {0};
    struct slice queue =
        pg_is_null(r, row, CYCLE_QUEUE) ? (struct slice){0} : pg_get_bytes(r, row, CYCLE_QUEUE);
    if (!pg_is_null(r, row, CYCLE_ERROR)) {
        cycle_answer_failure(c, queue, pg_get_bytes(r, row, CYCLE_ERROR));
        return;
    }
    stream_sinks_committed(c->w, &c->sinks, r, c->pg.unsettled);
    cycle_write_head(c, true, queue, &body);
    stream_sinks_write(&c->sinks, &body);
    BUF_PUT_LITERAL(&body, ",\"ack_result\":");
    cycle_write_ack(c, r, row, &body);
    if (c->acks && c->ok && pg_get_int4(r, row, CYCLE_ACK_COUNT) > 0) {
        struct uuid partition = job_id_partition(&c->partition_uuid);
        group_activity_note_ack(c->w, table_hash(queue, (struct slice){0}), &partition, c->group);
    }
    if (pg_get_bool(r, row, CYCLE_RELEASED))
        cycle_released(c, queue);
    buf_putc(&body, '}');
    request_answer(c->r, 200, NULL, (struct slice){0}, &body);
}

static void cycle_done(struct pg_job *job, const struct pg_outcome *outcome);

static void cycle_run_again(struct cycle *c)
{
    stream_sinks_group(&c->sinks, request_arena(c->r));
    pg_call_run(&c->pg, &cycle_statement, cycle_build, cycle_done);
}

static void cycle_links_settled(struct push_links *links, enum push_links_result result,
                                const struct pg_outcome *outcome)
{
    struct cycle *c = TABLE_OWNER(links, struct cycle, sinks.links);
    if (result == LINKS_READ)
        cycle_run_again(c);
    else
        cycle_give_up(c, outcome);
}

static void cycle_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct cycle *c = TABLE_OWNER(job, struct cycle, pg.job);
    if (outcome->status == PG_DONE) {
        const PGresult *r = outcome->result;
        int row = PQntuples(r) - 1;
        if (row < 0 || !pg_is_null(r, row, STORE_ORDINAL))
            die("streams_cycle_v1 did not say how the cycle ended");
        if (!pg_is_null(r, row, CYCLE_ERROR) &&
            slice_is(pg_get_bytes(r, row, CYCLE_ERROR), "duplicates") &&
            stream_sinks_duplicates(&c->sinks, r)) {
            if (!push_links_settle(&c->sinks.links, cycle_links_settled))
                cycle_run_again(c);
            return;
        }
        cycle_answer(c, r, row);
        return;
    }
    cycle_give_up(c, outcome);
}

static void cycle_arrange_sinks(struct cycle *c)
{
    push_items_spread(c->w, c->r, c->sinks.items, c->sinks.count);
    stream_sinks_group(&c->sinks, request_arena(c->r));
}

static void cycle_gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct cycle *c = TABLE_OWNER(gate, struct cycle, gate);
    if (push_items_refuse(c->w, c->r, c->sinks.items, c->sinks.count))
        return;
    if (gate->unspread)
        cycle_arrange_sinks(c);
    if (result == GATE_TIMEOUT)
        request_answer_unavailable(c->r, "timeout",
                                   key_guard_can_decide(c->w, c->r) ? GATE_TIMEOUT_TEXT
                                                                    : KEY_GUARD_TIMEOUT_TEXT);
    else
        pg_call_run(&c->pg, &cycle_statement, cycle_build, cycle_done);
}

static void cycle_start(struct cycle *c)
{
    cycle_arrange_sinks(c);
    for (size_t i = 0; i < c->sinks.segment_count; i++)
        push_gate_add(&c->gate, c->w, c->sinks.segments[i].queue, c->sinks.segments[i].partition);
    push_gate_wait(&c->gate, c->w, c->r, c->pg.job.deadline_ms, cycle_gate_done);
}

static void cycle_links_read(struct push_links *links, enum push_links_result result,
                             const struct pg_outcome *outcome)
{
    struct cycle *c = TABLE_OWNER(links, struct cycle, sinks.links);
    if (result == LINKS_READ && storage_refuses(c->w, c->r))
        return;
    if (result == LINKS_READ)
        cycle_start(c);
    else if (result == LINKS_NO_MEMORY)
        request_answer_overloaded(c->r);
    else if (result == LINKS_SOURCE_REFUSED)
        cycle_answer_failure(c, (struct slice){0}, slice_of(links->reason));
    else if (result == LINKS_TOO_LARGE)
        request_answer_error(c->r, 413, "push_items[%zu]: %s", links->culprit, links->error.text);
    else if (outcome->status == PG_REFUSED)
        cycle_give_up(c, outcome);
    else
        request_answer_unavailable(c->r, "timeout", "the database is not available");
}

void streams_handle_cycle(const struct route_call *route)
{
    struct worker *w = route->w;
    struct request *r = route->r;
    struct err err;
    struct cycle *c = arena_zarray(request_arena(r), 1, sizeof *c);
    c->w = w;
    c->r = r;
    int status = cycle_parse(c, &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return;
    }
    if (!request_input_accept(r))
        return;
    if (c->sinks.count > 0 ? storage_refuses(w, r)
                           : c->op_count > 0 && storage_refuses_values(w, r, true))
        return;
    if (message_rate_refuses(w, r, c->sinks.count))
        return;
    WORKER_COUNT(w, stream_cycles, 1);
    c->request_id = uuid_v7();
    admission_call_init(r, &c->pg);
    if (c->sinks.links.count > 0)
        push_links_read(&c->sinks.links, w, r, &c->pg, cycle_links_read);
    else
        cycle_start(c);
}
