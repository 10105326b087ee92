/* sqs-send and sqs-drain: push and drain in the JSON encoding of SQS, on the queue <prefix>-0. */
#include "bench.h"
#include "window.h"

#include "base/clock.h"

#include <arpa/inet.h>
#include <string.h>

enum { WAIT_SECONDS = 20 };

#define ACTION(name)                                                                               \
    "Content-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS." name "\r\n"

struct caller {
    struct client client;
    struct bench *b;
    int deleting; /* messages; 0 during a receive */
    struct buf body;
};

static void call_begin(struct caller *c, const char *action)
{
    c->client.content_headers = action;
    c->client.polls = false;
    buf_clear(&c->body);
    buf_printf(&c->body, "{\"QueueUrl\":\"http://127.0.0.1:%d/000000000000/%s-0\",",
               ntohs(c->b->address.sin_port), c->b->prefix);
}

static void call_send(struct caller *c)
{
    buf_putc(&c->body, '}');
    client_send(&c->client, "POST", SLICE_LITERAL("/"), buf_slice(&c->body), 0);
}

/* A single action has the fields of its one entry. */
static void entry_begin(struct caller *c, bool batch, int number)
{
    if (batch)
        buf_printf(&c->body, "%s{\"Id\":\"m%d\",", number == 0 ? "\"Entries\":[" : "},", number);
}

static void entries_send(struct caller *c, bool batch)
{
    if (batch)
        BUF_PUT_LITERAL(&c->body, "}]");
    call_send(c);
}

/* Whether the answer has `key` so many times and no failed entry; if not, it is counted as failed.
 */
static bool call_succeeded(struct bench *b, int status, struct slice answer, const char *key,
                           int times)
{
    struct slice rest = answer, value;
    while (bench_string(&rest, key, &value))
        times--;
    if (status == 200 && times == 0 && memmem(answer.p, answer.n, "\"SenderFault\"", 13) == NULL)
        return true;
    bench_failed(b, status, answer);
    return false;
}

/* Appends a payload as a JSON string. Quotes are its only special characters. */
static void payload_quote(struct bench *b, struct buf *out)
{
    static struct buf payload;
    buf_clear(&payload);
    bench_payload(b, &payload);
    const char *at = payload.p, *end = payload.p + payload.n;
    buf_putc(out, '"');
    for (const char *quote; (quote = memchr(at, '"', (size_t)(end - at))) != NULL; at = quote + 1) {
        buf_put(out, at, (size_t)(quote - at));
        BUF_PUT_LITERAL(out, "\\\"");
    }
    buf_put(out, at, (size_t)(end - at));
    buf_putc(out, '"');
}

static void send_messages(struct caller *c)
{
    bool batch = c->b->messages > 1;
    call_begin(c, batch ? ACTION("SendMessageBatch") : ACTION("SendMessage"));
    for (int i = 0; i < c->b->messages; i++) {
        entry_begin(c, batch, i);
        BUF_PUT_LITERAL(&c->body, "\"MessageBody\":");
        payload_quote(c->b, &c->body);
    }
    entries_send(c, batch);
}

static void send_answered(struct client *client, int status, struct slice answer)
{
    struct caller *c = client->owner;
    struct bench *b = c->b;
    if (call_succeeded(b, status, answer, "\"MessageId\":\"", b->messages))
        bench_done(b, STEP_PUSH, client->started_us, (uint64_t)b->messages);
    if (!b->stopping)
        send_messages(c);
}

static void receive_messages(struct caller *c)
{
    c->deleting = 0;
    call_begin(c, ACTION("ReceiveMessage"));
    c->client.polls = true;
    buf_printf(&c->body,
               "\"MaxNumberOfMessages\":%d,\"WaitTimeSeconds\":%d,"
               "\"AttributeNames\":[\"All\"],\"MessageAttributeNames\":[\"All\"]",
               c->b->batch, WAIT_SECONDS);
    call_send(c);
}

/* Deletes the messages of a receive's answer. Returns false if it has none. */
static bool delete_messages(struct caller *c, struct slice answer)
{
    bool batch = c->b->batch > 1;
    call_begin(c, batch ? ACTION("DeleteMessageBatch") : ACTION("DeleteMessage"));
    for (struct slice handle; bench_string(&answer, "\"ReceiptHandle\":\"", &handle);) {
        entry_begin(c, batch, c->deleting++);
        buf_printf(&c->body, "\"ReceiptHandle\":\"%.*s\"", SLICE_ARGS(handle));
    }
    if (c->deleting == 0)
        return false;
    bench_done(c->b, STEP_POP, c->client.started_us, (uint64_t)c->deleting);
    entries_send(c, batch);
    return true;
}

static void drain_answered(struct client *client, int status, struct slice answer)
{
    struct caller *c = client->owner;
    struct bench *b = c->b;
    if (c->deleting > 0) {
        if (call_succeeded(b, status, answer, "\"Id\":\"", b->batch > 1 ? c->deleting : 0))
            bench_done(b, STEP_ACK, client->started_us, (uint64_t)c->deleting);
    } else if (status == 200 && delete_messages(c, answer)) {
        return;
    } else if (status != 200 ||
               clock_mono_us() - client->started_us < (uint64_t)(WAIT_SECONDS - 1) * 1000000) {
        bench_failed(b, status, answer); /* a refused receive gets an early, empty answer */
    }
    if (b->expect > 0 && b->total[STEP_ACK] >= b->expect)
        window_close(b->window);
    if (!b->stopping)
        receive_messages(c);
}

static void callers_start(struct bench *b, void (*begin)(struct caller *),
                          void (*answered)(struct client *, int, struct slice))
{
    for (int i = 0; i < b->connections; i++) {
        struct caller *c = mem_zalloc(sizeof *c);
        c->b = b;
        client_init(&c->client, b->loop, &b->address, answered, c);
        begin(c);
    }
}

static void send_start(struct bench *b)
{
    callers_start(b, send_messages, send_answered);
}

static void drain_start(struct bench *b)
{
    callers_start(b, receive_messages, drain_answered);
}

const struct scenario scenario_sqs_send = {
    "sqs-send", "every connection sends --messages a request to the SQS queue P-0", send_start};
const struct scenario scenario_sqs_drain = {
    "sqs-drain", "every connection receives up to --batch from it, and deletes them", drain_start};
