/* The dead letters of many messages: GET /api/v1/dlq, newest first, and DELETE /api/v1/dlq, the
 * purge of a queue (contract 2, section 3). */
#include "worker/messages/dlq.h"

#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/core/admin.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"

enum { DLQ_DEFAULT_LIMIT = 100 };

const char *const dlq_filters[] = {"queue", "consumerGroup", "partition", "from", "to", NULL};

/* False: refused and answered. */
static bool dlq_read_filters(struct admin_call *call, struct slice query)
{
    for (size_t i = 0; dlq_filters[i] != NULL; i++)
        if (!listing_read_text(call->r, query, dlq_filters[i], &call->text[i]))
            return false;
    return true;
}

static void dlq_bind_filters(const struct admin_call *call, struct pg_params *params)
{
    for (size_t i = 0; dlq_filters[i] != NULL; i++)
        pg_param_text(params, call->text[i]);
}

static const struct pg_statement list_statement = {
    .name = "dlq_list",
    .sql = "select id, transaction_id, partition_id, queue, partition, consumer_group, error,"
           " retry_count, payload, failed_at"
           " from queen.dlq_list_v1($1, $2, $3, queen.time_parameter_v1('from', $4),"
           " queen.time_parameter_v1('to', $5), $6, $7)",
    .param_count = 7,
    .types = {PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4}};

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
};

static void dlq_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    dlq_bind_filters(call, params);
    pg_param_int4(params, (int32_t)call->number[0]);
    pg_param_int4(params, (int32_t)call->number[1]);
}

static void dlq_write_payload(struct worker *w, struct buf *body, const struct frame *frame)
{
    struct payload payload;
    payload_open(frame, &payload);
    payload_write_data(w, &payload, body);
    payload_write_member(body, "producerSub", payload.attributes.producer);
    payload_write_optional(body, "traceId", payload.attributes.trace_id);
    payload_write_optional(body, "headers", payload.attributes.headers);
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
    listing_write_text(body, "consumerGroup", r, row, DLQ_GROUP);
    listing_write_text(body, "errorMessage", r, row, DLQ_ERROR);
    BUF_PUT_LITERAL(body, ",\"retryCount\":");
    buf_put_int(body, pg_get_int4(r, row, DLQ_RETRY_COUNT));
    struct frame frame = {0};
    if (!pg_is_null(r, row, DLQ_PAYLOAD))
        frame.payload = pg_get_bytes(r, row, DLQ_PAYLOAD);
    dlq_write_payload(w, body, &frame);
    /* Of the dead letter, as clients know it, not of the message. */
    listing_write_time(body, "createdAt", r, row, DLQ_FAILED);
    listing_write_time(body, "failedAt", r, row, DLQ_FAILED);
    buf_putc(body, '}');
}

static int dlq_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"messages\":[");
    for (int row = 0; row < PQntuples(r); row++) {
        if (row > 0)
            buf_putc(body, ',');
        dlq_write_row(call->w, body, r, row);
    }
    buf_printf(body, "],\"pagination\":{\"limit\":%lld,\"offset\":%lld},\"total\":%d}",
               (long long)call->number[0], (long long)call->number[1], PQntuples(r));
    return 200;
}

void dlq_handle_list(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice path, query;
    struct admin_call *call =
        admin_call_new(c->w, r, c->w->report_lane, &list_statement, dlq_build);
    uri_split(request_head(r)->target, &path, &query);
    if (!dlq_read_filters(call, query))
        return;
    if (!listing_read_page(r, query, DLQ_DEFAULT_LIMIT, &call->number[0], &call->number[1]))
        return;
    call->render = dlq_render;
    admin_call_start(call);
}

/* Rows deleted in one transaction: a purge of any size keeps its locks short. */
enum { PURGE_STEP = 10000 };

static const struct pg_statement purge_statement = {
    .name = "dlq_purge",
    .sql = "select queen.dlq_purge_v2($1, $2, $3, queen.time_parameter_v1('from', $4),"
           " queen.time_parameter_v1('to', $5), $6)",
    .param_count = 6,
    .types = {PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4}};

enum { PURGE_QUEUE, PURGE_GROUP };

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
        admin_call_next(call, &purge_statement, purge_build, purge_render);
        return 0;
    }
    buf_printf(body, "{\"success\":true,\"deleted\":%lld,\"queue\":", (long long)call->number[0]);
    json_write_string(body, scope_plain_name(call->text[PURGE_QUEUE]));
    BUF_PUT_LITERAL(body, ",\"consumerGroup\":");
    if (call->text[PURGE_GROUP].n > 0)
        json_write_string(body, call->text[PURGE_GROUP]);
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, '}');
    return 200;
}

void dlq_handle_purge(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice path, query;
    struct admin_call *call =
        admin_call_new(c->w, r, c->w->report_lane, &purge_statement, purge_build);
    uri_split(request_head(r)->target, &path, &query);
    if (!dlq_read_filters(call, query))
        return;
    if (call->text[PURGE_QUEUE].n == 0) {
        struct buf body = {0};
        BUF_PUT_LITERAL(&body, "{\"success\":false,\"error\":\"queue is required\",\"message\":"
                               "\"Bulk DLQ purge requires an exact queue name\"}");
        request_answer(r, 400, NULL, (struct slice){0}, &body);
        return;
    }
    call->render = purge_render;
    admin_call_start(call);
}
