/* Consumers of filled queues that do something else than ack the whole batch where they got it. */
#include "bench.h"
#include "window.h"

#include <limits.h>

struct consumer {
    struct client pops, acks;
    struct bench *b;
    /* Sends the next request for the batch. Returns the messages that it covers; 0: none is left.
     */
    int (*settle)(struct consumer *c);
    enum bench_step step;
    int covered;
    struct buf target, body, batch;
    struct slice unread; /* of the batch */
};

static void post(struct consumer *c, const char *target)
{
    client_send(&c->acks, "POST", slice_of(target), buf_slice(&c->body), 0);
}

/* Reads up to `most` messages and acks the last of them. */
static int ack_one(struct consumer *c, int most)
{
    struct bench_message m;
    int count = 0;
    while (count < most && bench_message_next(c->b, &c->unread, &m))
        count++;
    if (count == 0)
        return 0;
    BUF_PUT_LITERAL(&c->body, "{\"consumerGroup\":\"bench\",");
    bench_ack_members(&m, &c->body);
    buf_putc(&c->body, '}');
    post(c, "/api/v1/ack");
    return count;
}

static int transact(struct consumer *c, bool with_kv)
{
    struct bench_message m;
    if (!bench_message_next(c->b, &c->unread, &m))
        return 0;
    BUF_PUT_LITERAL(&c->body, "{\"operations\":[{\"type\":\"ack\",\"consumerGroup\":\"bench\",");
    bench_ack_members(&m, &c->body);
    buf_printf(&c->body,
               "},{\"type\":\"push\",\"items\":[{\"queue\":\"%s-next\",\"partition\":\"%.*s\","
               "\"transactionId\":\"%.*s\",\"payload\":",
               c->b->prefix, SLICE_ARGS(m.partition), SLICE_ARGS(m.id));
    bench_payload(c->b, &c->body);
    buf_printf(&c->body, "}]}],\"requiredLeases\":[\"%.*s\"]", SLICE_ARGS(m.lease));
    if (with_kv)
        buf_printf(&c->body,
                   ",\"kv\":[{\"op\":\"put\",\"ns\":\"bench\",\"key\":\"%.*s\",\"value\":1,"
                   "\"ttlSeconds\":3600}]",
                   SLICE_ARGS(m.id));
    buf_putc(&c->body, '}');
    post(c, "/api/v1/transaction");
    return 1;
}

static int settle_each(struct consumer *c)
{
    return ack_one(c, 1);
}

static int settle_last(struct consumer *c)
{
    return ack_one(c, INT_MAX);
}

static int settle_remote(struct consumer *c)
{
    int count = bench_ack_body(c->b, &c->unread, INT_MAX, &c->body);
    if (count > 0)
        post(c, "/api/v1/ack/batch");
    return count;
}

static int settle_step(struct consumer *c)
{
    return transact(c, false);
}

static int settle_step_kv(struct consumer *c)
{
    return transact(c, true);
}

static int settle_renew(struct consumer *c)
{
    struct bench_message m;
    if (bench_message_next(c->b, &c->unread, &m)) {
        c->step = STEP_RENEW;
        buf_clear(&c->target);
        buf_printf(&c->target, "/api/v1/lease/%.*s/extend", SLICE_ARGS(m.lease));
    }
    if (c->step != STEP_RENEW)
        return 0;
    client_send(&c->acks, "POST", buf_slice(&c->target), SLICE_LITERAL("{\"seconds\":60}"), 0);
    return 1;
}

static void consumer_continue(struct consumer *c)
{
    buf_clear(&c->body);
    c->covered = c->settle(c);
    if (c->covered == 0)
        client_send(&c->pops, "GET", buf_slice(&c->target), (struct slice){0}, 0);
}

static void pop_answered(struct client *client, int status, struct slice answer)
{
    struct consumer *c = client->owner;
    buf_clear(&c->batch);
    if (status == 200)
        buf_put_slice(&c->batch, answer);
    else if (status != 204)
        bench_failed(c->b, status, answer);
    c->unread = buf_slice(&c->batch);
    consumer_continue(c);
}

static void ack_answered(struct client *client, int status, struct slice answer)
{
    struct consumer *c = client->owner;
    struct bench *b = c->b;
    if (bench_acked(b, status, answer)) {
        bench_done(b, c->step, client->started_us, (uint64_t)c->covered);
        if (c->settle == settle_step || c->settle == settle_step_kv)
            b->total[STEP_PUSH]++;
    }
    if (b->expect > 0 && b->total[STEP_ACK] >= b->expect)
        window_close(b->window);
    if (!b->stopping)
        consumer_continue(c);
}

static void consumers_start(struct bench *b, int (*settle)(struct consumer *))
{
    for (int i = 0; i < b->connections; i++) {
        struct consumer *c = mem_alloc(sizeof *c);
        *c = (struct consumer){.b = b, .settle = settle, .step = STEP_ACK};
        bench_pop_target(b, &c->target, i % b->queues, true);
        bool is_remote = settle == settle_remote;
        client_init(&c->pops, b->loop, is_remote ? &b->address : bench_host(b, i, b->connections),
                    pop_answered, c);
        client_init(&c->acks, b->loop,
                    is_remote ? &b->second_address : bench_ack_host(b, i, b->connections),
                    ack_answered, c);
        consumer_continue(c);
    }
}

static void each_start(struct bench *b)
{
    consumers_start(b, settle_each);
}

static void last_start(struct bench *b)
{
    consumers_start(b, settle_last);
}

static void remote_start(struct bench *b)
{
    consumers_start(b, settle_remote);
}

static void step_start(struct bench *b)
{
    consumers_start(b, settle_step);
}

static void step_kv_start(struct bench *b)
{
    consumers_start(b, settle_step_kv);
}

static void renew_start(struct bench *b)
{
    consumers_start(b, settle_renew);
}

const struct scenario scenario_each = {"each", "as drain: ack each message in turn", each_start};
const struct scenario scenario_last = {"last", "as drain: ack only the last message", last_start};
const struct scenario scenario_remote = {"remote", "as drain: ack at --second-port", remote_start};
const struct scenario scenario_step = {
    "step", "as drain: a transaction of ack and push for each message", step_start};
const struct scenario scenario_step_kv = {"step-kv", "as drain: the same with a KV put",
                                          step_kv_start};
const struct scenario scenario_renew = {"renew", "as drain: pop once and keep extending the lease",
                                        renew_start};
