/* Checks the waiting requests of nearly full queues, and refuses those that cannot wait. */
#include "worker/append/push_limit.h"

#include "base/logger.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "worker/admission/admission.h"
#include "worker/admission/running.h"

enum {
    CHECK_MAX = 1024,                  /* requests */
    CHECK_PAUSE_MS = 5,                /* before the next check of a flood that was refused whole */
    TIGHT_MS = 1000,                   /* a queue counts as nearly full for so long */
    JAM_MS = 1000,                     /* blocked or nearly full for so long, a list is cut short */
    JAM_KEEP_BYTES = 16 * 1024 * 1024, /* that it keeps then */
    REQUEST_BYTES = 16 * 1024,         /* counted for a waiting request besides its body */
    FULL_KEEP = 32,                    /* requests that a full queue keeps at most */
    LAST_TRY_MS = 250, /* before the deadline: the outcome of a later try might stay unknown */
};

/* Lists the requests that do not fit now, in ascending order. It takes no lock. */
PG_STATEMENT(look_statement, "room_look",
             "select request, refused, queue, max_size, pending, pushed"
             " from queen.queue_room_look_v1($1, $2, $3, p_acked_by => $4, p_acked => $5)",
             PUSH_ROOM_TYPES, PG_UUID_ARRAY);
enum { LOOK_REQUEST, LOOK_REFUSED, LOOK_QUEUE, LOOK_MAX_SIZE, LOOK_PENDING, LOOK_PUSHED };

struct push_limiter {
    struct worker *w;
    struct pg_lane *lane;
    const struct push_limit_kind *kind;
    struct batcher batcher;
    struct pg_job check;
    struct push_limit *checked[CHECK_MAX]; /* list by list; they stay in their lists */
    size_t checked_count;                  /* 0 = no check is under way */
};

static struct batch_list *list_of(const struct push_limit *limit)
{
    return (struct batch_list *)limit->member.entry.list;
}

static void limit_refuse(const struct push_limiter *limiter, struct push_limit *limit,
                         const struct push_refusal *refusal)
{
    fair_remove(&limit->member.entry);
    limiter->kind->refuse(limit, refusal);
}

/* What is kept of a list that is cut short. */
struct kept {
    const struct batch_list *list;
    size_t count, bytes;
};

/* The requests of a list must come one after the other. */
static bool kept_add(struct kept *kept, const struct push_limit *limit, size_t most)
{
    if (kept->list != list_of(limit))
        *kept = (struct kept){.list = list_of(limit)};
    if (kept->count == most || kept->bytes >= JAM_KEEP_BYTES)
        return false;
    kept->count++;
    kept->bytes += REQUEST_BYTES + request_reserved(limit->r);
    return true;
}

static void check_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_limiter *limiter = TABLE_OWNER(job, struct push_limiter, check);
    const struct push_demand *demands[CHECK_MAX];
    for (size_t i = 0; i < limiter->checked_count; i++)
        demands[i] = &limiter->checked[i]->demand;
    push_room_bind(demands, limiter->checked_count, params);
    pg_array_begin(params, PG_UUID);
    for (size_t n = 0; n < limiter->checked_count; n++)
        for (size_t i = 0; i < demands[n]->acked_count; i++)
            pg_array_uuid(params, &demands[n]->acked[i]);
    pg_array_end(params);
}

/* Refuses what does not fit. What fits only without earlier requests is checked again after those,
 * which may store nothing. But beside a busy consumer every check finds a little room, so that rest
 * would grow without end. */
