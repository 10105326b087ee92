/* Asks PostgreSQL whether a request fits into its queues. */
#include "worker/push/push_limit.h"

#include "pg/result.h"
#include "wire/json_write.h"
#include "worker/core/queue_list.h"

#include <inttypes.h>

/* The check may use one part in this many of the request's time. */
enum { CHECK_TIME_SHARE = 4 };
enum { RECHECK_MS = 20 };

PG_STATEMENT(check_statement, "queue_admit",
             "select queue, max_size, pending, pushed from queen.queue_admit_v1($1, $2, $3)",
             PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_UUID_ARRAY);
enum { CHECK_QUEUE, CHECK_MAX_SIZE, CHECK_PENDING, CHECK_PUSHED };

struct limit_check {
    struct pg_job job;
    struct loop_timer recheck;
    uint64_t recheck_until_ms; /* leaves the last check time to finish */
    struct worker *w;
    struct request *r;
    struct push_limit limit;
};

bool push_limit_applies(const struct worker *w, const struct push_group *groups, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (queue_list_had(w->limited_queues, groups[i].queue))
            return pg_lane_connected(w->push_lane);
    return false;
}

static void check_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_limit *limit = &TABLE_OWNER(job, struct limit_check, job)->limit;
    PG_ARRAY(params, PG_TEXT, limit->group_count, limit->groups[i].queue);
    PG_ARRAY(params, PG_INT4, limit->group_count, (int32_t)limit->groups[i].count);
    PG_ARRAY(params, PG_UUID, limit->acked_count, &limit->acked[i]);
}

static void check_refuse(struct request *r, const PGresult *overflow)
{
    int64_t max_size = pg_get_int8(overflow, 0, CHECK_MAX_SIZE);
    int64_t pushed = pg_get_int8(overflow, 0, CHECK_PUSHED);
    bool can_fit = pushed <= max_size;
    struct buf body = {0};
    buf_printf(&body,
               "{\"error\":\"%s: %" PRId64 " pending and %" PRId64 " new messages exceed maxSize"
               " %" PRId64 "\",\"code\":\"queue_full\",\"queue\":",
               can_fit ? "the queue is full" : "split the request",
               pg_get_int8(overflow, 0, CHECK_PENDING), pushed, max_size);
    json_write_string(&body, pg_get_bytes(overflow, 0, CHECK_QUEUE));
    buf_putc(&body, '}');
    if (can_fit)
        request_add_header(r, "Retry-After", slice_of("1"));
    request_answer(r, can_fit ? 429 : 413, NULL, (struct slice){0}, &body);
}

static void check_submit(struct loop_timer *timer)
{
    struct limit_check *check = TABLE_OWNER(timer, struct limit_check, recheck);
    pg_lane_submit(check->w->push_lane, &check->job);
}

/* Otherwise only pushes in flight are in the way, and they may turn out to be duplicates. */
static bool check_is_full(const PGresult *overflow)
{
    return pg_get_int8(overflow, 0, CHECK_PENDING) + pg_get_int8(overflow, 0, CHECK_PUSHED) >
           pg_get_int8(overflow, 0, CHECK_MAX_SIZE);
}

static void check_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct limit_check *check = TABLE_OWNER(job, struct limit_check, job);
    uint64_t now = loop_now_ms(check->w->loop);
    bool overflows = outcome->status == PG_DONE && PQntuples(outcome->result) > 0;
    if (overflows && check_is_full(outcome->result))
        check_refuse(check->r, outcome->result);
    else if (overflows && now < check->recheck_until_ms)
        loop_timer_set(check->w->loop, &check->recheck, now + RECHECK_MS);
    else
        check->limit.admitted(check->limit.owner);
}

void push_limit_check(struct worker *w, struct request *r, struct push_limit limit)
{
    struct limit_check *check = arena_alloc(request_arena(r), sizeof *check);
    *check = (struct limit_check){
        .job = {.statement = &check_statement, .build = check_build, .done = check_done},
        .recheck.fire = check_submit,
        .w = w,
        .r = r,
        .limit = limit,
    };
    uint64_t budget_ms = (uint64_t)w->settings.request_timeout_ms / CHECK_TIME_SHARE;
    check->job.deadline_ms = loop_now_ms(w->loop) + budget_ms;
    check->recheck_until_ms = check->job.deadline_ms - budget_ms / 5;
    check_submit(&check->recheck);
}
