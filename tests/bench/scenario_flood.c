/* flood: --rate requests a second are due whatever the answers, over a pool of --connections.
 * Without a rate, every connection sends its next request when the last one has ended.
 * --expect is a number of requests.
 *
 * There are two reports: one when the last request was offered, and one when it has ended. The
 * second has the line "flood", which accounts for every request, including those of the warm-up:
 *   offered = sent + skipped (no connection was free)
 *   sent    = served + refused (429) + timed_out + failed */
#include "flood_load.h"
#include "window.h"

#include "base/clock.h"

#include <inttypes.h>
#include <stdio.h>

struct sender {
    struct loop_timer deadline;
    struct client client;
    SLIST_ENTRY(sender) link;
};

struct flood {
    struct loop_timer tick;
    struct bench *b;
    struct flood_load *load;
    SLIST_HEAD(, sender) idle; /* a stack, so that a light load opens few connections */
    uint64_t first_us;         /* when the first request was due */
    uint64_t lag_us;           /* the longest that the generator itself delayed a request */
    uint64_t offered, sent, ended, served, refused, retry_after, timed_out;
};

static struct flood flood;

static bool flood_has_more(void)
{
    return !flood.b->stopping && (flood.b->expect == 0 || flood.offered < flood.b->expect);
}

static uint64_t flood_deadline_us(uint64_t due_us)
{
    return due_us + (uint64_t)flood.b->timeout_ms * 1000;
}

static void flood_offer(uint64_t due_us)
{
    struct sender *s = SLIST_FIRST(&flood.idle);
    flood.offered++;
    if (s == NULL)
        return;
    SLIST_REMOVE_HEAD(&flood.idle, link);
    loop_timer_set(flood.b->loop, &s->deadline, flood_deadline_us(due_us) / 1000 + 1);
    flood_load_send(flood.load, &s->client, flood.sent++, due_us);
}

static void flood_finish(void)
{
    printf("flood offered=%" PRIu64 " sent=%" PRIu64 " skipped=%" PRIu64 " served=%" PRIu64
           " refused=%" PRIu64 " retry_after=%" PRIu64 " timed_out=%" PRIu64 " failed=%" PRIu64
           " lag_ms=%.1f\n",
           flood.offered, flood.sent, flood.offered - flood.sent, flood.served, flood.refused,
           flood.retry_after, flood.timed_out, flood.b->errors, (double)flood.lag_us / 1e3);
    loop_stop(flood.b->loop);
}

static void flood_closed(struct bench *b)
{
    window_report(b->window);
    if (flood.ended == flood.sent)
        flood_finish();
}

static void sender_release(struct sender *s)
{
    struct bench *b = flood.b;
    loop_timer_cancel(b->loop, &s->deadline);
    SLIST_INSERT_HEAD(&flood.idle, s, link);
    flood.ended++;
    if (flood_has_more()) {
        if (b->rate <= 0)
            flood_offer(clock_mono_us());
    } else if (flood.ended == flood.sent) {
        if (b->stopping)
            flood_finish();
        else
            window_close(b->window);
    }
}

static void sender_answered(struct client *client, int status, struct slice answer)
{
    if (clock_mono_us() > flood_deadline_us(client->started_us)) {
        flood.timed_out++;
    } else if (status == 429) {
        flood.refused++;
        flood.retry_after += client->retry_after;
        bench_done(flood.b, STEP_REFUSED, client->started_us, 0);
    } else if (flood_load_served(flood.load, status, answer)) {
        flood.served++;
        bench_done(flood.b, STEP_SERVED, client->started_us, (uint64_t)flood.b->messages);
    }
    sender_release(client->owner);
}

static void sender_time_out(struct loop_timer *timer)
{
    struct sender *s = (struct sender *)timer;
    flood.timed_out++;
    client_abandon(&s->client);
    sender_release(s);
}

/* Offers what has become due. Ticks are a millisecond apart or more, which saves wake-ups. */
static void flood_tick(struct loop_timer *tick)
{
    uint64_t now_us = clock_mono_us();
    while (flood_has_more()) {
        uint64_t due_us = flood.first_us + (uint64_t)(1e6 * (double)flood.offered / flood.b->rate);
        if (due_us > now_us) {
            loop_timer_set(flood.b->loop, tick, due_us / 1000 + 1);
            return;
        }
        if (now_us - due_us > flood.lag_us)
            flood.lag_us = now_us - due_us;
        flood_offer(due_us);
    }
}

static void flood_start(struct bench *b)
{
    flood = (struct flood){.tick.fire = flood_tick, .b = b, .load = flood_load_new(b)};
    b->window->closed = flood_closed;
    for (int i = 0; i < b->connections; i++) {
        struct sender *s = mem_zalloc(sizeof *s);
        s->deadline.fire = sender_time_out;
        client_init(&s->client, b->loop, &b->address, sender_answered, s);
        SLIST_INSERT_HEAD(&flood.idle, s, link);
    }
    flood.first_us = clock_mono_us();
    if (b->rate > 0)
        loop_timer_set(b->loop, &flood.tick, flood.first_us / 1000 + 2);
    else
        for (int i = 0; i < b->connections && flood_has_more(); i++)
            flood_offer(flood.first_us);
}

const struct scenario scenario_flood = {
    "flood", "--rate requests of --load a second, whatever the answers", flood_start};
