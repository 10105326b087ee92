/* Metrics. A lost minute is no loss: SQL takes the difference to the counters it saw last. Only the
 * end of the instance takes the counters away, so a keeper that stops writes them first. */
#include "keeper/metrics.h"

#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    INTERVAL_MS = 60000,
    RETRY_MS = 2000, /* other hosts know of this one only by its report (peers.h) */
    RATES_MS = 5000,
    MESSAGES_MS = 5000,
    /* Another host that has looked in the last so many seconds spares this one the work. */
    LOOK_MIN_AGE_S = 50,
    /* An end in good order waits so long for the last counters to be written. */
    FINISH_MS = 2000,
};

struct metrics {
    struct keeper *keeper;
    struct loop_timer rates_timer, finish_timer;
    struct pg_periodic counters, queues, messages;
    uint64_t rates_at_ms; /* of the last rates, and the counters then: */
    uint64_t rates_requests, rates_messages, rates_beats, rates_late_ms;
    bool finishing;      /* metrics_finish() waits for the last counters */
    bool counters_final; /* those on their way were read since it began */
    char host[HOST_NAME_MAX + 1], instance[PATH_MAX];
    struct buf queue_defaults;
};

PG_STATEMENT(counters_statement, "metrics_rollup",
             "select queen.metrics_rollup_v1($1, $2, $3, $4, $5, $6, $7::jsonb)", PG_TEXT, PG_TEXT,
             PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_TEXT);

PG_STATEMENT(queues_statement, "queue_metrics_rollup",
             "select queues from queen.queue_metrics_rollup_v1($1)", PG_INT4);

PG_STATEMENT(messages_statement, "message_counts_measure",
             "select queen.message_counts_measure_v1()");

#define METRICS_NAME(field)  pg_array_bytes(params, SLICE_LITERAL(#field));
#define METRICS_VALUE(field) pg_array_int8(params, (int64_t)sum.field);

void metrics_bind_host(const struct metrics *metrics, struct pg_params *params)
{
    pg_param_text(params, slice_of(metrics->host));
    pg_param_text(params, slice_of(metrics->instance));
}

static void counters_build(struct pg_job *job, struct pg_params *params)
{
    struct metrics *m = TABLE_OWNER(job, struct metrics, counters.job);
    struct slot_counters sum;
    m->counters_final = m->finishing;
    slot_counters_sum(m->keeper->shm, &sum);
    metrics_bind_host(m, params);
#define GAUGE(field, prometheus, help)
#define COUNTER(field, prometheus, help) METRICS_NAME(field)
    pg_array_begin(params, PG_TEXT);
#include "shm/counters.def"
    pg_array_end(params);
#undef COUNTER
#define COUNTER(field, prometheus, help) METRICS_VALUE(field)
    pg_array_begin(params, PG_INT8);
#include "shm/counters.def"
    pg_array_end(params);
#undef COUNTER
#undef GAUGE
#define COUNTER(field, prometheus, help)
#define GAUGE(field, prometheus, help) METRICS_NAME(field)
    pg_array_begin(params, PG_TEXT);
#include "shm/counters.def"
    pg_array_end(params);
#undef GAUGE
#define GAUGE(field, prometheus, help) METRICS_VALUE(field)
    pg_array_begin(params, PG_INT8);
#include "shm/counters.def"
    pg_array_end(params);
#undef COUNTER
#undef GAUGE
    if (m->finishing)
        pg_param_null(params);
    else
        pg_param_text(params, buf_slice(&m->queue_defaults));
}

static uint64_t counters_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct metrics *m = TABLE_OWNER(job, struct metrics, counters.job);
    if (m->finishing && m->counters_final)
        loop_stop(m->keeper->loop);
    else if (m->finishing)
        return 0;
    return outcome->status == PG_DONE ? pg_periodic_every(&m->counters, INTERVAL_MS) : RETRY_MS;
}

static const struct pg_step counters_step = {&counters_statement, counters_build, counters_done,
                                             "counters were not recorded"};

static void queues_build(struct pg_job *, struct pg_params *params)
{
    pg_param_int4(params, LOOK_MIN_AGE_S);
}

static uint64_t queues_done(struct pg_job *, const struct pg_outcome *)
{
    return INTERVAL_MS;
}

static const struct pg_step queues_step = {&queues_statement, queues_build, queues_done,
                                           "figures of queues were not recorded"};

