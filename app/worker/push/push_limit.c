/* The lines of limited queues: which requests run together, which are looked at, which wait. */
#include "worker/push/push_limit.h"

#include "base/logger.h"
#include "pg/retry.h"
#include "worker/admission/admission.h"
#include "worker/admission/running.h"
#include "worker/push/push.h"

#include <stdlib.h>

enum {
    TICK_MS = 10,                 /* while there is a line */
    WAVE_BYTES = 4 * 1024 * 1024, /* of bodies; a wave this big takes no further request */
    WAVE_PATIENCE_MS = 20,        /* a slower wave no longer holds back a second one */
    LOOK_MAX = 1024,              /* requests */
    LOOK_PAUSE_MS = 5,            /* before the next look at a flood that was refused whole */
    TIGHT_MS = 1000,              /* a queue counts as short of room for so long */
    JAM_MS = 1000,                /* blocked or short of room for so long, a line is cut short */
    JAM_KEEP_BYTES = 16 * 1024 * 1024, /* that it keeps then */
    REQUEST_BYTES = 16 * 1024,         /* counted for a waiting request besides its body */
    FULL_KEEP = 32,                    /* requests that a full queue keeps at most */
    LAST_TRY_MS = 250, /* before the deadline: the outcome of a later try might stay unknown */
};

TAILQ_HEAD(limit_list, push_limit);

/* The requests whose first limited queue has this hash. */
struct limit_line {
    struct table_node node;
    TAILQ_ENTRY(limit_line) link;
    struct limit_list waiting;
    size_t count, cleared; /* of those */
    size_t out;            /* requests in a wave or look; the others wait for them */
    uint64_t tight_since_ms, tight_until_ms;
    uint64_t blocked_ms; /* every try since then was blocked; 0 = the last one was not */
    uint64_t resume_ms;
    unsigned tries; /* pg_retry_ms() */
};

struct limit_wave {
    size_t size, open; /* members, and those that have not ended */
    uint64_t started_ms;
    bool retries; /* its line is blocked */
};

struct push_limiter {
    struct worker *w;
    struct pg_lane *lane;
    const struct push_limit_kind *kind;
    struct table table;
    TAILQ_HEAD(, limit_line) lines; /* the one that has waited longest for a wave is first */
    struct loop_task task;
    struct loop_timer tick;
    struct limit_wave waves[2];
    struct pg_job look;
    struct push_limit *looked[LOOK_MAX];
    size_t looked_count; /* 0 = no look is under way */
};

static uint64_t limiter_now(const struct push_limiter *limiter)
{
    return loop_now_ms(limiter->w->loop);
}

static void limiter_wake(struct push_limiter *limiter)
{
    loop_task_queue(limiter->w->loop, &limiter->task);
    if (!loop_timer_armed(&limiter->tick))
        loop_timer_set(limiter->w->loop, &limiter->tick, limiter_now(limiter) + TICK_MS);
}

static struct limit_line *line_of(struct push_limiter *limiter, const struct push_limit *limit)
{
    const struct slice *limited = push_room_limited(limiter->w, &limit->demand);
    uint64_t hash =
        table_hash(limited != NULL ? *limited : limit->demand.groups[0].queue, (struct slice){0});
    struct table_node *node = table_find(&limiter->table, hash, NULL);
    if (node != NULL)
        return TABLE_OWNER(node, struct limit_line, node);
    struct limit_line *line = mem_zalloc(sizeof *line);
    TAILQ_INIT(&line->waiting);
    table_insert(&limiter->table, &line->node, hash);
    TAILQ_INSERT_TAIL(&limiter->lines, line, link);
    return line;
}

static void line_add(struct limit_line *line, struct push_limit *limit, bool first)
{
    limit->line = line;
    if (first)
        TAILQ_INSERT_HEAD(&line->waiting, limit, link);
    else
        TAILQ_INSERT_TAIL(&line->waiting, limit, link);
    line->count++;
    line->cleared += limit->cleared;
}

static void line_remove(struct limit_line *line, struct push_limit *limit)
{
    TAILQ_REMOVE(&line->waiting, limit, link);
    line->count--;
    line->cleared -= limit->cleared;
    limit->cleared = false;
}

static bool line_is_ready(const struct limit_line *line, uint64_t now)
{
    return line->count > 0 && line->out == 0 && now >= line->resume_ms;
}