static void check_verdicts(struct push_limiter *limiter, const PGresult *r)
{
    uint64_t now = loop_now_ms(limiter->w->loop);
    bool none_fits = (size_t)PQntuples(r) == limiter->checked_count;
    struct kept kept = {0};
    for (int row = 0; row < PQntuples(r); row++) {
        struct push_refusal refusal = {
            .why = PUSH_NO_ROOM,
            .queue = pg_get_bytes(r, row, LOOK_QUEUE),
            .max_size = pg_get_int8(r, row, LOOK_MAX_SIZE),
            .pending = pg_get_int8(r, row, LOOK_PENDING),
            .pushed = pg_get_int8(r, row, LOOK_PUSHED),
            .behind = !pg_get_bool(r, row, LOOK_REFUSED),
        };
        size_t i = (size_t)pg_get_int4(r, row, LOOK_REQUEST);
        if (i >= limiter->checked_count || limiter->checked[i] == NULL)
            die("queue_room_look_v1 names request %zu of %zu", i, limiter->checked_count);
        struct push_limit *limit = limiter->checked[i];
        struct batch_list *list = list_of(limit);
        limiter->checked[i] = NULL;
        if (now >= list->apart_until_ms)
            list->apart_since_ms = now;
        list->apart_until_ms = now + TIGHT_MS;
        limit->member.held = true;
        if (refusal.behind &&
            (now < list->apart_since_ms + JAM_MS || kept_add(&kept, limit, FULL_KEEP)))
            continue;
        if (none_fits)
            batch_list_tried(list, false, now); /* nobody waits for its lock */
        if (none_fits && limiter->checked_count > 1)
            list->resume_ms = now + CHECK_PAUSE_MS;
        limit_refuse(limiter, limit, &refusal);
    }
}

/* After a failed check, each list is tried like a blocked one. The statement that stores decides.
 */
static void check_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_limiter *limiter = TABLE_OWNER(job, struct push_limiter, check);
    for (size_t i = 0; i < limiter->checked_count; i++) {
        struct push_limit *limit = limiter->checked[i];
        limit->checking = list_of(limit)->busy = false;
        if (outcome->status != PG_DONE)
            batch_list_tried(list_of(limit), true, loop_now_ms(limiter->w->loop));
    }
    if (outcome->status == PG_DONE)
        check_verdicts(limiter, outcome->result);
    else if (outcome->status == PG_REFUSED && !pg_outcome_may_pass(outcome))
        logger_error("push", "cannot check maxSize: %s", outcome->text);
    limiter->checked_count = 0;
    batcher_wake(&limiter->batcher);
}

/* A list is checked once its requests that were not held have run. */
static void check_add(struct push_limiter *limiter, struct batch_list *list)
{
    struct batch_member *first = FAIR_FIRST(&list->list, struct batch_member), *m;
    for (m = first; m != NULL; m = FAIR_NEXT(m, struct batch_member))
        if (!m->held)
            return;
    for (m = first; m != NULL && limiter->checked_count < CHECK_MAX;
         m = FAIR_NEXT(m, struct batch_member)) {
        push_limit_of(m)->checking = list->busy = true;
        m->held = false; /* or each check would hold the arrivals for another */
        limiter->checked[limiter->checked_count++] = push_limit_of(m);
    }
}

static void check_start(struct push_limiter *limiter)
{
    struct batch_list *list = FAIR_FIRST_LIST(&limiter->batcher.queue, struct batch_list);
    for (; list != NULL; list = FAIR_NEXT_LIST(&list->list, struct batch_list))
        if (batch_list_is_ready(list, loop_now_ms(limiter->w->loop)))
            check_add(limiter, list);
    if (limiter->checked_count == 0)
        return;
    limiter->check = (struct pg_job){.statement = &look_statement,
                                     .build = check_build,
                                     .done = check_done,
                                     .deadline_ms = UINT64_MAX,
                                     .impatient = true};
    for (size_t i = 0; i < limiter->checked_count; i++) {
        uint64_t deadline_ms = limiter->checked[i]->member.call->job.deadline_ms;
        if (deadline_ms < limiter->check.deadline_ms)
            limiter->check.deadline_ms = deadline_ms;
    }
    pg_lane_submit(limiter->lane, &limiter->check);
}

