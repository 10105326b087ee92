/* A lane: the queue of jobs, their deadlines, and which connection takes which. What happens on a
 * connection is in connection.c. */
#include "pg/lane.h"

#include "base/logger.h"
#include "base/table.h"
#include "pg/connection.h"
#include "pg/limit.h"
#include "pg/primary.h"
#include "pg/retry.h"
#include "pg/turns.h"
#include "pg/warmup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OUTAGE_REPEAT_MS = 10000
}; /* a new reason for a going outage is logged this often at most */

enum {
    BACKLOG_MS = 50, /* of queued work, between these numbers of jobs: */
    BACKLOG_MIN_JOBS = 2,
    BACKLOG_MAX_JOBS = 32,
    MEAN_OF_JOBS = 8,
    OUTAGE_AFTER_MS = 500,
    LOCK_MEMORY_MS = 3000, /* above the time between two tries of a blocked job */
    CANCEL_GRACE_MS = 100, /* a cancel costs the connection, so a quick statement may finish */
    GATE_RECHECK_MS = 10,
};

enum {
    GROW_AFTER_MS = 5,    /* about what connecting takes: a shorter wait is not worth it */
    GROW_PAUSE_MS = 5000, /* after an extra connection was refused */
    UNNEEDED_MS = 10000,
};

/* The blocked jobs of one line. */
struct retries {
    struct job_list deferred; /* they wait for their turn to be queued */
    struct pg_job *current;   /* the one that is queued or runs */
    struct loop_timer timer;
};

struct pg_lane {
    LIST_ENTRY(pg_lane) link;
    enum pg_lane_kind kind;
    struct loop *loop;
    char name[32];
    uint64_t statement_timeout_ms;
    void (*idle)(void *owner);
    void (*notified)(void *owner, const char *payload);
    void *owner;
    struct turns turns;
    struct retries retries[PG_LINES];
    struct job_list gated; /* their turn has come while their gate was closed */
    struct loop_timer gate_timer;
    size_t gated_count;
    size_t expected;
    struct loop_task dispatch_task;
    size_t freed; /* connections that have become free since the owner was last told */
    size_t up;
    struct loop_timer grow_timer;
    bool paused; /* it opens no extra connection */
    uint64_t paused_until_ms;
    uint64_t lost, lost_ms;
    uint64_t locks_until_ms;
    double mean_ms; /* of the last jobs, each counted as at most twice BACKLOG_MS */
    bool closing;
    unsigned sharers; /* owners beside the first */
    /* The log tells states, not attempts. */
    bool outage_logged, refusal_logged;
    bool at_limit; /* why the first connection last failed */
    uint64_t outage_logged_ms;
    char outage_text[256];
    struct warmup *warmups; /* one for each connection; NULL = they serve at once */
    int connection_count;
    struct connection connections[];
};

static LIST_HEAD(, pg_lane) lanes;
static bool yielding; /* see pg_lanes_trim() */

static void job_timer(struct loop_timer *timer);
static void lane_grow(struct loop_timer *timer);
static void lane_dispatch(struct loop_task *task);
static void lane_retry(struct loop_timer *timer);
static void lane_recheck_gates(struct loop_timer *timer);

struct pg_lane *pg_lane_new(struct loop *loop, const struct pg_lane_config *config)
{
    size_t n = (size_t)config->connections;
    struct pg_lane *lane = mem_zalloc(sizeof *lane + n * sizeof lane->connections[0]);
    lane->loop = loop;
    lane->lost_ms = loop_now_ms(loop);
    (void)snprintf(lane->name, sizeof lane->name, "%s", config->name);
    lane->statement_timeout_ms = config->statement_timeout_ms;
    lane->idle = config->idle;
    lane->notified = config->notified;
    lane->owner = config->owner;
    lane->connection_count = config->connections;
    lane->dispatch_task.run = lane_dispatch;
    turns_init(&lane->turns);
    for (size_t i = 0; i < PG_LINES; i++) {
        TAILQ_INIT(&lane->retries[i].deferred);
        lane->retries[i].timer.fire = lane_retry;
    }
    TAILQ_INIT(&lane->gated);
    lane->gate_timer.fire = lane_recheck_gates;
    lane->kind = config->kind;
    lane->grow_timer.fire = lane_grow;
    LIST_INSERT_HEAD(&lanes, lane, link);
    for (int i = 0; i < lane->connection_count; i++) {
        lane->connections[i].extra = i > 0;
        connection_init(&lane->connections[i], lane, loop, config);
    }
    if (lane->kind == PG_LANE_STANDING)
        connection_open(&lane->connections[0], primary_host());
    return lane;
}