static bool line_is_jammed(const struct limit_line *line, uint64_t now)
{
    return line->blocked_ms != 0 && now >= line->blocked_ms + JAM_MS;
}

static bool limit_needs_look(const struct push_limit *limit, uint64_t now)
{
    return !limit->cleared && (limit->look_first || now < limit->line->tight_until_ms);
}

/* For a line that is ready. */
static bool line_needs_look(const struct limit_line *line, uint64_t now)
{
    return line->cleared == 0 && limit_needs_look(TAILQ_FIRST(&line->waiting), now);
}

/* A line that is likely to be turned down must not spoil the wave of the others. */
static bool line_runs_apart(const struct limit_line *line, uint64_t now)
{
    return line->blocked_ms != 0 || now < line->tight_until_ms ||
           TAILQ_FIRST(&line->waiting)->alone;
}

static void line_block(struct limit_line *line, uint64_t now)
{
    if (line->blocked_ms == 0)
        line->blocked_ms = now;
}

static void line_unblock(struct limit_line *line)
{
    line->blocked_ms = 0;
    line->tries = 0;
}

static void line_tighten(struct limit_line *line, uint64_t now)
{
    if (now >= line->tight_until_ms)
        line->tight_since_ms = now;
    line->tight_until_ms = now + TIGHT_MS;
}

/* What is kept of a line that is cut short. */
struct kept {
    const struct limit_line *line;
    size_t count, bytes;
};

/* The requests of a line must come one after the other. */
static bool kept_add(struct kept *kept, const struct push_limit *limit, size_t most)
{
    if (kept->line != limit->line)
        *kept = (struct kept){.line = limit->line};
    if (kept->count == most || kept->bytes >= JAM_KEEP_BYTES)
        return false;
    kept->count++;
    kept->bytes += REQUEST_BYTES + request_reserved(limit->r);
    return true;
}

static void look_demands(struct pg_job *job, struct pg_params *params)
{
    const struct push_limiter *limiter = TABLE_OWNER(job, struct push_limiter, look);
    const struct push_demand *demands[LOOK_MAX];
    for (size_t i = 0; i < limiter->looked_count; i++)
        demands[i] = &limiter->looked[i]->demand;
    push_room_look_bind(demands, limiter->looked_count, params);
}

/* Refuses what does not fit, and clears what fits. The rest is looked at again after those, which
 * may store nothing. But beside a busy consumer every look finds a little room, so that rest would
 * grow without end. */
static void look_verdicts(struct push_limiter *limiter, const PGresult *r)
{
    uint64_t now = limiter_now(limiter);
    bool none_cleared = (size_t)PQntuples(r) == limiter->looked_count;
    struct kept kept = {0};
    for (size_t i = 0; i < limiter->looked_count; i++)
        limiter->looked[i]->cleared = true;
    for (int row = 0; row < PQntuples(r); row++) {
        struct push_refusal refusal;
        size_t i = push_room_look_read(r, row, &refusal);
        if (i >= limiter->looked_count || limiter->looked[i] == NULL)
            die("queue_room_look_v1 names request %zu of %zu", i, limiter->looked_count);
        struct push_limit *limit = limiter->looked[i];
        limit->cleared = false;
        line_tighten(limit->line, now);
        if (refusal.behind &&
            (now < limit->line->tight_since_ms + JAM_MS || kept_add(&kept, limit, FULL_KEEP)))
            continue;
        if (none_cleared)
            line_unblock(limit->line); /* nobody waits for its lock */
        if (none_cleared && limiter->looked_count > 1)
            limit->line->resume_ms = now + LOOK_PAUSE_MS;
        limiter->looked[i] = NULL;
        limiter->kind->refuse(limit, &refusal);
    }
}

/* Without a look, each line is tried like a blocked one. The statement that stores decides. */
static void look_failed(struct push_limiter *limiter, const struct pg_outcome *outcome)
{
    if (outcome->status == PG_REFUSED && !pg_outcome_may_pass(outcome))
        logger_error("push", "cannot check maxSize: %s", outcome->text);
    for (size_t i = 0; i < limiter->looked_count; i++) {
        limiter->looked[i]->cleared = true;
        line_block(limiter->looked[i]->line, limiter_now(limiter));
    }
}

