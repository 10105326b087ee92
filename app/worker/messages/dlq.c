/* The dead letters of many messages: GET /api/v1/dlq, newest first, and DELETE /api/v1/dlq, the
 * purge of a queue (contract 2, section 3). */
#include "worker/messages/dlq.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/call/admin.h"
#include "worker/call/report.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"
#include "worker/messages/messages.h"

enum { DLQ_DEFAULT_LIMIT = 100 };

const char *const dlq_filters[] = {"queue", "consumerGroup", "partition", "from",
                                   "to",    "reason",        "cause",     NULL};

/* False: refused and answered. */
static bool dlq_read_filters(struct admin_call *call, struct slice query)
{
    for (size_t i = 0; dlq_filters[i] != NULL; i++)
        if (!listing_read_text(call->r, query, dlq_filters[i], &call->text[i]))
            return false;
    return true;
}

void dlq_bind_filters(const struct admin_call *call, struct pg_params *params)
{
    for (size_t i = 0; dlq_filters[i] != NULL; i++)
        pg_param_text(params, call->text[i]);
}

void dlq_audit_filters(struct admin_call *call, const char *action)
{
    const struct slice *text = call->text;
    call->audit =
        AUDIT_BEGIN(call, action, {"queue", text[DLQ_FILTER_QUEUE]},
                    {"group", text[DLQ_FILTER_GROUP]}, {"partition", text[DLQ_FILTER_PARTITION]},
                    {"from", text[DLQ_FILTER_FROM]}, {"to", text[DLQ_FILTER_TO]},
                    {"reason", text[DLQ_FILTER_REASON]}, {"cause", text[DLQ_FILTER_CAUSE]});
}

PG_STATEMENT(list_statement, "dlq_list",
             "select id, transaction_id, partition_id, queue, partition, consumer_group, error,"
             " retry_count, case when sum(length(payload)) over () <= $10 then payload end,"
             " failed_at, \"offset\", " DLQ_EXPIRED_SQL
             ", (sum(length(payload)) over () > $10) is true"
             " from queen.dlq_list_v2(" DLQ_FILTER_SQL ", $8, $9, " DLQ_CAUSE_SQL ") as l",
             DLQ_FILTER_TYPES, PG_INT4, PG_INT4, PG_INT8);

PG_STATEMENT(count_statement, "dlq_count",
             "select queen.dlq_count_v1(" DLQ_FILTER_SQL ", " DLQ_CAUSE_SQL ")", DLQ_FILTER_TYPES);

PG_STATEMENT(reasons_statement, "dlq_reasons",
             "select queen.dlq_reasons_v1(" DLQ_FILTER_SQL ", $8, $9, " DLQ_CAUSE_SQL
             ", p_by_cause => $10 <> 0)",
             DLQ_FILTER_TYPES, PG_INT4, PG_INT4, PG_INT4);

enum { DLQ_TOTAL = 2 }; /* in call.number: the matching dead letters; 0 unless count=true */

enum {
    DLQ_ID,
    DLQ_TRANSACTION_ID,
    DLQ_PARTITION_ID,
    DLQ_QUEUE,
    DLQ_PARTITION,
    DLQ_GROUP,
    DLQ_ERROR,
    DLQ_RETRY_COUNT,
    DLQ_PAYLOAD,
    DLQ_FAILED,
    DLQ_OFFSET,
    DLQ_EXPIRED,
    DLQ_WITHHELD,
};

static void dlq_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    dlq_bind_filters(call, params);
    pg_param_int4(params, (int32_t)call->number[0]);
    pg_param_int4(params, (int32_t)call->number[1]);
    pg_param_int8(params, admin_call_page_bytes(call));
}

static void dlq_write_payload(struct worker *w, struct buf *body, const struct frame *frame)
{
    struct payload payload;
    payload_open(frame, &payload);
    payload_write_data(w, &payload, body);
    payload_write_attributes(&payload, SHOW_ALL, SHOW_PRODUCER, body);
    if (payload.encrypted)
        BUF_PUT_LITERAL(body, ",\"isEncrypted\":true");
}

static void dlq_write_row(struct worker *w, struct buf *body, const PGresult *r, int row)
{
    struct uuid id = pg_get_uuid(r, row, DLQ_ID);
    struct uuid partition_id = pg_get_uuid(r, row, DLQ_PARTITION_ID);
    BUF_PUT_LITERAL(body, "{\"id\":");
    json_write_uuid(body, &id);
    listing_write_text(body, "transactionId", r, row, DLQ_TRANSACTION_ID);
    BUF_PUT_LITERAL(body, ",\"partitionId\":");
    json_write_uuid(body, &partition_id);
    listing_write_text(body, "queue", r, row, DLQ_QUEUE);
    listing_write_text(body, "partition", r, row, DLQ_PARTITION);
    message_write_offset(body, pg_get_int8(r, row, DLQ_OFFSET));
    listing_write_text(body, "consumerGroup", r, row, DLQ_GROUP);
    listing_write_text(body, "errorMessage", r, row, DLQ_ERROR);
    BUF_PUT_LITERAL(body, ",\"retryCount\":");
    buf_put_int(body, pg_get_int4(r, row, DLQ_RETRY_COUNT));
    struct frame frame = {0};
    if (!pg_is_null(r, row, DLQ_PAYLOAD))
        frame.payload = pg_get_bytes(r, row, DLQ_PAYLOAD);
    dlq_write_payload(w, body, &frame);
    if (pg_is_null(r, row, DLQ_PAYLOAD))
        BUF_PUT_LITERAL(body, ",\"payloadAvailable\":false");
    if (pg_get_bool(r, row, DLQ_EXPIRED))
        BUF_PUT_LITERAL(body, ",\"payloadExpired\":true");
    /* Of the dead letter, as clients know it, not of the message. */
    listing_write_time(body, "createdAt", r, row, DLQ_FAILED);
    listing_write_time(body, "failedAt", r, row, DLQ_FAILED);
    buf_putc(body, '}');
}