void pg_lane_warm(struct pg_lane *lane)
{
    lane->warmups = mem_zalloc((size_t)lane->connection_count * sizeof *lane->warmups);
    for (int i = 0; i < lane->connection_count; i++)
        warmup_init(&lane->warmups[i], &lane->connections[i], lane->name,
                    lane->statement_timeout_ms);
}

/* A connection has a new session. */
static void lane_offer_warmup(struct pg_lane *lane)
{
    int serving = 0;
    for (int i = 0; i < lane->connection_count; i++)
        serving += lane->connections[i].state >= CONN_IDLE && !warmup_is(lane->connections[i].job);
    for (int i = 0; lane->warmups != NULL && i < lane->connection_count; i++)
        warmup_offer(&lane->warmups[i], serving > 1);
}

static void job_leave(struct pg_lane *lane, struct pg_job *job)
{
    struct retries *retries = &lane->retries[job->line];
    if (job->state == PG_JOB_QUEUED) {
        turns_remove(&lane->turns, job);
    } else if (job->state == PG_JOB_DEFERRED) {
        TAILQ_REMOVE(&retries->deferred, job, link);
    } else if (job->state == PG_JOB_GATED) {
        TAILQ_REMOVE(&lane->gated, job, link);
        lane->gated_count--;
    } else if (job->state == PG_JOB_RUNNING) {
        turns_end(&lane->turns, job, loop_now_ms(lane->loop) - job->started_ms);
        loop_task_queue(lane->loop, &lane->dispatch_task); /* the next large job may start */
    }
    if (job == retries->current) {
        retries->current = NULL;
        loop_timer_set(lane->loop, &retries->timer, loop_now_ms(lane->loop));
    }
    loop_timer_cancel(lane->loop, &job->timer);
    job->state = PG_JOB_IDLE;
}

static void job_queue(struct pg_lane *lane, struct pg_job *job)
{
    job->state = PG_JOB_QUEUED;
    turns_add(&lane->turns, job, false);
    loop_task_queue(lane->loop, &lane->dispatch_task);
}

static void lane_retry(struct loop_timer *timer)
{
    struct retries *retries = TABLE_OWNER(timer, struct retries, timer);
    struct pg_job *job = TAILQ_FIRST(&retries->deferred);
    if (job == NULL || retries->current != NULL || loop_timer_armed(timer))
        return;
    TAILQ_REMOVE(&retries->deferred, job, link);
    retries->current = job;
    job_queue(job->lane, job);
}

/* Puts the gated jobs back at the heads of their lines, in their order. */
static void lane_recheck_gates(struct loop_timer *timer)
{
    struct pg_lane *lane = TABLE_OWNER(timer, struct pg_lane, gate_timer);
    struct pg_job *job;
    while ((job = TAILQ_LAST(&lane->gated, job_list)) != NULL) {
        TAILQ_REMOVE(&lane->gated, job, link);
        job->state = PG_JOB_QUEUED;
        turns_add(&lane->turns, job, true);
    }
    lane->gated_count = 0;
    loop_task_queue(lane->loop, &lane->dispatch_task);
}

/* For a job of turns_start(). */
static void job_stop_at_gate(struct pg_lane *lane, struct pg_job *job)
{
    turns_end(&lane->turns, job, 0);
    job->state = PG_JOB_GATED;
    TAILQ_INSERT_TAIL(&lane->gated, job, link);
    lane->gated_count++;
    if (!loop_timer_armed(&lane->gate_timer))
        loop_timer_set(lane->loop, &lane->gate_timer, loop_now_ms(lane->loop) + GATE_RECHECK_MS);
}

static bool job_is_waiting(const struct pg_job *job)
{
    return job->state == PG_JOB_QUEUED || job->state == PG_JOB_DEFERRED ||
           job->state == PG_JOB_GATED;
}

static void job_finish(struct pg_lane *lane, struct pg_job *job, enum pg_status status,
                       const char *text)
{
    struct pg_outcome outcome = {.status = status, .text = text};
    job_leave(lane, job);
    job->done(job, &outcome);
}