static void look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_limiter *limiter = TABLE_OWNER(job, struct push_limiter, look);
    for (size_t i = 0; i < limiter->looked_count; i++)
        limiter->looked[i]->line->out--;
    if (outcome->status == PG_DONE)
        look_verdicts(limiter, outcome->result);
    else
        look_failed(limiter, outcome);
    while (limiter->looked_count > 0) {
        struct push_limit *limit = limiter->looked[--limiter->looked_count];
        if (limit != NULL)
            line_add(limit->line, limit, true);
    }
    limiter_wake(limiter);
}

static void look_start(struct push_limiter *limiter)
{
    uint64_t now = limiter_now(limiter), deadline_ms = UINT64_MAX;
    struct limit_line *line;
    TAILQ_FOREACH(line, &limiter->lines, link)
    {
        if (!line_is_ready(line, now) || !line_needs_look(line, now))
            continue;
        while (line->count > 0 && limiter->looked_count < LOOK_MAX) {
            struct push_limit *limit = TAILQ_FIRST(&line->waiting);
            line_remove(line, limit);
            line->out++;
            limiter->looked[limiter->looked_count++] = limit;
            if (limit->deadline_ms < deadline_ms)
                deadline_ms = limit->deadline_ms;
        }
    }
    if (limiter->looked_count == 0)
        return;
    limiter->look = (struct pg_job){.statement = &push_room_look,
                                    .build = look_demands,
                                    .done = look_done,
                                    .deadline_ms = deadline_ms,
                                    .impatient = true};
    pg_lane_submit(limiter->lane, &limiter->look);
}

/* The members of a wave, while they are chosen. */
struct wave_members {
    struct push_limit *list[LIMIT_WAVE_MAX];
    size_t count, bytes;
    bool closed;
};

static void wave_take(struct wave_members *members, struct limit_line *line, uint64_t now)
{
    struct push_limit *next = TAILQ_FIRST(&line->waiting);
    while (next != NULL && !members->closed) {
        struct push_limit *limit = next;
        next = TAILQ_NEXT(limit, link);
        if (limit_needs_look(limit, now) || (limit->alone && members->count > 0))
            continue;
        line_remove(line, limit);
        line->out++;
        members->list[members->count++] = limit;
        members->bytes += request_reserved(limit->r);
        members->closed = limit->alone || line->blocked_ms != 0 ||
                          members->count == LIMIT_WAVE_MAX || members->bytes >= WAVE_BYTES;
    }
}

/* Blocked lines get at most one wave between them, so that they leave a connection to the rest. */
static void wave_start(struct push_limiter *limiter, struct limit_wave *wave,
                       const struct limit_wave *other)
{
    uint64_t now = limiter_now(limiter);
    struct wave_members members = {.count = 0};
    struct limit_line *line;
    TAILQ_FOREACH(line, &limiter->lines, link)
    {
        if (!line_is_ready(line, now) || line_needs_look(line, now) ||
            (line->blocked_ms != 0 && other->open > 0 && other->retries))
            continue;
        bool apart = line_runs_apart(line, now);
        if (!apart || members.count == 0)
            wave_take(&members, line, now);
        if (members.closed || (apart && line->out > 0))
            break;
    }
    if (members.count == 0)
        return;
    *wave = (struct limit_wave){.size = members.count,
                                .open = members.count,
                                .started_ms = now,
                                .retries = members.list[0]->line->blocked_ms != 0};
    for (size_t i = 0; i < members.count; i++) {
        members.list[i]->wave = wave;
        TAILQ_REMOVE(&limiter->lines, members.list[i]->line, link);
        TAILQ_INSERT_TAIL(&limiter->lines, members.list[i]->line, link);
    }
    limiter->kind->run(members.list, members.count);
}

static void limiter_run(struct loop_task *task)
{
    struct push_limiter *limiter = TABLE_OWNER(task, struct push_limiter, task);
    if (!pg_lane_connected(limiter->lane))
        return;
    if (limiter->kind->give_way != NULL)
        limiter->kind->give_way(limiter->w);
    size_t spare = limiter->waves[0].open > 0;
    struct limit_wave *wave = &limiter->waves[spare], *other = &limiter->waves[1 - spare];
    if (wave->open == 0 &&
        (other->open == 0 || limiter_now(limiter) >= other->started_ms + WAVE_PATIENCE_MS))
        wave_start(limiter, wave, other);
    if (limiter->looked_count == 0)
        look_start(limiter);
}

