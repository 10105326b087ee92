/* The input, statements and errors of the actions on queues. */
#include "worker/sqs/queue_call.h"

#include "base/clock.h"
#include "pg/sqlstate.h"
#include "worker/call/report.h"
#include "worker/sqs/address.h"
#include "worker/sqs/answer.h"
#include "worker/sqs/queue.h"

bool sqs_queue_pick(struct sqs_call *call, const struct json_field *fields, size_t count)
{
    struct sqs_fault fault = {.error = SQS_INVALID_PARAMETER_VALUE};
    if (json_field_pick(call->input, fields, count, &fault.err))
        return true;
    sqs_refuse(call, &fault);
    return false;
}

bool sqs_queue_read_name(struct sqs_call *call, struct json_value name, struct slice *stored)
{
    struct sqs_fault fault = {.error = SQS_INVALID_PARAMETER_VALUE};
    if (!json_present(name)) {
        (void)sqs_fail(&fault, SQS_MISSING_PARAMETER, "QueueName is required");
    } else if (json_field_text(name, "QueueName", request_arena(call->r), stored, &fault.err)) {
        int status = scope_queue(scope_of(call->r), "QueueName", stored, &fault.err);
        if (status == 0) {
            call->labels.queue = scope_plain_name(*stored);
            return true;
        }
        fault.error = sqs_error_of_status(status);
    }
    sqs_refuse(call, &fault);
    return false;
}

bool sqs_queue_read_json(struct sqs_call *call, struct json_value value, const char *field,
                         enum json_kind kind, struct slice *out)
{
    bool is_list = kind == JSON_ARRAY;
    if (!json_present(value)) {
        *out = slice_of(is_list ? "[]" : "{}");
        return true;
    }
    value = is_list ? value : json_field_as_object(value);
    bool fits = value.type == kind;
    struct json_value element;
    for (struct json_iter it = json_iterate(value); fits && is_list && json_next(&it, &element);)
        fits = element.type == JSON_STRING;
    if (fits) {
        *out = value.raw;
        return true;
    }
    struct sqs_fault fault;
    (void)sqs_fail(&fault, SQS_INVALID_PARAMETER_VALUE, "%s must be %s", field,
                   is_list ? "an array of strings" : "an object");
    sqs_refuse(call, &fault);
    return false;
}

static void queue_call_fail(struct admin_call *admin, const struct pg_outcome *outcome)
{
    static const struct {
        const char *sqlstate;
        enum sqs_error error;
    } raised[] = {{SQLSTATE_SQS_ATTRIBUTE_NAME, SQS_INVALID_ATTRIBUTE_NAME},
                  {SQLSTATE_SQS_ATTRIBUTE_VALUE, SQS_INVALID_ATTRIBUTE_VALUE},
                  {SQLSTATE_SQS_PARAMETER_VALUE, SQS_INVALID_PARAMETER_VALUE},
                  {SQLSTATE_SQS_ACCESS_DENIED, SQS_ACCESS_DENIED},
                  {SQLSTATE_SQS_QUEUE_MISSING, SQS_QUEUE_DOES_NOT_EXIST},
                  {SQLSTATE_SQS_QUEUE_EXISTS, SQS_QUEUE_NAME_EXISTS},
                  {SQLSTATE_SQS_QUEUE_DELETED, SQS_QUEUE_DELETED_RECENTLY}};
    for (size_t i = 0; !admin->pg.unsettled && i < sizeof raised / sizeof *raised; i++) {
        if (strcmp(outcome->sqlstate, raised[i].sqlstate) == 0) {
            struct sqs_fault fault;
            (void)sqs_fail(&fault, raised[i].error, "%s", outcome->text);
            sqs_refuse(sqs_call_of(admin->r), &fault);
            return;
        }
    }
    admin_call_fail(admin, outcome);
}

struct admin_call *sqs_queue_call(struct sqs_call *call, const struct pg_statement *statement,
                                  struct slice stored)
{
    struct report *report = report_new(call->w, call->r, statement);
    report->not_found = "the queue does not exist";
    report->call.text[0] = stored;
    report->call.fail = queue_call_fail;
    return &report->call;
}

void sqs_queue_answer_url(struct sqs_call *call, struct slice stored)
{
    struct buf result = {0};
    BUF_PUT_LITERAL(&result, "{\"QueueUrl\":");
    sqs_write_url(call, scope_plain_name(stored), &result);
    buf_putc(&result, '}');
    sqs_answer(call, &result);
}

struct workers_wait {
    struct loop_timer timer;
    struct admin_call *admin;
    void (*then)(struct admin_call *admin);
};

static void workers_wait_end(struct loop_timer *timer)
{
    const struct workers_wait *wait = TABLE_OWNER(timer, struct workers_wait, timer);
    wait->then(wait->admin);
}

void sqs_queue_await_workers(struct admin_call *admin, void (*then)(struct admin_call *admin))
{
    struct workers_wait *wait = arena_alloc(request_arena(admin->r), sizeof *wait);
    *wait = (struct workers_wait){.timer.fire = workers_wait_end, .admin = admin, .then = then};
    /* One more, because the clock rounds down. */
    loop_timer_set(admin->w->loop, &wait->timer, clock_mono_ms() + SQS_QUEUE_TRUST_MS + 1);
}
