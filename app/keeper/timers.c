/* The fire loop: one statement takes the timers that are due, stores their messages and says when
 * the next one is due, all in one transaction: a keeper that dies at any moment neither loses nor
 * repeats one. The statement also says when a schedule is due. The round then goes on to read the
 * due schedules and to store their ticks, so timers and schedules take turns. While both
 * are due, timers get at least half of the time.
 * Delayed pushes are paced (pace.h). Other timers and schedules begin a round at their time. */
#include "keeper/timers.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "keeper/outbox.h"
#include "keeper/pace.h"
#include "keeper/ticks.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "shm/fifo.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    FIRE_MAX = 100, /* payloads of at most 1 MiB by default make a segment that can be read */
    TICKS_MAX = 500,
    LOCKED_PAUSE_MS = 10, /* what is due is being fired by another host */
    FAILED_PAUSE_MS = 200,
    RECORDS_MAX = PIPE_BUF / sizeof(struct timer_record),
};

struct timers {
    struct keeper *keeper;
    struct hints *hints;
    struct pg_lane *lane; /* its own: no purge step may make a timer late */
    struct loop_io in;
    struct pg_periodic fire;
    struct pace pace;
    int32_t limit;           /* timers of the next statement; 1 while looking for one that fails */
    int32_t alone;           /* how many of them are left to try */
    bool everything;         /* a commit whose outcome is unknown may have stored something */
    char why[256];           /* of the timer to be put off */
    struct ticks ticks;      /* of the running round */
    int64_t first_tick_us;   /* where its search for due schedules starts */
    size_t ticks_alone;      /* schedules left to try one by one, after a refused statement */
    uint64_t ticks_began_ms; /* when the round went on to the schedules */
    uint64_t timers_turn_ms; /* until then, schedules wait for timers that are due */
};

PG_STATEMENT(fire_statement, "timers_fire",
             "select queue, partition, fired, partition_id, last_offset, next_us, prompt_us,"
             " first_at, wait_us from queen.schedules_next_v1($2, $3),"
             " queen.log_timers_fire_v2($1, p_ahead_ms => $2, p_pace_ms => $4)",
             PG_INT4, PG_INT4, PG_BOOL, PG_INT4);
enum {
    FIRE_QUEUE,
    FIRE_PARTITION,
    FIRE_FIRED,
    FIRE_PARTITION_ID,
    FIRE_LAST,
    FIRE_NEXT_US,
    FIRE_PROMPT_US
};

/* Like fire_statement, it ends with the two columns of schedules_next_v1. */
PG_STATEMENT(defer_statement, "timers_defer",
             "select first_at, wait_us"
             " from queen.schedules_next_v1(0, $2), queen.log_timers_defer_v1($1)",
             PG_TEXT, PG_BOOL);

PG_STATEMENT(due_statement, "schedules_due",
             "select " TICKS_DUE_COLUMNS " from queen.schedules_due_v1($1, $2, $3)", PG_INT4,
             PG_TIMESTAMPTZ, PG_BOOL);

/* Its columns are the first of fire_statement. */
PG_STATEMENT(push_statement, "schedules_fire",
             "select queue, partition, fired, partition_id, last_offset"
             " from queen.schedules_fire_v1($1, $2, $3, $4, $5, $6, $7, $8)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY,
             PG_TIMESTAMPTZ_ARRAY, PG_TIMESTAMPTZ_ARRAY, PG_BYTEA_ARRAY);

PG_STATEMENT(put_off_statement, "schedules_defer",
             "select from queen.schedules_defer_v1($1, $2, $3, $4, $5, $6)", PG_TEXT_ARRAY,
             PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_BOOL_ARRAY);

/* Other hosts schedule timers without telling this one, so no pause exceeds the fallback interval.
 */
static uint64_t timers_pause(const struct timers *t, uint64_t ms)
{
    uint64_t fallback_ms = (uint64_t)t->keeper->settings.fallback_poll_ms;
    return ms < fallback_ms ? ms : fallback_ms;
}

static void timers_read(struct loop_io *io, uint32_t)
{
    struct timers *t = TABLE_OWNER(io, struct timers, in);
    struct timer_record records[RECORDS_MAX];
    ssize_t n = read(io->fd, records, sizeof records);
    for (ssize_t i = 0; i < n / (ssize_t)sizeof *records; i++) {
        uint64_t due_ms = records[i].due_ms;
        if (due_ms == TIMER_RECORD_OUTBOX) {
            outbox_wake(t->keeper->outbox);
            continue;
        }
        bool paced = timer_record_is_paced(records[i]);
        pg_periodic_wake(&t->fire, paced ? pace_begin_ms(&t->pace, due_ms) : due_ms);
    }
}

static uint64_t timers_wait_ms(const PGresult *r, int column)
{
    int last = PQntuples(r) - 1;
    return pg_is_null(r, last, column) ? UINT32_MAX
                                       : ((uint64_t)pg_get_int8(r, last, column) + 999) / 1000;
}

