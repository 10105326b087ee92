/* peer-loadgen: loadgen's scenarios on another broker, in its own protocol. One process, one
 * thread. */
#include "../options.h"
#include "peer.h"

#include "base/clock.h"

#include <stdio.h>
#include <stdlib.h>

enum { GRACE_S = 30 }; /* for connecting, making the queues and the last answers */

static const struct peer *const peers[] = {&peer_redis, &peer_nats, &peer_amqp};
static const struct peer_scenario *const scenarios[] = {&peer_scenario_push, &peer_scenario_cycle,
                                                        &peer_scenario_drain, &peer_scenario_each,
                                                        &peer_scenario_next};
#define COUNT(a) (sizeof(a) / sizeof *(a))

[[gnu::noreturn]] static void usage(void)
{
    fprintf(stderr, "usage: peer-loadgen --peer NAME --scenario NAME --port N [options]\n"
                    "  --port N          the broker on 127.0.0.1\n" OPTIONS_HELP
                    "  --connections 0   only makes the queues, so that no run measures it\n"
                    "  --rate R          messages a second, open loop; 0 = closed loop (0)\n"
                    "  --expect N        drain: ends when so many messages are consumed\n"
                    "peers:\n");
    for (size_t i = 0; i < COUNT(peers); i++)
        fprintf(stderr, "  %s\n", peers[i]->name);
    fprintf(stderr, "scenarios:\n");
    for (size_t i = 0; i < COUNT(scenarios); i++)
        fprintf(stderr, "  %-8s %s\n", scenarios[i]->name, scenarios[i]->help);
    exit(2);
}

void run_progress(struct run *run)
{
    for (int i = 0; i < run->count; i++) {
        struct session *s = &run->sessions[i];
        if (s->ready)
            s->progress(s);
        connection_flush(&s->connection);
    }
}

void run_settle(struct run *run)
{
    const struct peer *peer = run->peer;
    if (!run->b->stopping || run->leaving || !run->scenario->finished(run))
        return;
    run->leaving = true;
    for (int i = 0; i < run->count; i++) {
        struct session *s = &run->sessions[i];
        s->ready = false; /* what still arrives must not be acked: it would not be counted */
        if (peer->leave != NULL) {
            peer->leave(s);
            connection_flush(&s->connection);
        }
    }
    if (peer->leave == NULL)
        loop_stop(run->b->loop);
}

static void run_overdue(struct loop_timer *timer)
{
    const struct run *run = (struct run *)((char *)timer - offsetof(struct run, overdue));
    session_failed(&run->setup, SLICE_LITERAL("not finished 30 s after its time"));
}

static void run_closed(struct bench *b)
{
    run_progress((struct run *)((char *)b - offsetof(struct run, bench)));
}

/* A session is ready. When all are, the scenario starts: connecting is not measured. */
static void run_join(struct session *joined)
{
    struct run *run = joined->run;
    for (int i = 0; i < run->count; i++)
        if (!run->sessions[i].ready)
            return;
    for (int i = 0; i < run->count; i++)
        run->sessions[i].progress = run->scenario->progress;
    window_start(&run->window, run->b, run->warmup_s, run_closed);
    run_progress(run);
}

/* The setup's session: all queues, one after the other, then the scenario's sessions. */
static void setup_progress(struct session *s)
{
    struct run *run = s->run;
    if (s->unconfirmed > 0 || run->count > 0)
        return;
    if (s->queue < run->b->queues) {
        run->peer->declare(s, s->queue++);
        return;
    }
    run->count = run->scenario->sessions(run->b);
    if (run->count == 0) {
        loop_stop(run->b->loop);
        return;
    }
    run->sessions = mem_zalloc((size_t)run->count * sizeof *run->sessions);
    for (int i = 0; i < run->count; i++)
        session_start(&run->sessions[i], run, i, run_join);
}

int main(int argc, char **argv)
{
    struct run *run = mem_zalloc(sizeof *run);
    struct bench *b = run->b = &run->bench;
    struct options o;
    options_read(&o, b, argc, argv, usage);
    for (size_t i = 0; o.peer != NULL && i < COUNT(peers); i++)
        if (strcmp(peers[i]->name, o.peer) == 0)
            run->peer = peers[i];
    for (size_t i = 0; b->scenario != NULL && i < COUNT(scenarios); i++)
        if (strcmp(scenarios[i]->name, b->scenario) == 0)
            run->scenario = scenarios[i];
    if (run->peer == NULL || run->scenario == NULL)
        usage();
    run->expect = o.expect > 0 ? o.expect : UINT64_MAX;
    run->warmup_s = o.warmup;
    run->overdue.fire = run_overdue;
    loop_timer_set(b->loop, &run->overdue,
                   clock_mono_ms() + 1000u * (uint64_t)(o.warmup + b->seconds + GRACE_S));
    session_start(&run->setup, run, -1, setup_progress);
    loop_run(b->loop);
    if (run->count == 0)
        return 0;
    window_report(&run->window);
    printf("total published=%llu confirmed=%llu received=%llu consumed=%llu\n",
           (unsigned long long)run->published, (unsigned long long)run->confirmed,
           (unsigned long long)run->received, (unsigned long long)run->consumed);
    return 0;
}