static bool limiter_prepare(struct batcher *batcher)
{
    struct push_limiter *limiter = TABLE_OWNER(batcher, struct push_limiter, batcher);
    if (!pg_lane_connected(limiter->lane))
        return false;
    if (limiter->kind->give_way != NULL)
        limiter->kind->give_way(limiter->w);
    if (limiter->checked_count == 0)
        check_start(limiter);
    return true;
}

static bool limit_is_late(const struct push_limiter *limiter, const struct push_limit *limit)
{
    const struct settings *s = &limiter->w->settings;
    int64_t left_ms =
        (int64_t)limit->member.call->job.deadline_ms - (int64_t)loop_now_ms(limiter->w->loop);
    if (limiter->kind->spools && pg_lane_down_for(limiter->lane, s->push_spool_after_ms) &&
        s->request_timeout_ms - left_ms >= s->push_spool_after_ms)
        return true;
    return left_ms <= LAST_TRY_MS && left_ms <= s->request_timeout_ms / 4;
}

/* Large bodies keep their place in admission until the list is cut short, because that place also
 * keeps them from filling the worker's memory. */
static void limiter_expire(struct batcher *batcher, struct batch_list *list)
{
    struct push_limiter *limiter = TABLE_OWNER(batcher, struct push_limiter, batcher);
    uint64_t now = loop_now_ms(limiter->w->loop);
    bool blocked = list->blocked_ms != 0, held_up = blocked || now < list->apart_until_ms;
    bool jammed = blocked && now >= list->blocked_ms + JAM_MS && pg_lane_connected(limiter->lane);
    struct kept kept = {0};
    struct batch_member *m = FAIR_FIRST(&list->list, struct batch_member), *next;
    for (; m != NULL; m = next) {
        struct push_limit *limit = push_limit_of(m);
        next = FAIR_NEXT(m, struct batch_member);
        if (limit->checking)
            continue;
        if (admission_client_left(limit->r))
            limit_refuse(limiter, limit, &(struct push_refusal){.why = PUSH_LEFT});
        else if (limit_is_late(limiter, limit))
            limit_refuse(limiter, limit, &(struct push_refusal){.why = PUSH_LATE});
        else if (jammed && !kept_add(&kept, limit, SIZE_MAX))
            limit_refuse(limiter, limit, &(struct push_refusal){.why = PUSH_JAMMED});
        else if (jammed || (held_up && request_reserved(limit->r) < RUNNING_UNIT_BYTES))
            admission_rest(limit->r);
    }
}

struct push_limiter *push_limiter_new(struct worker *w, struct pg_lane *lane,
                                      const struct push_limit_kind *kind)
{
    struct push_limiter *limiter = mem_alloc(sizeof *limiter);
    *limiter = (struct push_limiter){.w = w,
                                     .lane = lane,
                                     .kind = kind,
                                     .batcher = {.run = kind->run,
                                                 .run_alone = kind->run_alone,
                                                 .max_kv_count = kind->max_kv_count,
                                                 .bulk = kind->bulk,
                                                 .prepare = limiter_prepare,
                                                 .expire = limiter_expire}};
    return limiter;
}

static uint64_t limit_key(struct slice queue)
{
    return table_hash(queue, (struct slice){0}) | 1;
}

bool push_limit_is_busy(const struct push_limiter *limiter, struct slice queue)
{
    const struct batch_list *list =
        (const struct batch_list *)fair_find(&limiter->batcher.queue, limit_key(queue));
    return list != NULL && (list->list.length > 0 || list->busy || list->blocked_ms != 0 ||
                            loop_now_ms(limiter->w->loop) < list->apart_until_ms);
}

void push_limit_enter(struct push_limiter *limiter, struct push_limit *limit)
{
    const struct slice *limited = push_room_limited(limiter->w, &limit->demand);
    const struct push_group *first = limit->demand.groups;
    if (limited == NULL && limit->conditional)
        limit->member.key = table_hash(first->queue, first->partition) | 1;
    else
        limit->member.key = limit_key(limited != NULL ? *limited : first->queue);
    batcher_add(&limiter->batcher, limiter->w, &limit->member);
}
