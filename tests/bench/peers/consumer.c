/* The state machine of a consumer: a request for messages, their ack, the next request. "pop" in
 * the report is the time from a request to the answer to its ack. */
#include "peer.h"

#include "base/clock.h"

static void consumer_fetch(struct session *s)
{
    s->fetching = true;
    s->fetched = false;
    s->got = 0;
    s->fetch_sent_us = clock_mono_us();
    s->run->peer->fetch(s);
}

static void consumer_ack(struct session *s)
{
    s->acked = s->each ? 1 : s->pending;
    s->pending -= s->acked;
    if (s->each)
        s->run->peer->ack_one(s);
    else
        s->run->peer->ack(s);
}

/* The broker has, or by its protocol will have, all acks sent so far. What waits measures the
 * producers: there the delivery latency says how fast it was. */
static void consumer_acked(struct session *s)
{
    s->run->consumed += (uint64_t)s->acked;
    if (!s->wait)
        bench_done(s->run->b, STEP_POP, s->fetch_sent_us, (uint64_t)s->acked);
    s->acked = 0;
}

static void consumer_requests(struct session *s)
{
    struct bench *b = s->run->b;
    if (s->unconfirmed > 0)
        return;
    if (s->acked > 0)
        consumer_acked(s);
    s->fetched |= s->got >= b->batch;
    /* Waiting consumers ack what there is, the others what one request brought. */
    if (s->pending > 0 && (s->fetched || s->wait)) {
        consumer_ack(s);
        if (!s->with_next)
            return;
    }
    if (s->fetching && !s->fetched)
        return;
    if (b->stopping && !s->wait)
        return;
    if (s->fetching && !s->wait) /* the queues are asked in turn */
        s->queue = (s->queue + b->connections) % b->queues;
    consumer_fetch(s);
}

static void consumer_subscribes(struct session *s)
{
    struct bench *b = s->run->b;
    if (!s->fetching) {
        /* A waiting consumer has one queue; the others share the queues, each its own. */
        for (; s->queue < b->queues; s->queue += s->wait ? b->queues : b->connections)
            consumer_fetch(s);
    }
    while (s->pending >= (s->each || s->wait || b->stopping ? 1 : b->batch)) {
        consumer_ack(s);
        consumer_acked(s);
        s->fetch_sent_us = clock_mono_us();
    }
}

void consumer_progress(struct session *s)
{
    if (s->run->peer->subscribes)
        consumer_subscribes(s);
    else
        consumer_requests(s);
    run_settle(s->run);
}