static uint64_t messages_done(struct pg_job *, const struct pg_outcome *)
{
    return MESSAGES_MS;
}

static const struct pg_step messages_step = {&messages_statement, NULL, messages_done,
                                             "counters of queues and groups were not updated"};

static uint64_t metrics_rate(uint64_t now, uint64_t before, uint64_t elapsed_ms)
{
    return now > before ? (now - before) * 1000u / elapsed_ms : 0;
}

static void rates_tick(struct loop_timer *timer)
{
    struct metrics *m = TABLE_OWNER(timer, struct metrics, rates_timer);
    struct keeper *k = m->keeper;
    struct slot_counters sum;
    uint64_t now = loop_now_ms(k->loop);
    slot_counters_sum(k->shm, &sum);
    uint64_t requests = sum.push_requests + sum.pop_requests + sum.ack_requests;
    uint64_t messages = sum.push_messages + sum.pop_messages + sum.ack_items;
    if (m->rates_at_ms != 0 && now > m->rates_at_ms) {
        struct slot_counters *own = k->slot.counters;
        uint64_t elapsed = now - m->rates_at_ms;
        atomic_store(&own->requests_per_second, metrics_rate(requests, m->rates_requests, elapsed));
        atomic_store(&own->messages_per_second, metrics_rate(messages, m->rates_messages, elapsed));
        uint64_t beats = sum.loop_beats - m->rates_beats;
        atomic_store(&own->loop_lag_ms,
                     beats == 0 ? 0 : (sum.loop_late_ms - m->rates_late_ms) / beats);
    }
    m->rates_at_ms = now;
    m->rates_requests = requests;
    m->rates_messages = messages;
    m->rates_beats = sum.loop_beats;
    m->rates_late_ms = sum.loop_late_ms;
    loop_timer_set(k->loop, timer, now + RATES_MS);
}

struct metrics *metrics_new(struct keeper *keeper)
{
    struct metrics *m = mem_zalloc(sizeof *m);
    uint64_t now = loop_now_ms(keeper->loop);
    m->keeper = keeper;
    if (gethostname(m->host, sizeof m->host - 1) != 0)
        (void)snprintf(m->host, sizeof m->host, "unknown");
    /* As the shared memory's name: the same directory under another name is the same instance. */
    if (realpath(keeper->settings.run_dir, m->instance) == NULL)
        (void)snprintf(m->instance, sizeof m->instance, "%s", keeper->settings.run_dir);
    settings_queue_defaults(&keeper->settings, &m->queue_defaults);
    m->counters = (struct pg_periodic){.first = &counters_step, .component = "metrics"};
    m->queues = (struct pg_periodic){.first = &queues_step, .component = "metrics"};
    m->messages = (struct pg_periodic){.first = &messages_step, .component = "metrics"};
    pg_periodic_start(&m->counters, keeper->loop, keeper->lane);
    pg_periodic_start(&m->queues, keeper->loop, keeper->lane);
    pg_periodic_start(&m->messages, keeper->loop, keeper->lane);
    m->rates_timer.fire = rates_tick;
    loop_timer_set(keeper->loop, &m->rates_timer, now);
    return m;
}

static void finish_late(struct loop_timer *timer)
{
    loop_stop(TABLE_OWNER(timer, struct metrics, finish_timer)->keeper->loop);
}

void metrics_finish(struct metrics *m)
{
    struct keeper *k = m->keeper;
    if (!pg_lane_connected(k->lane))
        return;
    m->finishing = true;
    m->finish_timer.fire = finish_late;
    loop_timer_set(k->loop, &m->finish_timer, loop_now_ms(k->loop) + FINISH_MS);
    if (pg_periodic_pausing(&m->counters))
        pg_periodic_wake(&m->counters, loop_now_ms(k->loop));
    loop_run(k->loop);
    m->finishing = false;
}

void metrics_free(struct metrics *metrics)
{
    struct loop *loop = metrics->keeper->loop;
    pg_periodic_stop(&metrics->counters);
    pg_periodic_stop(&metrics->queues);
    pg_periodic_stop(&metrics->messages);
    loop_timer_cancel(loop, &metrics->finish_timer);
    loop_timer_cancel(loop, &metrics->rates_timer);
    buf_free(&metrics->queue_defaults);
    free(metrics);
}
