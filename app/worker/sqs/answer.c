/* Results and errors in both encodings, and the empty answer to a receive that has failed. */
#include "worker/sqs/answer.h"

#include "wire/json_write.h"
#include "worker/admission/admission.h"
#include "worker/sqs/actions.h"
#include "worker/sqs/xml.h"

enum { PAUSE_MS = 1000 };

struct sqs_call *sqs_call_of(const struct request *r)
{
    return TABLE_OWNER(request_translator(r), struct sqs_call, translator);
}

static void answer_send(const struct sqs_call *call, int status, struct slice headers,
                        struct buf *body)
{
    request_add_header(call->r, "x-amzn-RequestId", request_head(call->r)->id);
    request_send(call->r, status, call->form ? SQS_XML_CONTENT_TYPE : "application/x-amz-json-1.0",
                 headers, body);
}

/* The result is empty for an action that has none. */
static void answer_result(const struct sqs_call *call, struct buf *result)
{
    if (call->form) {
        struct buf xml = {0};
        sqs_xml_write_result(slice_of(call->action->name), buf_slice(result),
                             request_head(call->r)->id, &xml);
        buf_free(result);
        *result = xml;
    } else if (result->n == 0) {
        BUF_PUT_LITERAL(result, "{}");
    }
    answer_send(call, 200, (struct slice){0}, result);
}

/* The text of a native refusal. */
static void refusal_write(struct slice refusal, struct arena *arena, struct buf *out)
{
    struct json_value object, error, detail;
    const struct json_field fields[] = {{"error", &error}, {"detail", &detail}};
    if (!json_validate(refusal, &object, NULL) || !json_pick(object, fields, 2, NULL) ||
        !json_present(error)) {
        BUF_PUT_LITERAL(out, "the request has failed");
        return;
    }
    buf_put_slice(out, json_prose(error, arena));
    if (json_present(detail)) {
        BUF_PUT_LITERAL(out, ": ");
        buf_put_slice(out, json_prose(detail, arena));
    }
}

static void answer_error(const struct sqs_call *call, int status, struct slice headers,
                         struct buf *refusal)
{
    struct sqs_error_kind kind =
        sqs_error_kind(call->refused ? call->error : sqs_error_of_status(status));
    const char *side = kind.status < 500 ? "Sender" : "Receiver";
    struct buf text = {0}, all_headers = {0}, body = {0};
    refusal_write(buf_slice(refusal), request_arena(call->r), &text);
    buf_free(refusal);
    if (status == 401)
        BUF_PUT_LITERAL(&text, " (the AWS session token must be a token of this broker)");
    buf_put_slice(&all_headers, headers);
    buf_printf(&all_headers, "x-amzn-query-error: %s;%s\r\n", kind.code, side);
    if (call->form) {
        sqs_xml_write_error(kind.status < 500, kind.code, buf_slice(&text),
                            request_head(call->r)->id, &body);
    } else {
        buf_printf(&body, "{\"__type\":\"com.amazonaws.sqs#%s\",\"message\":", kind.type);
        json_write_string(&body, buf_slice(&text));
        buf_putc(&body, '}');
    }
    answer_send(call, kind.status, buf_slice(&all_headers), &body);
    buf_free(&all_headers);
    buf_free(&text);
}

static void pause_over(struct loop_timer *timer)
{
    struct buf result = {0};
    BUF_PUT_LITERAL(&result, "{}");
    answer_result(TABLE_OWNER(timer, struct sqs_call, pause), &result);
}

static void pause_abandoned(struct request *r)
{
    struct sqs_call *call = sqs_call_of(r);
    loop_timer_cancel(call->w->loop, &call->pause);
}

/* Some consumers exit or stop polling after one failed receive. The pause keeps them from asking
 * again at once, if there is room for what the request holds. */
static void answer_nothing_later(struct sqs_call *call, struct buf *refusal)
{
    struct buf text = {0};
    BUF_PUT_LITERAL(&text, "the receive has failed: ");
    refusal_write(buf_slice(refusal), request_arena(call->r), &text);
    request_add_header(call->r, "Queen-Warning", buf_slice(&text));
    buf_free(&text);
    buf_free(refusal);
    if (request_ticket(call->r) != NULL && !admission_keep(call->r, 0)) {
        pause_over(&call->pause);
        return;
    }
    call->pause.fire = pause_over;
    loop_timer_set(call->w->loop, &call->pause, loop_now_ms(call->w->loop) + PAUSE_MS);
    request_park(call->r, pause_abandoned);
}

static void answer_translate(struct request_translator *translator, int status,
                             struct slice headers, struct buf *body)
{
    struct sqs_call *call = TABLE_OWNER(translator, struct sqs_call, translator);
    bool receives = call->action != NULL && call->action->work == WORK_POP;
    if (status < 300 && call->action != NULL)
        answer_result(call, body);
    else if (receives && (status == 429 || status >= 500))
        answer_nothing_later(call, body);
    else
        answer_error(call, status, headers, body);
}

void sqs_translate_answer(struct sqs_call *call)
{
    call->translator.translate = answer_translate;
    request_set_translator(call->r, &call->translator);
}