static int dlq_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (admin_call_page_waits(call, r, DLQ_WITHHELD))
        return 0;
    BUF_PUT_LITERAL(body, "{\"messages\":[");
    for (int row = 0; row < PQntuples(r); row++) {
        if (row > 0)
            buf_putc(body, ',');
        dlq_write_row(call->w, body, r, row);
    }
    int64_t total = call->number[DLQ_TOTAL] > PQntuples(r) ? call->number[DLQ_TOTAL] : PQntuples(r);
    buf_printf(body, "],\"pagination\":{\"limit\":%lld,\"offset\":%lld},\"total\":%lld}",
               (long long)call->number[0], (long long)call->number[1], (long long)total);
    return 200;
}

static void count_build(struct pg_job *job, struct pg_params *params)
{
    dlq_bind_filters(TABLE_OWNER(job, struct admin_call, pg.job), params);
}

static int count_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    call->number[DLQ_TOTAL] = pg_get_int8(r, 0, 0);
    admin_call_next(call, &list_statement, dlq_build, dlq_render);
    return 0;
}

void dlq_handle_list(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice path, query;
    struct admin_call *call = admin_call_new(c->w, r, &list_statement, dlq_build);
    uri_split(request_head(r)->target, &path, &query);
    if (!listing_read_page(r, query, DLQ_DEFAULT_LIMIT, &call->number[0], &call->number[1]))
        return;
    struct err err;
    bool count = false;
    call->render = dlq_render;
    if (!uri_param_bool(query, "count", &count, &err))
        input_refuse("%s", err.text);
    /* queenctl purges up to the one dead letter that this request finds. */
    input_current()->date_is_start = count && call->number[0] == 1;
    if (!dlq_read_filters(call, query))
        return;
    if (count)
        admin_call_next(call, &count_statement, count_build, count_render);
    else
        admin_call_start(call);
}

void dlq_handle_reasons(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &reasons_statement);
    struct slice path, query, group_by;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!listing_read_text(c->r, query, "groupBy", &group_by))
        return;
    report->call.number[2] = slice_is(group_by, "cause");
    if (group_by.n > 0 && !slice_is(group_by, "cause") && !slice_is(group_by, "reason"))
        input_refuse("groupBy must be reason or cause");
    if (report_query(report, dlq_filters, DLQ_FILTERS, 0) &&
        report_page(report, DLQ_DEFAULT_LIMIT, LISTING_MAX_LIMIT, 0))
        report_start(report);
}

/* Rows deleted in one transaction: a purge of any size keeps its locks short. */
enum { PURGE_STEP = 10000 };

PG_STATEMENT(purge_statement, "dlq_purge",
             "select queen.dlq_purge_v2(" DLQ_FILTER_SQL ", $8, " DLQ_CAUSE_SQL ")",
             DLQ_FILTER_TYPES, PG_INT4);

static void purge_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    dlq_bind_filters(call, params);
    pg_param_int4(params, PURGE_STEP);
}

static int purge_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    int64_t deleted = pg_get_int8(r, 0, 0);
    call->number[0] += deleted;
    if (deleted == PURGE_STEP) {
        audit_step(call->audit, deleted);
        admin_call_next(call, &purge_statement, purge_build, purge_render);
        return 0;
    }
    audit_done(call->audit, deleted);
    buf_printf(body, "{\"success\":true,\"deleted\":%lld,\"queue\":", (long long)call->number[0]);
    json_write_string(body, scope_plain_name(call->text[DLQ_FILTER_QUEUE]));
    BUF_PUT_LITERAL(body, ",\"consumerGroup\":");
    if (call->text[DLQ_FILTER_GROUP].n > 0)
        json_write_string(body, call->text[DLQ_FILTER_GROUP]);
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, '}');
    return 200;
}

void dlq_handle_purge(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice path, query;
    struct admin_call *call = admin_call_new(c->w, r, &purge_statement, purge_build);
    input_current()->exact_times = input_current()->date_is_start = true;
    uri_split(request_head(r)->target, &path, &query);
    if (!dlq_read_filters(call, query))
        return;
    if (call->text[DLQ_FILTER_QUEUE].n == 0) {
        struct buf body = {0};
        BUF_PUT_LITERAL(&body, "{\"success\":false,\"error\":\"queue is required\",\"message\":"
                               "\"Bulk DLQ purge requires an exact queue name\"}");
        request_answer(r, 400, NULL, (struct slice){0}, &body);
        return;
    }
    call->render = purge_render;
    dlq_audit_filters(call, "dlq.purge");
    admin_call_start(call);
}