static struct connection *lane_connection_of(struct pg_lane *lane, const struct pg_job *job)
{
    for (int i = 0; i < lane->connection_count; i++)
        if (lane->connections[i].job == job)
            return &lane->connections[i];
    return NULL;
}

static size_t lane_idle_count(const struct pg_lane *lane)
{
    size_t n = 0;
    for (int i = 0; i < lane->connection_count; i++)
        n += lane->connections[i].state == CONN_IDLE;
    return n;
}

static bool lane_may_grow(const struct pg_lane *lane)
{
    return lane->up > 0 && !lane->paused;
}

/* The connections that the lane can have now. */
static size_t lane_capacity(const struct pg_lane *lane)
{
    return lane->paused && lane->up > 0 ? lane->up : (size_t)lane->connection_count;
}

/* Jobs that wait only for a connection. */
static size_t lane_ready(const struct pg_lane *lane)
{
    return turns_ready(&lane->turns, lane_capacity(lane));
}

/* Connections that are idle, and extra ones that can be had. */
static size_t lane_free_count(const struct pg_lane *lane)
{
    size_t n = lane_idle_count(lane);
    return lane_may_grow(lane) ? n + (size_t)lane->connection_count - lane->up : n;
}

/* Opens an extra connection for each job that still waits. */
static void lane_grow(struct loop_timer *timer)
{
    struct pg_lane *lane = TABLE_OWNER(timer, struct pg_lane, grow_timer);
    size_t coming = 0;
    for (int i = 1; i < lane->connection_count; i++) {
        const struct connection *c = &lane->connections[i];
        coming += (c->state != CONN_UNUSED && c->state <= CONN_IDLE) || warmup_is(c->job);
    }
    for (int i = 1; i < lane->connection_count && coming < lane_ready(lane); i++) {
        if (lane->connections[i].state == CONN_UNUSED && lane_may_grow(lane)) {
            connection_open(&lane->connections[i], primary_host());
            coming++;
        }
    }
}

/* Closes the extra connections that have been idle for so long, unless one is the lane's last. */
static void lane_shrink(struct pg_lane *lane, uint64_t idle_ms)
{
    for (int i = lane->connection_count - 1; i > 0 && lane->up > 1; i--) {
        struct connection *c = &lane->connections[i];
        if (c->state == CONN_IDLE && loop_now_ms(lane->loop) >= c->asked_ms + idle_ms) {
            connection_release(c);
            lane->up--;
        }
    }
}

/* An optional lane yields its first connection too. */
static bool lane_stands_back(const struct pg_lane *lane)
{
    return lane->kind == PG_LANE_OPTIONAL && lane->paused;
}

/* Closes the first connection if it has been idle for so long, or ends the attempts to open it. */
static void lane_rest(struct pg_lane *lane, uint64_t idle_ms)
{
    struct connection *c = &lane->connections[0];
    if (c->state == CONN_IDLE && loop_now_ms(lane->loop) >= c->asked_ms + idle_ms) {
        connection_release(c);
        lane->up--;
    } else if (c->state == CONN_DOWN && !c->renewing) {
        connection_release(c);
    }
}

/* The job's deadline. */
static void job_timer(struct loop_timer *timer)
{
    struct pg_job *job = TABLE_OWNER(timer, struct pg_job, timer);
    struct pg_lane *lane = job->lane;
    if (job->withdrawn) {
        if (job->state == PG_JOB_RUNNING)
            connection_cancel(lane_connection_of(lane, job));
        job_finish(lane, job, job->state == PG_JOB_RUNNING ? PG_UNKNOWN : PG_NOT_SENT,
                   "the client has left");
        return;
    }
    if (job_is_waiting(job)) {
        job_finish(lane, job, PG_NOT_SENT,
                   lane->up == 0 ? "the database cannot be reached"
                                 : "no database connection was free within the deadline");
        return;
    }
    /* A lane whose extra connections happen to be closed must not take this for an outage. */
    bool may_happen = connection_abandon(lane_connection_of(lane, job), lane->connection_count > 1);
    job_finish(lane, job, may_happen ? PG_UNKNOWN : PG_NOT_SENT,
               "the statement passed its deadline");
}

