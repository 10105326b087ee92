/* Each worker publishes its load, and decides for itself from those of all. */
#include "worker/admission/gathering.h"

#include "base/clock.h"
#include "fcgi/kept_memory.h"
#include "worker/admission/admission.h"
#include "worker/admission/gathering_rule.h"

enum {
    LOOK_MS = 100,
    BUSY_MS = 1000,    /* the host counts as busy for so long after a look has found it so */
    STRAIN_MS = 10000, /* all workers stay in use for so long after requests have had to wait */
    PILE_STATEMENTS = 4,
};

static struct gathering {
    struct worker *w;
    struct loop_timer timer;
    size_t max_connections;
    uint64_t looked_us, used_us; /* the clock and the engine's processor time at the last look */
    uint64_t permille;           /* a moving average */
    uint64_t busy_until_ms, strained_until_ms;
    bool in_use;
    bool dozes; /* the next look is far off, unless a request is answered */
} gathering;

static void gathering_measure(struct gathering *g)
{
    uint64_t now_us = clock_mono_us(), used_us = clock_thread_us();
    uint64_t permille = 1000 * (used_us - g->used_us) / (now_us - g->looked_us + 1);
    g->permille = (g->permille + permille) / 2;
    g->looked_us = now_us;
    g->used_us = used_us;
}

/* Requests that share statements wait in front of their lane, so these gain nothing by gathering.
 */
static bool statements_pile_up(struct worker *w)
{
    for (enum work work = 0; work < WORK_KINDS; work++)
        if (pg_lane_queued(work_lane(w, work)) >= PILE_STATEMENTS)
            return true;
    return false;
}

/* It is short of something other than processor time, or soon will be. */
static bool is_overloaded(struct gathering *g)
{
    struct worker *w = g->w;
    uint64_t now_ms = loop_now_ms(w->loop);
    struct pg_shortage lanes = pg_lanes_shortage();
    if (admission_take_strain(w) || statements_pile_up(w))
        g->strained_until_ms = now_ms + STRAIN_MS;
    return now_ms < g->strained_until_ms || lanes.at_limit + lanes.other > 0 ||
           4 * fcgi_server_memory_bytes(w->server) > (size_t)w->settings.max_memory_mb << 20 ||
           4 * fcgi_server_connections(w->server) > g->max_connections;
}

/* Parked polls cost nothing, and stay. */
static size_t movable_connections(const struct worker *w)
{
    size_t open = fcgi_server_connections(w->server);
    size_t parked = atomic_load(&w->slot.counters->pop_parked);
    return open > parked ? open - parked : 0;
}

static void gathering_look(struct loop_timer *timer)
{
    struct gathering *g = TABLE_OWNER(timer, struct gathering, timer);
    struct worker *w = g->w;
    struct slot_counters *gauges = w->slot.counters;
    uint64_t now_ms = loop_now_ms(w->loop);
    gathering_measure(g);
    atomic_store(&gauges->engine_permille, g->permille);
    atomic_store(&gauges->running, admission_running(w));
    bool overloaded = is_overloaded(g);
    atomic_store(&gauges->overloaded, overloaded);

    struct slot_load host = slot_load(&w->slot);
    bool has_others = host.workers > 1;
    if (has_others && gathering_is_busy(&host))
        g->busy_until_ms = now_ms + BUSY_MS;
    bool is_busy = now_ms < g->busy_until_ms;
    g->in_use =
        !fcgi_server_is_leaving(w->server) && (!is_busy || gathering_needs(&host, g->in_use));
    atomic_store(&gauges->in_use, g->in_use);
    atomic_store(&gauges->gathers, is_busy && g->in_use && host.in_use < host.workers);
    size_t connections = is_busy ? movable_connections(w) : 0;
    size_t surplus = gathering_surplus(&host, g->permille, overloaded, connections);
    fcgi_server_shed(w->server, g->in_use ? surplus : SIZE_MAX);

    g->dozes = has_others && !is_busy;
    loop_timer_set(w->loop, timer, now_ms + (is_busy ? LOOK_MS : SLOT_HEARTBEAT_MS));
}

void gathering_start(struct worker *w, size_t max_connections)
{
    gathering = (struct gathering){.w = w,
                                   .timer.fire = gathering_look,
                                   .max_connections = max_connections,
                                   .looked_us = clock_mono_us(),
                                   .used_us = clock_thread_us(),
                                   .in_use = true};
    gathering_look(&gathering.timer);
}

void gathering_note_answer(struct worker *w)
{
    if (!gathering.dozes)
        return;
    gathering.dozes = false;
    uint64_t soon_ms = loop_now_ms(w->loop) + LOOK_MS;
    if (gathering.timer.at_ms > soon_ms)
        loop_timer_set(w->loop, &gathering.timer, soon_ms);
}
