/* cycle: one long-polling consumer a queue, producers beside them: push, pop, ack. drain: the same
 * consumers on queues that were filled before. next: the same, and each ack fetches. */
#include "bench.h"
#include "window.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

struct consumer {
    struct client client, elsewhere;
    struct client *acks; /* one of those */
    struct bench *b;
    int queue, popped;
    bool acking, with_next;
    struct buf target, body;
};

static void consumer_pop(struct consumer *c)
{
    c->acking = false;
    client_send(&c->client, "GET", buf_slice(&c->target), (struct slice){0}, 0);
}

/* Acks the messages of a pop's answer. Returns false if it has none. */
static bool consumer_ack(struct consumer *c, struct slice answer)
{
    buf_clear(&c->body);
    c->popped = bench_ack_body(c->b, &answer, INT_MAX, &c->body);
    if (c->popped == 0)
        return false;
    if (!c->acking)
        bench_done(c->b, STEP_POP, c->client.started_us, (uint64_t)c->popped);
    if (c->with_next)
        bench_ack_add_next(c->b, &c->body, c->queue);
    c->acking = true;
    client_send(c->acks, "POST", SLICE_LITERAL("/api/v1/ack/batch"), buf_slice(&c->body), 0);
    return true;
}

/* An ack's answer from its member `next` on. A broker that ignores the field fails the run. */
static struct slice next_of(struct bench *b, struct slice answer)
{
    static const char key[] = "\"next\":";
    const char *next = memmem(answer.p, answer.n, key, sizeof key - 1);
    if (next != NULL)
        return (struct slice){next, answer.n - (size_t)(next - answer.p)};
    bench_failed(b, 200, answer);
    return SLICE_LITERAL("");
}

static void ack_answered(struct consumer *c, int status, struct slice answer)
{
    struct bench *b = c->b;
    bool acked = bench_acked(b, status, answer);
    if (acked)
        bench_done(b, STEP_ACK, c->acks->started_us, (uint64_t)c->popped);
    if (b->expect > 0 && b->total[STEP_ACK] >= b->expect)
        window_close(b->window);
    if (b->stopping)
        return;
    if (!acked || !c->with_next || !consumer_ack(c, next_of(b, answer)))
        consumer_pop(c);
}

static void consumer_answered(struct client *client, int status, struct slice answer)
{
    struct consumer *c = client->owner;
    if (c->acking) {
        ack_answered(c, status, answer);
    } else if (status != 200 || !consumer_ack(c, answer)) {
        if (status != 204)
            bench_failed(c->b, status, answer);
        consumer_pop(c);
    }
}

static void consumers_start(struct bench *b, int count, bool with_next)
{
    for (int i = 0; i < count; i++) {
        struct consumer *c = mem_zalloc(sizeof *c);
        c->b = b;
        c->queue = i % b->queues;
        c->with_next = with_next;
        bench_pop_target(b, &c->target, c->queue, true);
        client_init(&c->client, b->loop, bench_host(b, i, count), consumer_answered, c);
        client_init(&c->elsewhere, b->loop, bench_ack_host(b, i, count), consumer_answered, c);
        c->acks =
            bench_ack_host(b, i, count) == bench_host(b, i, count) ? &c->client : &c->elsewhere;
        consumer_pop(c);
    }
}

static void cycle_start(struct bench *b)
{
    consumers_start(b, b->queues, false);
    pushers_start(b, b->connections);
}

const struct scenario scenario_cycle = {
    "cycle", "one long-polling consumer a queue, --connections producers", cycle_start};

static void drain_start(struct bench *b)
{
    consumers_start(b, b->connections, false);
}

const struct scenario scenario_drain = {
    "drain",
    "--connections consumers pop and ack what an earlier run with the same --prefix pushed",
    drain_start};

static void next_start(struct bench *b)
{
    consumers_start(b, b->connections, true);
}

const struct scenario scenario_next = {"next", "as drain: each ack fetches the next messages",
                                       next_start};
