/* POST /api/v1/feed. Each look has two statements: the first numbers what has been committed, and
 * after its commit a page is read, up to the last position. */
#include "worker/feed/feed.h"

#include "base/named_timer.h"
#include "wire/json_write.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/feed/feed_page.h"
#include "worker/wait/long_poll.h"

#include <inttypes.h>

enum {
    FEED_GAP_MS = 20,
    FEED_CATCH_UP_MS = 5000,   /* a read from now waits at least so long, if the feed is behind */
    FEED_MOST_AHEAD = 1 << 20, /* beyond so many positions, Queen MQ's libraries expect a 503 */
    SCAN_RECORDS = 100000,     /* of a page whose messages a condition judges */
};

PG_STATEMENT(step_statement, "feed_step",
             "select last_position, resolved_at, is_behind, is_changed, is_unknown"
             " from queen.feed_look_v1($1, $2) as look, queen.feed_reader_check_v1("
             "$1, look.last_position, $3, nullif($4, '')::timestamptz)",
             PG_UUID, PG_BOOL, PG_INT8, PG_TEXT);
enum { STEP_POSITION, STEP_RESOLVED_AT, STEP_IS_BEHIND, STEP_IS_CHANGED, STEP_IS_UNKNOWN };

/* Gives no rows if the entries would have more than $13 bytes. */
PG_STATEMENT(page_statement, "feed_page",
             "select " FEED_PAGE_COLUMNS " from (select *, sum(bytes) over () as total"
             " from queen.feed_page_v1($1, $2, $3, row(nullif($4, '{}'), nullif($5, ''),"
             " nullif($6, '{}'), nullif($7, '')::timestamptz, nullif($8, 0), $9,"
             " nullif($10, '{}')), $11, $12)) as page"
             " where total <= $13",
             PG_UUID, PG_INT8, PG_INT8, PG_TEXT_ARRAY, PG_TEXT, PG_TEXT_ARRAY, PG_TEXT, PG_INT4,
             PG_INT4, PG_TEXT_ARRAY, PG_INT8, PG_INT8, PG_INT8);

struct feed_read {
    struct long_poll poll;
    struct feed_query query;     /* its `from` moves past the positions without a match */
    uint64_t began_ms, until_ms; /* of the wait */
    bool is_overtime;            /* it now waits only for a position to start at */
    bool large;                  /* the next page has its turn among the large fetches */

    /* Of the last step. */
    int64_t last_position, resolved_us;
    bool is_behind, has_room;
};

static struct feed_read *read_of(struct pg_job *job)
{
    return TABLE_OWNER(job, struct feed_read, poll.call.pg.job);
}

static void step_build(struct pg_job *job, struct pg_params *params)
{
    struct feed_read *read = read_of(job);
    storage_look(read->poll.call.w);
    read->has_room = !read->poll.call.w->storage.space.full;
    pg_param_uuid(params, scope_tenant(scope_of(read->poll.call.r)));
    pg_param_bool(params, read->has_room);
    pg_param_int8(params, read->query.from);
    pg_param_text(params, read->query.previous_ts);
}

static void page_build(struct pg_job *job, struct pg_params *params)
{
    const struct feed_read *read = read_of(job);
    const struct feed_query *query = &read->query;
    const struct worker *w = read->poll.call.w;
    pg_param_uuid(params, scope_tenant(scope_of(read->poll.call.r)));
    pg_param_int8(params, query->from);
    pg_param_int8(params, read->last_position);
    PG_ARRAY(params, PG_TEXT, query->queues.count, query->queues.at[i]);
    pg_param_text(params, query->namespace);
    PG_ARRAY(params, PG_TEXT, query->partitions.count, query->partitions.at[i]);
    pg_param_text(params, query->since);
    pg_param_int4(params, (int32_t)query->shard_count);
    pg_param_int4(params, (int32_t)query->shard_index);
    PG_ARRAY(params, PG_TEXT, query->shard_queues.count, query->shard_queues.at[i]);
    pg_param_int8(params, query->where.count > 0 ? SCAN_RECORDS : query->max_records);
    /* Entries also have ids and names, and segments have messages that do not match. */
    int64_t budget = query->max_bytes + ANSWER_LARGE_BYTES / 8;
    bool large = read->large && answer_room_for_large(w);
    int64_t most = large ? INT64_MAX : answer_room_most(w);
    pg_param_int8(params, budget <= most ? budget : most + 1);
    pg_param_int8(params, most);
}

static int step_render(struct long_poll *poll, const PGresult *result, struct buf *body);

static void read_prepare_step(struct feed_read *read)
{
    read->poll.call.pg.job.statement = &step_statement;
    read->poll.call.pg.job.build = step_build;
    read->poll.render = step_render;
}

static int answer_failure(struct buf *body, int status, const char *code, const char *text)
{
    buf_clear(body);
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, slice_of(text));
    if (code != NULL)
        buf_printf(body, ",\"code\":\"%s\"", code);
    buf_putc(body, '}');
    return status;
}