void pg_lane_submit(struct pg_lane *lane, struct pg_job *job)
{
    if (job->state != PG_JOB_IDLE)
        die("job of lane %s submitted twice", lane->name);
    if (lane->closing) {
        job_finish(lane, job, PG_NOT_SENT, "shutting down");
        return;
    }
    job->lane = lane;
    job->replans = 0;
    job->lock_wait_end_ms = 0;
    job->timer.fire = job_timer;
    job->until_ms = job->deadline_ms != 0 ? job->deadline_ms
                                          : loop_now_ms(lane->loop) + lane->statement_timeout_ms;
    loop_timer_set(lane->loop, &job->timer, job->until_ms);
    if (job->blocked) {
        job->state = PG_JOB_DEFERRED;
        TAILQ_INSERT_TAIL(&lane->retries[job->line].deferred, job, link);
        lane_retry(&lane->retries[job->line].timer);
    } else {
        job_queue(lane, job);
    }
    if (job->withdrawn)
        pg_job_withdraw(job);
}

void pg_job_withdraw(struct pg_job *job)
{
    struct pg_lane *lane = job->lane;
    job->withdrawn = true;
    if (job_is_waiting(job)) {
        job_leave(lane, job);
        job->state = PG_JOB_DROPPED;
        loop_timer_set(lane->loop, &job->timer, loop_now_ms(lane->loop));
    } else if (job->state == PG_JOB_RUNNING) {
        loop_timer_set(lane->loop, &job->timer, loop_now_ms(lane->loop) + CANCEL_GRACE_MS);
    }
}

static void lane_run_next(struct pg_lane *lane, struct connection *c)
{
    struct pg_job *job = turns_start(&lane->turns, lane_capacity(lane));
    if (job->gate.is_open != NULL && !job->gate.is_open(job->gate.context)) {
        job_stop_at_gate(lane, job);
        return;
    }
    const struct retries *retries = &lane->retries[job->line];
    uint64_t until = loop_now_ms(lane->loop) + lane->statement_timeout_ms;
    job->hasty = job->line == PG_LINE_RENEWALS && !job->blocked &&
                 (retries->current != NULL || !TAILQ_EMPTY(&retries->deferred));
    job->state = PG_JOB_RUNNING;
    job->started_ms = loop_now_ms(lane->loop);
    if (job->lock_wait_end_ms == 0)
        job->lock_wait_end_ms = job->started_ms + c->lock_timeout_ms;
    loop_timer_set(lane->loop, &job->timer, job->until_ms < until ? job->until_ms : until);
    connection_run(c, job);
}

void pg_lane_dispatch(struct pg_lane *lane)
{
    if (yielding)
        lane_shrink(lane, 0);
    for (int i = 0; i < lane->connection_count && lane_ready(lane) > 0; i++)
        while (lane->connections[i].state == CONN_IDLE && lane_ready(lane) > 0)
            lane_run_next(lane, &lane->connections[i]);
    if (lane_ready(lane) == 0 || lane_stands_back(lane))
        return;
    if (lane->connections[0].state == CONN_UNUSED) {
        lane->lost_ms = loop_now_ms(lane->loop);
        connection_open(&lane->connections[0], primary_host());
    } else if (lane_free_count(lane) > 0 && !loop_timer_armed(&lane->grow_timer)) {
        loop_timer_set(lane->loop, &lane->grow_timer, loop_now_ms(lane->loop) + GROW_AFTER_MS);
    }
}

/* End of a round: jobs to free connections, then word to the owner about those that stay free. */
static void lane_dispatch(struct loop_task *task)
{
    struct pg_lane *lane = TABLE_OWNER(task, struct pg_lane, dispatch_task);
    pg_lane_dispatch(lane);
    size_t freed = lane->freed;
    lane->freed = 0;
    for (; freed > 0 && lane->idle != NULL && pg_lane_has_idle(lane); freed--)
        lane->idle(lane->owner);
}

static void lane_freed(struct pg_lane *lane)
{
    lane->freed++;
    loop_task_queue(lane->loop, &lane->dispatch_task);
}

void lane_connection_up(struct pg_lane *lane)
{
    lane->up++;
    if (lane->outage_logged || (lane->up == 1 && lane->kind == PG_LANE_STANDING))
        logger_info(lane->name, "connected to the database");
    lane->outage_logged = false;
    lane->refusal_logged &= lane->up == 1;
    lane_connection_renewed(lane);
}

void lane_connection_renewed(struct pg_lane *lane)
{
    lane_offer_warmup(lane);
    lane_freed(lane);
}

