/* Splices the payload bytes into the JSON of a pop's answer. */
#include "worker/pop/request/pop_render.h"

#include "fcgi/request_input.h"
#include "wire/json_write.h"
#include "worker/access/task_guard.h"

enum { POP_AUTOPILOT_WAIT_MS = 100 };

static void render_head(struct pop_rendering *p, const struct pop_message *first)
{
    const struct pop_delivery *d = first->delivery;
    struct buf *out = &p->body;
    BUF_PUT_LITERAL(out, "{\"success\":true,\"queue\":");
    json_write_string(out, p->params->kind == POP_OF_LABELS ? SLICE_LITERAL("") : d->queue);
    BUF_PUT_LITERAL(out, ",\"partition\":");
    json_write_string(out, d->partition);
    BUF_PUT_LITERAL(out, ",\"partitionId\":");
    json_write_uuid(out, &first->partition_id);
    BUF_PUT_LITERAL(out, ",\"leaseId\":\"");
    buf_put_slice(out, d->lease);
    BUF_PUT_LITERAL(out, "\",\"consumerGroup\":");
    json_write_string(out, d->group);
    BUF_PUT_LITERAL(out, ",\"messages\":[");
}

#define TAIL_START ",\"partitionId\":"

static void render_tail(struct pop_rendering *p, const struct pop_message *m)
{
    const struct pop_delivery *d = m->delivery;
    struct buf *tail = &p->tail;
    buf_clear(tail);
    BUF_PUT_LITERAL(tail, TAIL_START);
    json_write_uuid(tail, &m->partition_id);
    BUF_PUT_LITERAL(tail, ",\"partition\":");
    json_write_string(tail, d->partition);
    BUF_PUT_LITERAL(tail, ",\"leaseId\":\"");
    buf_put_slice(tail, d->lease);
    BUF_PUT_LITERAL(tail, "\",\"consumerGroup\":");
    json_write_string(tail, d->group);
    BUF_PUT_LITERAL(tail, ",\"deliveryAttempt\":");
    buf_put_int(tail, d->attempt);
    if (d->expiries > 0) {
        BUF_PUT_LITERAL(tail, ",\"leaseExpiries\":");
        buf_put_int(tail, d->expiries);
    }
    if (d->last_error.n > 0) {
        BUF_PUT_LITERAL(tail, ",\"lastError\":");
        json_write_string(tail, d->last_error);
    }
    BUF_PUT_LITERAL(tail, ",\"queue\":");
    json_write_string(tail, d->queue);
    buf_putc(tail, '}');
}

static void render_message(struct pop_rendering *p, const struct pop_message *m)
{
    struct buf *out = &p->body;
    if (m->first) {
        buf_clear(out);
        render_head(p, m);
    } else {
        buf_putc(out, ',');
    }
    if (m->new_delivery)
        render_tail(p, m);
    else if (!uuid_equal(&m->partition_id, &p->partition_id)) /* each job has its own */
        uuid_format(&m->partition_id, p->tail.p + strlen(TAIL_START "\""));
    p->partition_id = m->partition_id;
    if (m->created_us != p->created_us || p->created[0] == '\0') {
        p->created_us = m->created_us;
        clock_iso_utc(m->created_us, p->created);
    }
    BUF_PUT_LITERAL(out, "{\"id\":");
    json_write_uuid(out, &m->id);
    BUF_PUT_LITERAL(out, ",\"transactionId\":");
    json_write_string(out, m->transaction_id);
    payload_write_attributes(m->payload, SHOW_TRACE, SHOW_TRACE, out);
    BUF_PUT_LITERAL(out, ",\"data\":");
    buf_put_slice(out, m->payload->content);
    payload_write_attributes(m->payload, SHOW_ALL & ~SHOW_TRACE, SHOW_PRODUCER, out);
    BUF_PUT_LITERAL(out, ",\"createdAt\":\"");
    buf_put(out, p->created, CLOCK_ISO_SIZE - 1);
    BUF_PUT_LITERAL(out, "\",\"offset\":");
    buf_put_int(out, m->offset);
    buf_put_slice(out, buf_slice(&p->tail));
}

void pop_render_message(struct pop_rendering *p, const struct pop_message *m)
{
    if (p->params->frames)
        pop_frames_hold(&p->frames, m);
    else
        render_message(p, m);
}

/* The members that follow the messages. */
static void render_end(struct buf *out, const struct pop_result *result)
{
    BUF_PUT_LITERAL(out, ",\"partitionsClaimed\":");
    buf_put_int(out, (int64_t)result->partitions);
    if (result->filtered)
        BUF_PUT_LITERAL(out, ",\"filtered\":true");
    if (result->conflates)
        BUF_PUT_LITERAL(out, ",\"conflation\":true");
    if (result->conflation_differs)
        BUF_PUT_LITERAL(out, ",\"conflationConflict\":true");
    if (!result->conflates && result->chosen_batch > 0) {
        BUF_PUT_LITERAL(out, ",\"autopilot\":{\"partitions\":");
        buf_put_int(out, result->chosen_partitions);
        BUF_PUT_LITERAL(out, ",\"batch\":");
        buf_put_int(out, result->chosen_batch);
        BUF_PUT_LITERAL(out, ",\"waitMs\":");
        buf_put_int(out, POP_AUTOPILOT_WAIT_MS);
        buf_putc(out, '}');
    }
    buf_putc(out, '}');
}

