/* CreateQueue, SetQueueAttributes, TagQueue and UntagQueue. Each is a configure of the queue. */
#include "worker/sqs/queue_actions.h"

#include "worker/access/audit.h"
#include "worker/access/gate.h"
#include "worker/call/confirm.h"
#include "worker/control/queue_admin.h"
#include "worker/sqs/answer.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/queue_call.h"
#include "worker/wait/wake.h"

#include <strings.h>

#define COLUMNS CONFIGURE_COLUMNS ", queen.sqs_local_changes_v1($1)::text"

PG_STATEMENT(create_statement, "sqs_queue_create",
             "select " COLUMNS " from queen.sqs_queue_create_v1($1, $2::jsonb, $3::jsonb)", PG_TEXT,
             PG_TEXT, PG_TEXT);
PG_STATEMENT(change_statement, "sqs_queue_change",
             "select " COLUMNS
             " from queen.sqs_queue_change_v1($1, $2::jsonb, $3::jsonb, $4::jsonb, $5 <> 0)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4);

/* By place in admin_call.text. */
enum { QUEUE, ATTRIBUTES, TAGS, UNTAG };

static int change_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct slice local = pg_get_bytes_or_empty(r, 0, PQnfields(r) - 1);
    struct slice pending = configure_report(admin, r, body);
    if (local.n == 0)
        return confirm_changes(admin, pending, body);
    int status = confirm_local_changes(admin, local, body);
    wake_lists(admin->w);
    return status;
}

static struct admin_call *change_new(struct sqs_call *call, const struct pg_statement *statement,
                                     struct slice stored,
                                     void (*answer)(struct admin_call *, int, struct buf *))
{
    struct admin_call *admin = sqs_queue_call(call, statement, stored);
    admin->text[ATTRIBUTES] = admin->text[TAGS] = SLICE_LITERAL("{}");
    admin->text[UNTAG] = SLICE_LITERAL("[]");
    admin->render = change_render;
    admin->answer = answer;
    return admin;
}

/* As SQL reads the attribute: a string in any letter case, or a boolean. */
static bool change_asks_encryption(const struct admin_call *admin)
{
    struct arena *arena = request_arena(admin->r);
    struct json_value name, value;
    struct json_iter it = json_iterate(json_of_valid(admin->text[ATTRIBUTES]));
    while (json_next_member(&it, &name, &value))
        if (slice_is(json_prose(name, arena), "SqsManagedSseEnabled") &&
            strcasecmp(arena_cstr(arena, json_prose(value, arena)), "true") == 0)
            return true;
    return false;
}

static void change_start(struct admin_call *admin)
{
    /* Otherwise every send would get 503, which the SDKs take for a passing fault. */
    if (!worker_has_key(admin->w) && change_asks_encryption(admin)) {
        struct sqs_fault fault;
        (void)sqs_fail(&fault, SQS_INVALID_ATTRIBUTE_VALUE,
                       "SqsManagedSseEnabled cannot be true: the broker has no key; set "
                       "QUEEN_ENCRYPTION_KEY on every host, or leave the attribute out");
        sqs_refuse(sqs_call_of(admin->r), &fault);
        return;
    }
    admin->audit = AUDIT_WATCH(admin, "queue.configure", {"queue", admin->text[QUEUE]});
    admin_call_start(admin);
}

static void create_answer(struct admin_call *admin, int, struct buf *)
{
    sqs_queue_forget(admin->text[QUEUE]);
    sqs_queue_answer_url(sqs_call_of(admin->r), admin->text[QUEUE]);
}

void sqs_create_queue(struct sqs_call *call)
{
    struct json_value name, attributes, tags;
    const struct json_field fields[] = {
        {"QueueName", &name}, {"Attributes", &attributes}, {"tags", &tags}};
    struct slice stored = {0};
    if (!sqs_queue_pick(call, JSON_FIELDS(fields)) || !sqs_queue_read_name(call, name, &stored))
        return;
    struct admin_call *admin = change_new(call, &create_statement, stored, create_answer);
    if (sqs_queue_read_json(call, attributes, "Attributes", JSON_OBJECT,
                            &admin->text[ATTRIBUTES]) &&
        sqs_queue_read_json(call, tags, "tags", JSON_OBJECT, &admin->text[TAGS]))
        change_start(admin);
}

static void change_answer(struct admin_call *admin, int, struct buf *)
{
    sqs_answer(sqs_call_of(admin->r), NULL);
}

/* Runs an action whose one field goes to text[place]. */
static void change_by_field(struct sqs_call *call, const char *field, size_t place)
{
    struct json_value value;
    const struct json_field fields[] = {{"QueueUrl", NULL}, {field, &value}};
    if (!sqs_queue_pick(call, JSON_FIELDS(fields)))
        return;
    if (!json_present(value)) {
        struct sqs_fault fault;
        (void)sqs_fail(&fault, SQS_MISSING_PARAMETER, "%s is required", field);
        sqs_refuse(call, &fault);
        return;
    }
    struct admin_call *admin =
        change_new(call, &change_statement, call->queue->stored, change_answer);
    admin->number[0] = caller_may(scope_caller(call->r), ACCESS_ADMIN);
    if (sqs_queue_read_json(call, value, field, place == UNTAG ? JSON_ARRAY : JSON_OBJECT,
                            &admin->text[place]))
        change_start(admin);
}

void sqs_set_queue_attributes(struct sqs_call *call)
{
    change_by_field(call, "Attributes", ATTRIBUTES);
}

void sqs_tag_queue(struct sqs_call *call)
{
    change_by_field(call, "Tags", TAGS);
}

void sqs_untag_queue(struct sqs_call *call)
{
    change_by_field(call, "TagKeys", UNTAG);
}
