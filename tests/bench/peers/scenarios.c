/* What the sessions of a run do: push, cycle, drain. */
#include "peer.h"

static void producer_send(void *owner, uint64_t due_us)
{
    struct session *s = owner;
    struct run *run = s->run;
    struct bench *b = run->b;
    static struct buf payload; /* copied by publish() */
    if (b->stopping)
        return;
    uint64_t n = (uint64_t)s->number + (uint64_t)b->connections * s->turn++;
    s->sent_us = due_us;
    for (int i = 0; i < b->messages; i++) {
        buf_clear(&payload);
        bench_payload_at(b, &payload, due_us);
        run->peer->publish(s, (int)(n % (uint64_t)b->queues), buf_slice(&payload));
    }
    s->writing = true;
    s->unconfirmed += b->messages;
    run->published += (uint64_t)b->messages;
    connection_flush(&s->connection);
}

static void producer_progress(struct session *s)
{
    struct run *run = s->run;
    if (s->unconfirmed > 0)
        return;
    if (s->writing) {
        s->writing = false;
        run->confirmed += (uint64_t)run->b->messages;
        bench_done(run->b, STEP_PUSH, s->sent_us, (uint64_t)run->b->messages);
        pace_continue(&s->pace);
    } else if (s->pace.send == NULL) {
        s->pace = (struct pace){.send = producer_send, .owner = s};
        pace_start(&s->pace, run->b, s->number, run->b->connections);
    }
    run_settle(run);
}

static int push_sessions(const struct bench *b)
{
    return b->connections;
}

static bool push_finished(const struct run *run)
{
    return run->confirmed == run->published;
}

const struct peer_scenario peer_scenario_push = {
    "push", "every connection publishes --messages in a write, then waits for their confirmations",
    push_sessions, producer_progress, push_finished};

static int cycle_sessions(const struct bench *b)
{
    return b->connections + b->queues;
}

static void cycle_progress(struct session *s)
{
    if (s->number < s->run->b->connections) {
        producer_progress(s);
        return;
    }
    if (!s->wait) {
        s->wait = true;
        s->queue = s->number - s->run->b->connections;
    }
    consumer_progress(s);
}

static bool cycle_finished(const struct run *run)
{
    return run->confirmed == run->published && run->consumed == run->confirmed;
}

const struct peer_scenario peer_scenario_cycle = {
    "cycle", "one blocking consumer a queue, --connections producers of --messages in a write",
    cycle_sessions, cycle_progress, cycle_finished};

static void drain_progress(struct session *s)
{
    struct run *run = s->run;
    if (!s->fetching)
        s->queue = s->number % run->b->queues;
    consumer_progress(s);
    if (run->consumed == run->expect) {
        window_close(&run->window);
    } else if (run->received == run->expect && run->b->batch > 1) {
        run->b->batch = 1; /* what is left at the end fills no batch */
        run_progress(run);
    }
}

/* A request for messages may stay open, and what it brings is not acked: of two that meet at a
 * queue's last message, NATS 2.9 may leave one without an answer. */
static bool drain_finished(const struct run *run)
{
    for (int i = 0; i < run->count; i++)
        if (run->sessions[i].acked > 0)
            return false;
    return true;
}

const struct peer_scenario peer_scenario_drain = {
    "drain",
    "--connections consumers fetch and ack what an earlier run with the same --prefix pushed",
    push_sessions, drain_progress, drain_finished};

static void each_progress(struct session *s)
{
    s->each = true;
    drain_progress(s);
}

const struct peer_scenario peer_scenario_each = {"each", "as drain: ack each message in turn",
                                                 push_sessions, each_progress, drain_finished};

static void next_progress(struct session *s)
{
    s->with_next = true;
    drain_progress(s);
}

const struct peer_scenario peer_scenario_next = {
    "next", "as drain: send each ack together with the next fetch", push_sessions, next_progress,
    drain_finished};