void lane_connection_lost(struct pg_lane *lane, const char *why)
{
    lane->up--;
    lane->lost++;
    lane->lost_ms = loop_now_ms(lane->loop);
    logger_warn(lane->name, "database connection lost: %s", why);
    lane_freed(lane); /* an extra connection may be opened again */
}

void lane_connection_failed(struct pg_lane *lane, bool extra, const char *why)
{
    uint64_t now = loop_now_ms(lane->loop);
    if (extra) {
        if (!lane->refusal_logged)
            logger_warn(lane->name, "cannot open a further database connection: %s", why);
        lane->paused = lane->refusal_logged = true;
        lane->paused_until_ms = now + GROW_PAUSE_MS;
        return;
    }
    lane->at_limit = pg_limit_reached(why);
    if (lane->outage_logged &&
        (strcmp(why, lane->outage_text) == 0 || now - lane->outage_logged_ms < OUTAGE_REPEAT_MS))
        return;
    logger_warn(lane->name, "cannot connect to the database, still trying: %s", why);
    lane->outage_logged = true;
    lane->outage_logged_ms = now;
    (void)snprintf(lane->outage_text, sizeof lane->outage_text, "%s", why);
}

void lane_job_over(struct pg_lane *lane, struct pg_job *job, const struct pg_outcome *outcome)
{
    double took_ms = (double)(loop_now_ms(lane->loop) - job->started_ms);
    if (took_ms > 2 * BACKLOG_MS)
        took_ms = 2 * BACKLOG_MS;
    if (!warmup_is(job))
        lane->mean_ms += (took_ms - lane->mean_ms) / (double)MEAN_OF_JOBS;
    job_leave(lane, job);
    if (pg_outcome_is_blocked(outcome))
        lane->locks_until_ms = loop_now_ms(lane->loop) + LOCK_MEMORY_MS;
    if (job->blocked && pg_outcome_is_blocked(outcome) && lane_ready(lane) > 0) {
        uint64_t now = loop_now_ms(lane->loop);
        loop_timer_set(lane->loop, &lane->retries[job->line].timer,
                       now + 2 * (now - job->started_ms));
    }
    lane_freed(lane);
    /* A hasty job is as patient as any other, but it waits in its line and not on a connection. */
    if (job->hasty && pg_outcome_is_blocked(outcome) && !job->withdrawn &&
        job->started_ms < job->lock_wait_end_ms) {
        loop_timer_set(lane->loop, &job->timer, job->until_ms);
        job_queue(lane, job);
        return;
    }
    job->done(job, outcome);
}

void lane_job_again(struct pg_lane *lane, struct pg_job *job)
{
    if (warmup_is(job)) {
        job_finish(lane, job, PG_NOT_SENT, "the connection was lost");
        return;
    }
    job->state = PG_JOB_QUEUED;
    loop_timer_set(lane->loop, &job->timer, job->until_ms);
    turns_end(&lane->turns, job, 0);
    turns_add(&lane->turns, job, true);
    loop_task_queue(lane->loop, &lane->dispatch_task);
    if (job->withdrawn)
        pg_job_withdraw(job);
}

bool lane_may_replan(const struct pg_lane *lane, const struct pg_job *job)
{
    return job->replans < lane->connection_count;
}

struct pg_lane *pg_lane_share(struct pg_lane *lane)
{
    lane->sharers++;
    return lane;
}

static void lane_close(struct pg_lane *lane)
{
    lane->closing = true;
    for (int i = 0; i < lane->connection_count; i++) {
        struct connection *c = &lane->connections[i];
        struct pg_job *job = c->job;
        bool may_happen = c->state == CONN_EXECUTING && !c->unsent;
        connection_close(c);
        if (lane->warmups != NULL)
            warmup_stop(&lane->warmups[i]);
        if (job != NULL)
            job_finish(lane, job, may_happen ? PG_UNKNOWN : PG_NOT_SENT, "shutting down");
    }
    for (size_t i = 0; i < PG_LINES; i++) {
        struct pg_job *job;
        while ((job = TAILQ_FIRST(&lane->turns.lines[i].jobs)) != NULL ||
               (job = TAILQ_FIRST(&lane->gated)) != NULL ||
               (job = TAILQ_FIRST(&lane->retries[i].deferred)) != NULL)
            job_finish(lane, job, PG_NOT_SENT, "shutting down");
        loop_timer_cancel(lane->loop, &lane->retries[i].timer);
    }
    loop_task_cancel(lane->loop, &lane->dispatch_task);
    loop_timer_cancel(lane->loop, &lane->grow_timer);
    loop_timer_cancel(lane->loop, &lane->gate_timer);
    LIST_REMOVE(lane, link);
}

