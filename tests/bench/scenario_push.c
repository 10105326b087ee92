/* push: every connection pushes; closed loop, or open loop at --rate. */
#include "bench.h"
#include "pace.h"
#include "window.h"

#include "base/clock.h"

struct pusher {
    struct client client;
    struct bench *b;
    struct pace pace;
    int number;
    uint64_t turn;
};

void push_send(struct bench *b, struct client *client, int queue, int partition, uint64_t due_us)
{
    static struct buf body; /* copied by client_send */
    if (due_us == 0)
        due_us = clock_mono_us();
    buf_clear(&body);
    bench_push_body(b, &body, queue, partition, due_us);
    client_send(client, "POST", SLICE_LITERAL("/api/v1/push"), buf_slice(&body), due_us);
}

static void pusher_send(void *owner, uint64_t due_us)
{
    struct pusher *p = owner;
    struct bench *b = p->b;
    uint64_t n = (uint64_t)p->number + (uint64_t)b->connections * p->turn++;
    if (b->stopping || (b->expect > 0 && n * (uint64_t)b->messages >= b->expect))
        return;
    int queue = (int)(n % (uint64_t)b->queues);
    uint64_t partition = n / (uint64_t)b->queues * (uint64_t)b->spread;
    push_send(b, &p->client, queue, (int)(partition % (uint64_t)b->partitions), due_us);
}

static void pusher_answered(struct client *c, int status, struct slice answer)
{
    struct pusher *p = c->owner;
    struct bench *b = p->b;
    if (bench_pushed(b, status, answer))
        bench_done(b, STEP_PUSH, c->started_us, (uint64_t)b->messages);
    if (b->expect > 0 && b->total[STEP_PUSH] >= b->expect)
        window_close(b->window);
    if (!b->stopping)
        pace_continue(&p->pace);
}

void pushers_start(struct bench *b, int count)
{
    for (int i = 0; i < count; i++) {
        struct pusher *p = mem_zalloc(sizeof *p);
        p->b = b;
        p->number = i;
        client_init(&p->client, b->loop, bench_host(b, i, count), pusher_answered, p);
        p->pace = (struct pace){.send = pusher_send, .owner = p};
        pace_start(&p->pace, b, i, count);
    }
}

static void push_start(struct bench *b)
{
    pushers_start(b, b->connections);
}

const struct scenario scenario_push = {"push", "every connection pushes --messages a request",
                                       push_start};