/* The pause until the next timer is due, and until its pace allows a round. */
static uint64_t timers_wait(const struct timers *t, const PGresult *r, uint64_t when_now_ms)
{
    uint64_t paced_ms = pace_pause_ms(&t->pace, clock_mono_ms(), timers_wait_ms(r, FIRE_NEXT_US));
    uint64_t prompt_ms = timers_wait_ms(r, FIRE_PROMPT_US);
    uint64_t wait_ms = prompt_ms < paced_ms ? prompt_ms : paced_ms;
    return timers_pause(t, wait_ms == 0 ? when_now_ms : wait_ms);
}

static void fire_build(struct pg_job *job, struct pg_params *params)
{
    const struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    pg_param_int4(params, t->limit);
    pg_param_int4(params, (int32_t)t->keeper->settings.fallback_poll_ms);
    pg_param_bool(params, t->keeper->cipher != NULL);
    pg_param_int4(params, PACE_TIMERS_MS);
}

static void timers_wake(struct timers *t, const PGresult *r)
{
    if (t->everything)
        hints_wake_all(t->hints);
    t->everything = false;
    for (int row = 0; row < PQntuples(r); row++) {
        if (pg_is_null(r, row, FIRE_QUEUE))
            continue;
        struct slice queue = pg_get_bytes(r, row, FIRE_QUEUE);
        if (pg_get_int8(r, row, FIRE_FIRED) == 0) /* replays have opened old jobs */
            hints_wake_queue(t->hints, table_hash(queue, (struct slice){0}));
        else
            hints_note_push(t->hints, queue, pg_get_bytes(r, row, FIRE_PARTITION),
                            pg_get_uuid(r, row, FIRE_PARTITION_ID), pg_get_int8(r, row, FIRE_LAST),
                            (size_t)pg_get_int8(r, row, FIRE_FIRED));
    }
    hints_wake_noted(t->hints);
}

static void put_off_build(struct pg_job *job, struct pg_params *params)
{
    ticks_bind_failed(&TABLE_OWNER(job, struct timers, fire.job)->ticks, params);
}

static uint64_t put_off_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    ticks_clear(&t->ticks);
    return outcome->status == PG_DONE ? 0 : FAILED_PAUSE_MS;
}

static const struct pg_step put_off_step = {&put_off_statement, put_off_build, put_off_done,
                                            "cannot put off a schedule"};

/* Ends the round with this pause, unless some of its schedules have to be put off first. */
static uint64_t timers_end_ticks(struct timers *t, uint64_t pause_ms)
{
    uint64_t now_ms = clock_mono_ms();
    t->timers_turn_ms = now_ms + (now_ms - t->ticks_began_ms);
    if (t->ticks.failed_count == 0) {
        ticks_clear(&t->ticks);
        return pause_ms;
    }
    slot_count(&t->keeper->slot.counters->timers_failed, 1);
    logger_error("timers", "cannot fire %zu schedules: %s", t->ticks.failed_count,
                 t->ticks.failed[0].error);
    return pg_periodic_continue(&t->fire, &put_off_step);
}

static void push_build(struct pg_job *job, struct pg_params *params)
{
    const struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    ticks_bind_ready(&t->ticks, t->keeper->store, params);
}

static uint64_t push_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    const PGresult *r = outcome->result;
    if (outcome->status == PG_DONE) {
        for (int row = 0; row < PQntuples(r); row++)
            slot_count(&t->keeper->slot.counters->timers_fired,
                       (uint64_t)pg_get_int8(r, row, FIRE_FIRED));
        timers_wake(t, r);
        return timers_end_ticks(t, PQntuples(r) == 0 ? LOCKED_PAUSE_MS : 0);
    }
    t->everything |= outcome->status == PG_UNKNOWN;
    bool locked_out = outcome->status == PG_REFUSED && strcmp(outcome->sqlstate, "55P03") == 0;
    if (!locked_out && (outcome->status != PG_REFUSED || pg_outcome_may_pass(outcome)))
        return timers_end_ticks(t, FAILED_PAUSE_MS);
    if (t->ticks.ready_count > 1)
        t->ticks_alone = t->ticks.ready_count;
    else
        ticks_refuse_last(&t->ticks, locked_out
                                         ? "another transaction keeps its queue or partition locked"
                                         : outcome->text);
    return timers_end_ticks(t, 0);
}

static const struct pg_step push_step = {&push_statement, push_build, push_done,
                                         "cannot fire schedules"};

static void due_build(struct pg_job *job, struct pg_params *params)
{
    const struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    pg_param_int4(params, t->ticks_alone > 0 ? 1 : TICKS_MAX);
    pg_param_int8(params, t->first_tick_us - CLOCK_PG_EPOCH_US);
    pg_param_bool(params, t->keeper->cipher != NULL);
}

static uint64_t due_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    if (t->ticks_alone > 0)
        t->ticks_alone--;
    ticks_read(&t->ticks, outcome->result, t->keeper->cipher);
    return t->ticks.ready_count > 0 ? pg_periodic_continue(&t->fire, &push_step)
                                    : timers_end_ticks(t, LOCKED_PAUSE_MS);
}

static const struct pg_step due_step = {&due_statement, due_build, due_done,
                                        "cannot read schedules"};

