/* The way from a request to its action: the encoding, the role, admission and the queue. */
#include "worker/sqs/endpoint.h"

#include "auth/roles.h"
#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "worker/access/gate.h"
#include "worker/admission/admission.h"
#include "worker/sqs/actions.h"
#include "worker/sqs/address.h"
#include "worker/sqs/answer.h"
#include "worker/sqs/form.h"
#include "worker/sqs/queue.h"

#define PATH          "/sqs"
#define TARGET_PREFIX "AmazonSQS."

bool sqs_takes(const struct request_head *head)
{
    const size_t n = sizeof PATH - 1;
    struct slice target = head->target;
    return target.n >= n && memcmp(target.p, PATH, n) == 0 && (target.n == n || target.p[n] == '?');
}

static void call_label(struct sqs_call *call)
{
    const char *route = call->action != NULL ? call->action->route : "sqs";
    request_set_route(call->r, (struct request_route){"POST", route, &call->labels});
}

static struct slice target_action(const struct request *r)
{
    return sqs_without_prefix(request_header(r, "X-Amz-Target"), SLICE_LITERAL(TARGET_PREFIX));
}

bool sqs_screen(struct worker *w, struct request *r, enum access *access, enum work *work)
{
    struct sqs_call *call = arena_alloc(request_arena(r), sizeof *call);
    *call = (struct sqs_call){.w = w, .r = r};
    call->form = request_header(r, "X-Amz-Target").n == 0;
    call->action = sqs_action_find(target_action(r));
    call_label(call);
    sqs_translate_answer(call);
    if (!w->settings.sqs) {
        call->refused = true;
        call->error = SQS_UNSUPPORTED_OPERATION;
        request_refuse(r, 400, "the SQS endpoint is off on this host; set QUEEN_SQS=true");
        return false;
    }
    /* A form names its action in the body. Until then it waits in no line, and does not count
     * against its tenant's rate, from which a delete is exempt. */
    *access = call->action != NULL ? call->action->access : ACCESS_ANY_ROLE;
    *work = call->action != NULL ? call->action->work : WORK_WATCH;
    return true;
}

/* The router's handler may have returned, so the readers of fields need the input again. */
static void call_run(struct sqs_call *call)
{
    if (!request_input_begin(call->r))
        return;
    (void)request_body(call->r); /* marks it as read */
    call->action->run(call);
    request_input_end();
}

static void call_queue_found(void *context, const struct sqs_queue *queue)
{
    struct sqs_call *call = context;
    call->queue = queue;
    if (queue != NULL)
        call_run(call);
    else
        sqs_refuse_missing_queue(call);
}

static void call_start(struct request *r)
{
    struct sqs_call *call = sqs_call_of(r);
    struct sqs_fault fault;
    struct slice stored = {0};
    bool on_queue = call->action->flags & SQS_ON_QUEUE;
    bool takes_old = call->action->flags & SQS_OLD_QUEUE;
    if (on_queue && !sqs_read_queue(call, &stored, &fault))
        sqs_refuse(call, &fault);
    else if (!on_queue || (takes_old && sqs_queue_recall(call, stored)))
        call_run(call);
    else
        sqs_queue_find(call, stored, call, call_queue_found);
}

static bool call_check_action(const struct sqs_call *call, struct slice name,
                              struct sqs_fault *fault)
{
    if (call->action == NULL)
        return sqs_fail(fault, SQS_INVALID_ACTION, "\"%.*s\" is not an action of SQS",
                        INPUT_QUOTE(name));
    if (call->action->run == NULL)
        return sqs_fail(fault, SQS_UNSUPPORTED_OPERATION, "this broker does not support %s",
                        call->action->name);
    return true;
}

static bool call_read_json(struct sqs_call *call, struct sqs_fault *fault)
{
    if (!call_check_action(call, target_action(call->r), fault))
        return false;
    fault->error = SQS_INVALID_PARAMETER_VALUE;
    if (!json_field_optional_document(request_body(call->r), &call->input, &fault->err))
        return err_prefix(&fault->err, "bad body");
    return call->input.type == JSON_OBJECT ||
           err_set(&fault->err, "the body must be a JSON object, found %s",
                   json_type_name(call->input.type));
}

/* The action is known even if the rest of the form is wrong, so that the failure has its label. */
static bool call_read_form(struct sqs_call *call, struct sqs_fault *fault)
{
    struct slice name;
    bool valid =
        sqs_form_read(request_arena(call->r), request_body(call->r), &name, &call->input, fault);
    call->action = sqs_action_find(name);
    call_label(call);
    if (!valid)
        return false;
    if (name.n == 0)
        return sqs_fail(fault, SQS_MISSING_PARAMETER,
                        "Action is required in a form, and X-Amz-Target with JSON");
    if (!call_check_action(call, name, fault))
        return false;
    if (!gate_allows(call->w->gate, call->r, call->action->access))
        return sqs_fail(
            fault, SQS_ACCESS_DENIED, GATE_FORBIDDEN ": %s",
            roles_needed(&call->w->settings, call->action->access, request_arena(call->r)));
    return request_reserve(call->r, call->input.raw.n) ||
           sqs_fail(fault, SQS_REQUEST_THROTTLED, "overloaded");
}

void sqs_handle(const struct route_call *c)
{
    struct sqs_call *call = sqs_call_of(c->r);
    struct sqs_fault fault;
    if (!(call->form ? call_read_form(call, &fault) : call_read_json(call, &fault)))
        sqs_refuse(call, &fault);
    else if (call->form)
        admission_change(c->r, call->action->work, call_start);
    else
        call_start(c->r);
}
