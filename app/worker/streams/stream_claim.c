/* Lets a runner close the windows of quiet partitions: lists those with state, and leases them. */
#include "worker/call/report.h"
#include "worker/streams/streams.h"

enum { PARTITIONS_PER_CALL = 1000, CLAIM_DEFAULT_S = 30, CLAIM_MAX_S = 86400 };

PG_STATEMENT(claim_statement, "streams_claim",
             "select queen.streams_claim_v1($1::uuid, $2, $3::jsonb, $4, $5)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_TEXT, PG_INT4);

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

static bool claim_read(struct admin_call *call, struct err *err)
{
    struct json_value query, group, ids, seconds, element;
    const struct json_field fields[] = {{"query_id", &query},
                                        {"consumer_group", &group},
                                        {"partition_ids", &ids},
                                        {"lease_seconds", &seconds}};
    struct arena *arena = request_arena(call->r);
    size_t count;
    call->number[0] = CLAIM_DEFAULT_S;
    if (!streams_read_body(call->r, JSON_FIELDS(fields), err) ||
        !id_read(query, "query_id", arena, &call->text[0], err) ||
        !json_field_text(group, "consumer_group", arena, &call->text[1], err) ||
        !json_field_list(ids, "partition_ids", PARTITIONS_PER_CALL, &count, err) ||
        !json_field_range(seconds, "lease_seconds", 1, CLAIM_MAX_S, &call->number[0], err))
        return false;
    for (struct json_iter it = json_iterate(ids); json_next(&it, &element);)
        if (!id_read(element, "each of partition_ids", arena, &(struct slice){0}, err))
            return false;
    if (call->text[1].n == 0)
        call->text[1] = SLICE_LITERAL(QUEUE_MODE_GROUP);
    call->text[2] = ids.raw;
    struct uuid lease = uuid_v7();
    char *lease_text = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(&lease, lease_text);
    call->text[3] = (struct slice){lease_text, UUID_TEXT_SIZE};
    return name_check_consumer("consumer_group", call->text[1], err) == 0;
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
    call->number[1] = input_clamp("limit", page, 1, PARTITIONS_PER_CALL);
    call->pg.reads = true;
    report_start(report);
}