static bool limit_is_late(const struct push_limiter *limiter, const struct push_limit *limit)
{
    const struct settings *s = &limiter->w->settings;
    int64_t left_ms = (int64_t)limit->deadline_ms - (int64_t)limiter_now(limiter);
    if (limiter->kind->spools && !pg_lane_connected(limiter->lane) &&
        s->request_timeout_ms - left_ms >= s->push_spool_after_ms)
        return true;
    return left_ms <= LAST_TRY_MS && left_ms <= s->request_timeout_ms / 4;
}

/* Large bodies keep their room in admission until the line is cut short, because that room also
 * keeps them from filling the worker's memory. */
static void line_expire(struct push_limiter *limiter, struct limit_line *line)
{
    uint64_t now = limiter_now(limiter);
    bool jammed = line_is_jammed(line, now) && pg_lane_connected(limiter->lane);
    bool held_up = line->blocked_ms != 0 || now < line->tight_until_ms;
    struct kept kept = {0};
    for (struct push_limit *next = TAILQ_FIRST(&line->waiting); next != NULL;) {
        struct push_limit *limit = next;
        next = TAILQ_NEXT(limit, link);
        struct push_refusal refusal = {.why = PUSH_NOT_REFUSED};
        if (admission_client_left(limit->r))
            refusal.why = PUSH_LEFT;
        else if (limit_is_late(limiter, limit))
            refusal.why = PUSH_LATE;
        else if (jammed && !kept_add(&kept, limit, SIZE_MAX))
            refusal.why = PUSH_JAMMED;
        if (refusal.why != PUSH_NOT_REFUSED) {
            line_remove(line, limit);
            limiter->kind->refuse(limit, &refusal);
        } else if (jammed || (held_up && request_reserved(limit->r) < RUNNING_UNIT_BYTES)) {
            admission_rest(limit->r);
        }
    }
}

static void limiter_tick(struct loop_timer *timer)
{
    struct push_limiter *limiter = TABLE_OWNER(timer, struct push_limiter, tick);
    uint64_t now = limiter_now(limiter);
    for (struct limit_line *next = TAILQ_FIRST(&limiter->lines); next != NULL;) {
        struct limit_line *line = next;
        line_expire(limiter, line);
        next = TAILQ_NEXT(line, link);
        if (line->count + line->out > 0 || now < line->tight_until_ms || now < line->resume_ms)
            continue;
        TAILQ_REMOVE(&limiter->lines, line, link);
        table_remove(&limiter->table, &line->node);
        free(line);
    }
    if (!TAILQ_EMPTY(&limiter->lines))
        limiter_wake(limiter);
}

struct push_limiter *push_limiter_new(struct worker *w, struct pg_lane *lane,
                                      const struct push_limit_kind *kind)
{
    struct push_limiter *limiter = mem_zalloc(sizeof *limiter);
    limiter->w = w;
    limiter->lane = lane;
    limiter->kind = kind;
    TAILQ_INIT(&limiter->lines);
    limiter->task.run = limiter_run;
    limiter->tick.fire = limiter_tick;
    return limiter;
}

void push_limit_enter(struct push_limiter *limiter, struct push_limit *limit)
{
    line_add(line_of(limiter, limit), limit, false);
    limiter_wake(limiter);
}

bool push_limit_is_blocked(const struct pg_call *call, const struct pg_outcome *outcome)
{
    if (call->unsettled || call->job.withdrawn || pg_outcome_is_disk_full(outcome))
        return false;
    return outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome);
}

void push_limit_ended(struct push_limiter *limiter, struct push_limit *limit,
                      enum push_limit_end end)
{
    struct limit_wave *wave = limit->wave;
    if (wave == NULL && end == LIMIT_SETTLED)
        return;
    uint64_t now = limiter_now(limiter);
    struct limit_line *line = wave != NULL ? limit->line : line_of(limiter, limit);
    bool culprit = end == LIMIT_BLOCKED && wave != NULL && wave->size == 1;
    limit->wave = NULL;
    if (wave != NULL) {
        wave->open--;
        line->out--;
    }
    if (end == LIMIT_BLOCKED)
        line_block(line, now);
    else
        line_unblock(line);
    if (culprit) /* it may wait for something of its own, so the others are tried first */
        line->resume_ms = now + pg_retry_ms(&line->tries);
    limit->alone |= culprit || end == LIMIT_FAULTY;
    limit->look_first |= end == LIMIT_NO_ROOM;
    if (end != LIMIT_SETTLED)
        line_add(line, limit, !culprit);
    limiter_wake(limiter);
}
