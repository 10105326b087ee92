/* Lets a runner close the windows of quiet partitions: lists those with state, and leases them. */
#include "log/partition_number.h"
#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/core/holder.h"
#include "worker/streams/streams.h"

enum { PARTITIONS_PER_CALL = 1000, CLAIM_DEFAULT_S = 30, CLAIM_MAX_S = 86400 };

PG_STATEMENT(claim_statement, "streams_claim",
             "select queen.streams_claim_v2($1::uuid, $2, $3::jsonb -> 'ids', $4, $5,"
             " $3::jsonb -> 'sent')"
             " from queen.lease_holders_add_v1(array[$6::uuid], array[$7], array[nullif($8, '')])",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_TEXT, PG_TEXT, PG_TEXT);

PG_STATEMENT(partitions_statement, "streams_state_partitions",
             "select queen.streams_state_partitions_v1($1::uuid, $2::uuid, $3, $4)", PG_TEXT,
             PG_TEXT, PG_INT8, PG_INT4);

/* An absent value leaves *text, which must then be a UUID already. */
static bool id_read(struct json_value v, const char *field, struct arena *arena, struct slice *text,
                    struct err *err)
{
    struct uuid id;
    return json_field_text(v, field, arena, text, err) &&
           (uuid_read(*text, &id) || err_set(err, "%s must be a UUID", field));
}

static struct slice id_text(const struct uuid *id, struct arena *arena)
{
    char *text = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(id, text);
    return (struct slice){text, UUID_TEXT_SIZE};
}

/* Sets the statement's parameters for the lease id and its holder. */
static bool claim_read_holder(struct admin_call *call, struct json_value consumer, struct err *err)
{
    struct arena *arena = request_arena(call->r);
    struct slice sent = {0};
    if (!json_field_text(consumer, "consumer", arena, &sent, err) || !holder_check(sent, err))
        return false;
    struct holder holder = holder_of(call->r, sent);
    struct uuid lease = holder_new_lease(&holder, LEASE_OF_CONSUMER);
    call->text[3] = id_text(&lease, arena);
    call->text[4] = id_text(&holder.tenant, arena);
    call->text[5] = holder_tag(&holder, arena_alloc(arena, HOLDER_TAG_SIZE + 1));
    if (holder.name.n > 0)
        call->text[6] = holder.name;
    return true;
}

/* Sets the statement's parameter: each id as a UUID, and in the form that the runner knows. */
static bool claim_read_partitions(struct admin_call *call, struct json_value ids, struct err *err)
{
    struct arena *arena = request_arena(call->r);
    struct buf json = {0};
    struct json_value element;
    BUF_PUT_LITERAL(&json, "{\"ids\":[");
    size_t count = 0;
    for (struct json_iter it = json_iterate(ids); json_next(&it, &element); count++) {
        struct uuid id;
        if (element.type != JSON_STRING || !partition_id_read(json_prose(element, arena), &id)) {
            buf_free(&json);
            return err_set(err, "each of partition_ids must be a partitionId, as a pop gives it");
        }
        if (count > 0)
            buf_putc(&json, ',');
        json_write_uuid(&json, &id);
    }
    buf_printf(&json, "],\"sent\":%.*s}", SLICE_WHOLE(ids.raw));
    call->text[2] = arena_copy(arena, buf_slice(&json));
    buf_free(&json);
    return true;
}

static bool claim_read(struct admin_call *call, struct err *err)
{
    struct json_value query, group, ids, seconds, consumer;
    const struct json_field fields[] = {{"query_id", &query},
                                        {"consumer_group", &group},
                                        {"partition_ids", &ids},
                                        {"lease_seconds", &seconds},
                                        {"consumer", &consumer}};
    struct arena *arena = request_arena(call->r);
    size_t count;
    call->number[0] = CLAIM_DEFAULT_S;
    if (!streams_read_body(call->r, JSON_FIELDS(fields), err) ||
        !id_read(query, "query_id", arena, &call->text[0], err) ||
        !json_field_text(group, "consumer_group", arena, &call->text[1], err) ||
        !json_field_list(ids, "partition_ids", PARTITIONS_PER_CALL, &count, err) ||
        !json_field_range(seconds, "lease_seconds", 1, CLAIM_MAX_S, &call->number[0], err) ||
        !claim_read_partitions(call, ids, err))
        return false;
    if (call->text[1].n == 0)
        call->text[1] = SLICE_LITERAL(QUEUE_MODE_GROUP);
    return name_check_consumer("consumer_group", call->text[1], err) == 0 &&
           claim_read_holder(call, consumer, err);
}

void streams_handle_claim(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &claim_statement);
    struct err err;
    if (claim_read(&report->call, &err))
        report_start(report);
    else
        request_answer_error(c->r, 400, "%s", err.text);
}

void streams_handle_state_partitions(const struct route_call *c)
{
    struct json_value query, after, untouched, limit;
    const struct json_field fields[] = {{"query_id", &query},
                                        {"after", &after},
                                        {"untouched_for_ms", &untouched},
                                        {"limit", &limit}};
    struct report *report = report_new(c->w, c->r, &partitions_statement);
    struct admin_call *call = &report->call;
    struct err err;
    int64_t page = PARTITIONS_PER_CALL;
    call->text[1] = SLICE_LITERAL("00000000-0000-0000-0000-000000000000");
    if (!streams_read_body(c->r, JSON_FIELDS(fields), &err) ||
        !id_read(query, "query_id", request_arena(c->r), &call->text[0], &err) ||
        !id_read(after, "after", request_arena(c->r), &call->text[1], &err) ||
        !json_field_range(untouched, "untouched_for_ms", 0, INT64_MAX, &call->number[0], &err) ||
        !json_field_int(limit, "limit", &page, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    call->number[1] = input_cap("limit", page, 1, PARTITIONS_PER_CALL);
    call->pg.reads = true;
    report_start(report);
}