/* rows: NULL if there is no position to read. Returns 0 to wait on. */
static int read_answer(struct feed_read *read, const PGresult *rows, struct buf *body)
{
    struct long_poll *poll = &read->poll;
    struct feed_page page = {.upto = read->query.from - 1};
    struct err err;
    BUF_PUT_LITERAL(body, "{\"entries\":[");
    /* An unreadable message fails the call: a reader would move past a placeholder. */
    if (rows != NULL && !feed_page_write(poll->call.w, &read->query, rows, &page, body, &err))
        return answer_failure(body, 500, NULL, err.text);
    BUF_PUT_LITERAL(body, "],\"mayHaveLost\":[");
    int losses = rows != NULL ? feed_page_write_losses(rows, &page, body) : 0;
    bool is_at_end = page.upto >= read->last_position;
    bool is_caught_up = is_at_end && !read->is_behind;
    read->query.from = page.upto + 1;
    if (page.records == 0 && losses == 0 && !poll->last && !read->is_overtime) {
        if (!is_caught_up)
            poll->again_ms = is_at_end ? FEED_GAP_MS : 0;
        return 0;
    }
    buf_printf(body, "],\"next\":%" PRId64 ",\"applied\":%" PRId64 ",\"caughtUp\":%s",
               read->query.from, read->last_position, is_caught_up ? "true" : "false");
    BUF_PUT_LITERAL(body, ",\"resolvedTs\":");
    json_write_time(body, is_at_end ? read->resolved_us : page.resolved_us);
    buf_putc(body, '}');
    answer_room_spare_disk(poll->call.w, poll->call.r, body->n);
    return 200;
}

static int page_render(struct long_poll *poll, const PGresult *result, struct buf *body)
{
    struct feed_read *read = TABLE_OWNER(poll, struct feed_read, poll);
    read_prepare_step(read);
    read->large = false;
    return PQntuples(result) == 0 ? LONG_POLL_RESTART : read_answer(read, result, body);
}

/* "Now" has no position while older messages lack theirs. */
static int read_catch_up(struct feed_read *read, struct buf *body)
{
    if (!read->poll.last) {
        read->poll.again_ms = FEED_GAP_MS;
        return 0;
    }
    if (!read->is_overtime) {
        read->is_overtime = true;
        read->until_ms = read->began_ms + named_timer_ms("feed-patience", FEED_CATCH_UP_MS);
        return LONG_POLL_RESTART;
    }
    read->poll.call.headers = SLICE_LITERAL("Retry-After: 1\r\n");
    return answer_failure(body, 503, "feed_catching_up",
                          "the feed is still numbering the stored messages; try again");
}

static int read_refuse_position(const struct feed_read *read, struct buf *body)
{
    struct err err;
    (void)err_set(&err,
                  "from is %" PRId64 ", which the feed has not given; the newest position is "
                  "%" PRId64 ". Send the next of a page, \"earliest\" or \"now\"",
                  read->query.from, read->last_position);
    if (read->query.from - read->last_position > FEED_MOST_AHEAD)
        return answer_failure(body, 503, "feed_position_ahead", err.text);
    return answer_failure(body, 400, NULL, err.text);
}

static int step_render(struct long_poll *poll, const PGresult *result, struct buf *body)
{
    struct feed_read *read = TABLE_OWNER(poll, struct feed_read, poll);
    struct feed_query *query = &read->query;
    read->last_position = pg_get_int8(result, 0, STEP_POSITION);
    read->resolved_us = pg_get_time_us(result, 0, STEP_RESOLVED_AT);
    read->is_behind = pg_get_bool(result, 0, STEP_IS_BEHIND);
    bool needs_more = query->from == FEED_FROM_NOW || query->from > read->last_position;
    if (read->is_behind && needs_more && !read->has_room)
        return answer_failure(body, 507, STORAGE_FULL, STORAGE_FULL);
    if (query->from == FEED_FROM_NOW && read->is_behind)
        return read_catch_up(read, body);
    if (query->from == FEED_FROM_NOW)
        query->from = read->last_position + 1;
    if (pg_get_bool(result, 0, STEP_IS_CHANGED))
        return answer_failure(body, 409, "HISTORY_CHANGED", "HISTORY_CHANGED");
    if (pg_get_bool(result, 0, STEP_IS_UNKNOWN))
        return read_refuse_position(read, body);
    if (query->from > read->last_position)
        return read_answer(read, NULL, body);
    poll->call.pg.job.statement = &page_statement;
    poll->call.pg.job.build = page_build;
    poll->render = page_render;
    return LONG_POLL_NEXT;
}

static void read_run(struct feed_read *read)
{
    uint64_t now = loop_now_ms(read->poll.call.w->loop);
    int64_t wait_ms = read->until_ms > now ? (int64_t)(read->until_ms - now) : 0;
    long_poll_run(&read->poll, wait_ms, read->query.wakers, read->query.waker_count);
}

static void read_run_large(struct request *r)
{
    struct feed_read *read = TABLE_OWNER(request_state(r), struct feed_read, poll);
    read->large = true;
    read_run(read);
}

static void read_restart(struct long_poll *poll)
{
    request_set_state(poll->call.r, poll);
    admission_change(poll->call.r, WORK_LARGE_FETCH, read_run_large);
}

void feed_handle(const struct route_call *c)
{
    struct feed_read *read = arena_zarray(request_arena(c->r), 1, sizeof *read);
    struct err err;
    int status = feed_query_read(c->r, &read->query, &err);
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return;
    }
    admin_call_init(&read->poll.call, c->w, c->r, &step_statement, step_build);
    read->poll.call.pg.reads = true;
    read->poll.render = step_render;
    read->poll.gap_ms = FEED_GAP_MS;
    read->poll.restart = read_restart;
    read->began_ms = loop_now_ms(c->w->loop);
    read->until_ms = read->began_ms + (uint64_t)read->query.wait_ms;
    read_run(read);
}
