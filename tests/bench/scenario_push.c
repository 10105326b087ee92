/* push: every connection pushes; closed loop, or open loop at --rate. */
#include "bench.h"
#include "window.h"

#include "base/clock.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct pusher {
    struct client client;
    struct bench *b;
    struct loop_io due; /* a timerfd: the loop's own timers are late by up to a millisecond */
    int number;
    uint64_t turn, interval_us, next_us; /* open loop */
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

static void pusher_send(struct pusher *p, uint64_t due_us)
{
    struct bench *b = p->b;
    uint64_t n = (uint64_t)p->number + (uint64_t)b->connections * p->turn++;
    if (b->expect > 0 && n * (uint64_t)b->messages >= b->expect)
        return;
    int queue = (int)(n % (uint64_t)b->queues);
    uint64_t partition = n / (uint64_t)b->queues * (uint64_t)b->spread;
    push_send(b, &p->client, queue, (int)(partition % (uint64_t)b->partitions), due_us);
}

static void pusher_wait(struct pusher *p, uint64_t until_us)
{
    struct itimerspec at = {.it_value.tv_sec = (time_t)(until_us / 1000000),
                            .it_value.tv_nsec = (long)(until_us % 1000000) * 1000};
    if (timerfd_settime(p->due.fd, TFD_TIMER_ABSTIME, &at, NULL) != 0)
        die("timerfd_settime: %s", strerror(errno));
}

/* Late or not, the latency counts from when the request was due. */
static void pusher_send_due(struct pusher *p)
{
    uint64_t due = p->next_us;
    p->next_us += p->interval_us;
    pusher_send(p, due);
}

static void pusher_due(struct loop_io *io, uint32_t events)
{
    struct pusher *p = (struct pusher *)((char *)io - offsetof(struct pusher, due));
    uint64_t times;
    (void)events;
    if (read(io->fd, &times, sizeof times) == sizeof times)
        pusher_send_due(p);
}

static void pusher_answered(struct client *c, int status, struct slice answer)
{
    struct pusher *p = c->owner;
    struct bench *b = p->b;
    if (bench_pushed(b, status, answer))
        bench_done(b, STEP_PUSH, c->started_us, (uint64_t)b->messages);
    if (b->expect > 0 && b->total[STEP_PUSH] >= b->expect)
        window_close(b->window);
    if (b->stopping)
        return;
    if (p->interval_us == 0)
        pusher_send(p, 0);
    else if (p->next_us <= clock_mono_us())
        pusher_send_due(p);
    else
        pusher_wait(p, p->next_us);
}

void pushers_start(struct bench *b, int count)
{
    struct err err;
    for (int i = 0; i < count; i++) {
        struct pusher *p = mem_zalloc(sizeof *p);
        p->b = b;
        p->number = i;
        /* Halves, not odd and even: those would never share a partition. */
        client_init(&p->client, b->loop, 2 * i < count ? &b->address : &b->second_address,
                    pusher_answered, p);
        if (b->rate <= 0) {
            pusher_send(p, 0);
            continue;
        }
        int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
        if (timer < 0 || !loop_watch(b->loop, &p->due, timer, EPOLLIN, pusher_due, &err))
            die("no timer for the open loop");
        p->interval_us = (uint64_t)(1e6 * count * b->messages / b->rate);
        p->next_us = clock_mono_us() + p->interval_us * (uint64_t)i / (uint64_t)count;
        pusher_wait(p, p->next_us);
    }
}

static void push_start(struct bench *b)
{
    pushers_start(b, b->connections);
}

const struct scenario scenario_push = {"push", "every connection pushes --messages a request",
                                       push_start};