void pg_lane_free(struct pg_lane *lane)
{
    if (lane == NULL)
        return;
    if (!lane->closing)
        lane_close(lane);
    if (lane->sharers > 0) {
        lane->sharers--;
        return;
    }
    free(lane->warmups);
    free(lane);
}

bool pg_lane_has_idle(const struct pg_lane *lane)
{
    return !lane->closing && lane_free_count(lane) > lane_ready(lane) + lane->gated_count;
}

bool pg_lane_keeps_up(const struct pg_lane *lane, enum pg_line line, size_t more)
{
    size_t jobs = lane->turns.lines[line].queued + lane->gated_count + lane->expected + more;
    size_t connections = lane_capacity(lane);
    if (jobs < BACKLOG_MIN_JOBS + lane_free_count(lane))
        return true;
    return jobs < BACKLOG_MAX_JOBS * connections &&
           (double)jobs * lane->mean_ms < (double)(BACKLOG_MS * connections);
}

void pg_lane_expect(struct pg_lane *lane, size_t jobs)
{
    lane->expected = jobs;
}

bool pg_lane_meets_locks(const struct pg_lane *lane)
{
    return loop_now_ms(lane->loop) < lane->locks_until_ms;
}

bool pg_lane_in_outage(const struct pg_lane *lane)
{
    return lane->up == 0 &&
           (lane->outage_logged || loop_now_ms(lane->loop) >= lane->lost_ms + OUTAGE_AFTER_MS);
}

bool pg_lane_closing(const struct pg_lane *lane)
{
    return lane->closing;
}

bool pg_lane_connected(const struct pg_lane *lane)
{
    return lane->up > 0;
}

bool pg_lane_down_for(const struct pg_lane *lane, int64_t ms)
{
    return lane->up == 0 && loop_now_ms(lane->loop) >= lane->lost_ms + (uint64_t)ms;
}

void lane_notified(struct pg_lane *lane, const char *payload)
{
    if (lane->notified != NULL)
        lane->notified(lane->owner, payload);
}

bool pg_lane_is_pooled(const struct pg_lane *lane)
{
    return lane->connections[0].session.pooled;
}

size_t pg_lane_queued(const struct pg_lane *lane)
{
    return turns_queued(&lane->turns) + lane->gated_count;
}

size_t pg_lane_up(const struct pg_lane *lane)
{
    return lane->up;
}

size_t pg_lane_idle(const struct pg_lane *lane)
{
    return lane_idle_count(lane);
}

uint64_t pg_lane_lost(const struct pg_lane *lane)
{
    return lane->lost;
}

bool pg_lanes_are_cut_off(void)
{
    return primary_is_cut_off();
}

struct pg_shortage pg_lanes_shortage(void)
{
    struct pg_shortage shortage = {0};
    const struct pg_lane *lane;
    LIST_FOREACH(lane, &lanes, link)
    {
        bool needs = lane->kind == PG_LANE_STANDING ||
                     (lane->kind == PG_LANE_ON_DEMAND && pg_lane_queued(lane) > 0);
        if (needs && lane->up == 0 && lane->outage_logged &&
            loop_now_ms(lane->loop) >= lane->lost_ms + OUTAGE_AFTER_MS)
            *(lane->at_limit ? &shortage.at_limit : &shortage.other) += 1;
    }
    return shortage;
}

void pg_lanes_trim(bool yield)
{
    struct pg_lane *lane;
    yielding = yield;
    LIST_FOREACH(lane, &lanes, link)
    {
        bool was_paused = lane->paused;
        lane->paused = yield || loop_now_ms(lane->loop) < lane->paused_until_ms;
        if (was_paused && !lane->paused)
            lane_freed(lane);
        lane_shrink(lane, yield ? 0 : UNNEEDED_MS);
        if (lane_stands_back(lane))
            lane_rest(lane, 0);
        else if (lane->kind != PG_LANE_STANDING && pg_lane_queued(lane) == 0)
            lane_rest(lane, UNNEEDED_MS);
    }
}