static bool render_frames(struct pop_rendering *p, const struct pop_result *result)
{
    struct buf members = {0};
    BUF_PUT_LITERAL(&members, "{\"frames\":true");
    render_end(&members, result);
    bool written = pop_frames_write(&p->frames, buf_slice(&members), &p->body);
    buf_free(&members);
    return written;
}

static void render_delivered(struct pop_rendering *p, const struct pop_result *result)
{
    if (p->frames.first != NULL && render_frames(p, result)) {
        p->content_type = POP_FRAMES_TYPE;
        return;
    }
    for (const struct pop_held *held = p->frames.first; held != NULL; held = held->next)
        render_message(p, &held->message);
    buf_putc(&p->body, ']');
    render_end(&p->body, result);
}

/* An answer without the policy would tell a conflating client that the server is too old. The same
 * holds for a condition. */
static int render_empty(struct pop_rendering *p, const struct pop_result *result)
{
    struct buf *out = &p->body;
    if (!result->conflates && !result->conflation_differs && !result->filtered)
        return 204;
    if (result->outcome == POP_PAUSED && !result->filtered) {
        BUF_PUT_LITERAL(out, "{\"messages\":[],\"paused\":true,\"conflation\":true}");
        return 200;
    }
    BUF_PUT_LITERAL(out, "{\"success\":true,\"queue\":");
    json_write_string(out, scope_plain_name(p->params->queues[0].queue));
    BUF_PUT_LITERAL(out, ",\"partition\":\"\",\"partitionId\":\"\",\"leaseId\":\"\","
                         "\"consumerGroup\":");
    json_write_string(out, p->params->queues[0].group);
    BUF_PUT_LITERAL(out, ",\"messages\":[]");
    if (result->outcome == POP_PAUSED)
        BUF_PUT_LITERAL(out, ",\"paused\":true");
    render_end(out, result);
    return 200;
}

/* Existing consumers stop for good on a 5xx whose text does not contain "timeout". */
int pop_render_result(struct pop_rendering *p, struct request *r, const struct pop_result *result,
                      struct pop_refusal *refusal)
{
    if (result->outcome == POP_DELIVERED)
        render_delivered(p, result);
    else
        buf_free(&p->body);
    buf_free(&p->tail);
    pop_frames_free(&p->frames);
    switch (result->outcome) {
    case POP_DELIVERED:
        if (result->batch_in_vain)
            request_warn(r, "batch has no effect without partitions: each job is a partition of "
                            "its own, so send partitions with the same number");
        return 200;
    case POP_EMPTY:
    case POP_PAUSED:
        return render_empty(p, result);
    case POP_NO_QUEUE:
        *refusal = (struct pop_refusal){.status = 404, .code = TASK_NO_QUEUE_CODE};
        (void)err_set(&refusal->err, TASK_NO_QUEUE_TEXT);
        break;
    case POP_DENIED:
        *refusal = (struct pop_refusal){.status = 403, .code = SCOPE_DENIED};
        (void)err_set(&refusal->err,
                      "choosing where, conflation, subscriptionMode or subscriptionFrom for a "
                      "group needs a grant for all partitions; leave them out, or make the group's "
                      "first pop with such a grant");
        break;
    case POP_REFUSED:
        *refusal = (struct pop_refusal){.status = 400, .code = result->code};
        (void)err_set(&refusal->err, "%s", result->error);
        break;
    case POP_MOVED: /* its callers repeat it */
    case POP_UNAVAILABLE:
        *refusal = (struct pop_refusal){.status = 503, .code = "timeout", .retry_after = "1"};
        (void)err_set(&refusal->err, "timeout: the database is not available");
        break;
    case POP_OVERLOADED:
        *refusal = (struct pop_refusal){.status = 429, .code = "overloaded"};
        (void)err_set(&refusal->err, "overloaded");
        break;
    case POP_UNDECRYPTABLE:
        *refusal =
            (struct pop_refusal){.status = 503, .code = "decryption_failed", .retry_after = "5"};
        (void)err_set(&refusal->err, "%s; nothing was consumed, retry as after a timeout",
                      result->error);
        break;
    }
    return 0;
}

static void render_error(const struct pop_refusal *refusal, struct buf *out)
{
    BUF_PUT_LITERAL(out, "\"error\":");
    json_write_string(out, slice_of(refusal->err.text));
    if (refusal->code != NULL)
        buf_printf(out, ",\"code\":\"%s\"", refusal->code);
}

void pop_render_refusal(const struct pop_refusal *refusal, struct buf *out)
{
    buf_put_slice(out, slice_of(refusal->is_conflict ? "{\"success\":false," : "{"));
    render_error(refusal, out);
    buf_put_slice(out, slice_of(refusal->is_conflict ? ",\"messages\":[]}" : "}"));
}

void pop_render_next_refusal(const struct pop_refusal *refusal, struct buf *out)
{
    buf_printf(out, "{\"success\":false,\"status\":%d,", refusal->status);
    render_error(refusal, out);
    BUF_PUT_LITERAL(out, ",\"messages\":[]}");
}
