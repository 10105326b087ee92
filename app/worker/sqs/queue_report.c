/* The actions that read queues: their URLs, attributes and tags. */
#include "worker/sqs/queue_actions.h"

#include "wire/json_write.h"
#include "worker/sqs/address.h"
#include "worker/sqs/answer.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/queue_call.h"

enum { MAX_RESULTS = 1000 };

PG_STATEMENT(describe_statement, "sqs_queue_describe",
             "select queen.sqs_queue_describe_v1($1, $2::jsonb), $2::jsonb ?| '{All,QueueArn}'",
             PG_TEXT, PG_TEXT);
PG_STATEMENT(tags_statement, "sqs_queue_tags", "select queen.sqs_queue_tags_v1($1)", PG_TEXT);
PG_STATEMENT(list_statement, "sqs_queues_list",
             "select name, token from queen.sqs_queues_list_v1($1, $2, $3, $4 + 1)", PG_TEXT,
             PG_TEXT, PG_TEXT, PG_INT4);
enum { LIST_PREFIX, LIST_TARGET, LIST_AFTER };

static void url_found(void *context, const struct sqs_queue *queue)
{
    struct sqs_call *call = context;
    if (queue != NULL)
        sqs_queue_answer_url(call, queue->stored);
    else
        sqs_refuse_missing_queue(call);
}

/* Every queue has the same account. */
void sqs_get_queue_url(struct sqs_call *call)
{
    struct json_value name;
    const struct json_field fields[] = {{"QueueName", &name}, {"QueueOwnerAWSAccountId", NULL}};
    struct slice stored = {0};
    if (sqs_queue_pick(call, JSON_FIELDS(fields)) && sqs_queue_read_name(call, name, &stored))
        sqs_queue_find(call, stored, call, url_found);
}

static int describe_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct sqs_call *call = sqs_call_of(admin->r);
    if (pg_is_null(r, 0, 0)) {
        sqs_refuse_missing_queue(call);
        return 0;
    }
    struct slice object = pg_get_bytes(r, 0, 0);
    struct slice members = {object.p + 1, object.n - 2};
    bool with_arn = pg_get_bool(r, 0, 1);
    if (members.n == 0 && !with_arn) {
        BUF_PUT_LITERAL(body, "{}");
        return 200;
    }
    BUF_PUT_LITERAL(body, "{\"Attributes\":{");
    buf_put_slice(body, members);
    if (with_arn) {
        buf_printf(body, "%s\"QueueArn\":", members.n > 0 ? "," : "");
        sqs_write_arn(call->queue->name, body);
    }
    BUF_PUT_LITERAL(body, "}}");
    return 200;
}

void sqs_get_queue_attributes(struct sqs_call *call)
{
    struct json_value names;
    const struct json_field fields[] = {{"QueueUrl", NULL}, {"AttributeNames", &names}};
    struct admin_call *admin = sqs_queue_call(call, &describe_statement, call->queue->stored);
    admin->render = describe_render;
    if (sqs_queue_pick(call, JSON_FIELDS(fields)) &&
        sqs_queue_read_json(call, names, "AttributeNames", JSON_ARRAY, &admin->text[1]))
        admin_call_start(admin);
}

void sqs_list_queue_tags(struct sqs_call *call)
{
    if (sqs_queue_pick(call, &(struct json_field){"QueueUrl", NULL}, 1))
        admin_call_start(sqs_queue_call(call, &tags_statement, call->queue->stored));
}

/* The statement reads one more than a page, to tell whether another follows. */
static int list_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    const struct sqs_call *call = sqs_call_of(admin->r);
    bool more = PQntuples(r) > admin->number[0], of_target = call->queue != NULL;
    int count = PQntuples(r) - more;
    if (count == 0 && !of_target) {
        BUF_PUT_LITERAL(body, "{}");
        return 200;
    }
    buf_printf(body, "{\"%s\":[", of_target ? "queueUrls" : "QueueUrls");
    for (int row = 0; row < count; row++) {
        if (row > 0)
            buf_putc(body, ',');
        sqs_write_url(call, pg_get_bytes(r, row, 0), body);
    }
    buf_putc(body, ']');
    if (more) {
        BUF_PUT_LITERAL(body, ",\"NextToken\":");
        json_write_string(body, pg_get_bytes(r, count - 1, 1));
    }
    buf_putc(body, '}');
    return 200;
}

void sqs_list_queues(struct sqs_call *call)
{
    struct json_value prefix = {0}, token, most;
    const struct json_field fields[] = {call->queue != NULL
                                            ? (struct json_field){"QueueUrl", NULL}
                                            : (struct json_field){"QueueNamePrefix", &prefix},
                                        {"NextToken", &token},
                                        {"MaxResults", &most}};
    if (!sqs_queue_pick(call, JSON_FIELDS(fields)))
        return;
    struct arena *arena = request_arena(call->r);
    struct sqs_fault fault = {.error = SQS_INVALID_PARAMETER_VALUE};
    struct admin_call *admin = sqs_queue_call(call, &list_statement, SLICE_LITERAL(""));
    admin->render = list_render;
    admin->number[0] = MAX_RESULTS;
    if (call->queue != NULL)
        admin->text[LIST_TARGET] = call->queue->name;
    if (json_field_text(prefix, "QueueNamePrefix", arena, &admin->text[LIST_PREFIX], &fault.err) &&
        json_field_text(token, "NextToken", arena, &admin->text[LIST_AFTER], &fault.err) &&
        json_field_range(most, "MaxResults", 1, MAX_RESULTS, &admin->number[0], &fault.err))
        admin_call_start(admin);
    else
        sqs_refuse(call, &fault);
}