/* Goes on with the schedules if the last two columns, those of schedules_next_v1, say that one is
 * due. The next round begins after pause_ms at the latest. */
static uint64_t timers_attend_schedules(struct timers *t, const PGresult *r, uint64_t pause_ms)
{
    uint64_t wait_ms = timers_wait_ms(r, PQnfields(r) - 1);
    if (wait_ms > 0) {
        t->ticks_alone = 0;
        return wait_ms < pause_ms ? wait_ms : pause_ms;
    }
    uint64_t now_ms = clock_mono_ms();
    if (pause_ms == 0 && now_ms < t->timers_turn_ms)
        return 0;
    t->ticks_began_ms = now_ms;
    t->first_tick_us = pg_get_time_us(r, 0, PQnfields(r) - 2);
    pg_periodic_wake(&t->fire, now_ms + pause_ms);
    return pg_periodic_continue(&t->fire, &due_step);
}

static uint64_t fire_committed(struct timers *t, const PGresult *r)
{
    int last = PQntuples(r) - 1;
    int64_t fired = pg_get_int8(r, last, FIRE_FIRED);
    bool more = !pg_is_null(r, last, FIRE_NEXT_US) && pg_get_int8(r, last, FIRE_NEXT_US) == 0;
    if (t->limit == 1 && (!more || --t->alone == 0))
        t->limit = FIRE_MAX;
    slot_count(&t->keeper->slot.counters->timers_fired, (uint64_t)fired);
    pace_note_round(&t->pace, t->fire.began_ms, fired > 0, timers_wait_ms(r, FIRE_PROMPT_US) == 0);
    timers_wake(t, r);
    return timers_attend_schedules(t, r, timers_wait(t, r, fired == 0 ? LOCKED_PAUSE_MS : 0));
}

static void defer_build(struct pg_job *job, struct pg_params *params)
{
    const struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    pg_param_text(params, slice_of(t->why));
    pg_param_bool(params, t->keeper->cipher != NULL);
}

static uint64_t defer_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    uint64_t pause_ms = timers_pause(t, FAILED_PAUSE_MS);
    return outcome->status == PG_DONE ? timers_attend_schedules(t, outcome->result, pause_ms)
                                      : pause_ms;
}

static const struct pg_step defer_step = {&defer_statement, defer_build, defer_done,
                                          "cannot put off a timer"};

/* The server refuses to store some timer's message: find it, one by one, and put it off. */
static uint64_t fire_refused(struct timers *t, const char *text)
{
    slot_count(&t->keeper->slot.counters->timers_failed, 1);
    logger_error("timers", "cannot fire %d timers: %s", (int)t->limit, text);
    if (t->limit > 1) {
        t->limit = 1;
        t->alone = FIRE_MAX;
        return pg_periodic_continue(&t->fire, t->fire.first);
    }
    t->limit = FIRE_MAX;
    (void)snprintf(t->why, sizeof t->why, "%s", text);
    return pg_periodic_continue(&t->fire, &defer_step);
}

static uint64_t fire_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    if (outcome->status == PG_DONE)
        return fire_committed(t, outcome->result);
    t->everything |= outcome->status == PG_UNKNOWN;
    if (outcome->status == PG_REFUSED && !pg_outcome_may_pass(outcome))
        return fire_refused(t, outcome->text);
    return timers_pause(t, FAILED_PAUSE_MS);
}

static const struct pg_step fire_step = {&fire_statement, fire_build, fire_done, "cannot fire"};

static uint64_t fire_skip(struct pg_job *job)
{
    const struct timers *t = TABLE_OWNER(job, struct timers, fire.job);
    return t->keeper->space.exhausted ? FAILED_PAUSE_MS : 0;
}

struct timers *timers_new(struct keeper *keeper, struct hints *hints, struct err *err)
{
    char path[PATH_MAX];
    fifo_path_timers(keeper->settings.run_dir, path, sizeof path);
    int fd = fifo_open_reader(path, err);
    if (fd < 0)
        return NULL;
    struct timers *t = mem_zalloc(sizeof *t);
    t->keeper = keeper;
    t->hints = hints;
    t->limit = FIRE_MAX;
    t->pace.interval_ms = PACE_TIMERS_MS;
    t->fire = (struct pg_periodic){.first = &fire_step, .component = "timers", .skip = fire_skip};
    struct pg_lane_config lane = {.name = "timers",
                                  .conninfo = keeper->settings.database_url,
                                  .connections = 1,
                                  .statement_timeout_ms =
                                      (uint64_t)keeper->settings.statement_timeout_ms};
    t->lane = keeper->timers_lane = pg_lane_new(keeper->loop, &lane);
    if (!loop_watch(keeper->loop, &t->in, fd, EPOLLIN, timers_read, err))
        die("cannot watch the FIFO of timers: %s", err->text);
    pg_periodic_start(&t->fire, keeper->loop, t->lane);
    return t;
}

void timers_free(struct timers *timers)
{
    pg_lane_free(timers->lane);
    pg_periodic_stop(&timers->fire);
    loop_unwatch(timers->keeper->loop, &timers->in);
    (void)close(timers->in.fd);
    ticks_clear(&timers->ticks);
    free(timers);
}
