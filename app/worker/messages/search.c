/* One step of a search, in up to four statements: count further partitions for the progress, fetch
 * the next timers, fetch the next messages, and read the groups' states for the hits. */
#include "worker/messages/search.h"

#include "base/clock.h"
#include "log/txn_hash.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/call/admin.h"
#include "worker/core/listing.h"
#include "worker/messages/search_scan.h"
#include "worker/messages/search_timers.h"

enum {
    DEFAULT_LIMIT = 50,
    STEP_ROWS = 10000, /* queues, timers, partitions, segments and dead letters of a step */
    MAX_GROUPS = 50,   /* of one hit */
};

/* The filters come first, and are kept in admin_call.text. */
static const char *const parameters[] = {"queue",         "partition", "from", "to",
                                         "transactionId", "header",    "text"};
enum { FILTERS = 4, PARAMETERS = sizeof parameters / sizeof *parameters };

/* What search_bind() binds. */
#define WALK_SQL                                                                                   \
    "$1, $2, queen.time_parameter_v1('from', $3), queen.time_parameter_v1('to', $4),"              \
    " $5, $6, $7, $8"
#define WALK_TYPES PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TIMESTAMPTZ, PG_INT4, PG_UUID, PG_TEXT

PG_STATEMENT(count_statement, "search_count",
             "select started, messages, queue_id, partition"
             " from queen.search_count_v1(" WALK_SQL ")",
             WALK_TYPES);
enum { COUNT_STARTED, COUNT_MESSAGES, COUNT_QUEUE_ID, COUNT_PARTITION };

PG_STATEMENT(timers_statement, "search_timers",
             "select " SEARCH_TIMERS_SQL " from queen.search_timers_step_v1(" WALK_SQL
             ", $9, $10, $11, $12)",
             WALK_TYPES, PG_INT4, PG_TEXT, PG_BYTEA, PG_INT4);

PG_STATEMENT(step_statement, "search_step",
             "select " SEARCH_SCAN_SQL " from queen.search_step_v1(" WALK_SQL
             ", $9, $10, $11, $12, $13)",
             WALK_TYPES, PG_INT4, PG_INT8, PG_BYTEA, PG_INT4, PG_BOOL);

PG_STATEMENT(
    groups_statement, "search_groups",
    "select g.groups, g.more from unnest($1, $2, $3) with ordinality as h (id, off, at, n),"
    " queen.search_groups_v1(h.id, h.off, h.at, $4, $5) as g order by h.n",
    PG_UUID_ARRAY, PG_INT8_ARRAY, PG_TIMESTAMPTZ_ARRAY, PG_INT4, PG_BOOL);
enum { GROUPS_JSON, GROUPS_MORE };

struct search_call {
    struct admin_call admin;
    struct slice identity; /* ties a cursor to the scope and the parameters */
    bool include_waiting;
    struct search_scan scan;
};

static struct search_call *search_of(struct admin_call *admin)
{
    return TABLE_OWNER(admin, struct search_call, admin);
}

static const struct search_call *search_of_job(struct pg_job *job)
{
    return search_of(TABLE_OWNER(job, struct admin_call, pg.job));
}

static void search_write_progress(const struct search_call *call, struct buf *body)
{
    const struct search_cursor *cursor = &call->scan.cursor;
    bool ended = cursor->round == SEARCH_ROUNDS;
    bool counted = cursor->counted && cursor->timers.round == SEARCH_TIMERS_NONE;
    int64_t known = cursor->total + call->scan.timers_left;
    int64_t total = ended || known < cursor->scanned ? cursor->scanned : known;
    buf_printf(body, ",\"progress\":{\"scanned\":%lld,\"total\":%lld,\"counting\":",
               (long long)cursor->scanned, (long long)total);
    json_write_bool(body, !ended && !counted);
    buf_printf(body, "},\"unreadable\":{\"encrypted\":%lld,\"damaged\":%lld},\"next\":",
               (long long)cursor->undecryptable, (long long)cursor->damaged);
    if (ended) {
        BUF_PUT_LITERAL(body, "null");
        return;
    }
    buf_putc(body, '"');
    search_cursor_write(cursor, call->identity, body);
    buf_putc(body, '"');
}

/* `groups` has a row for each hit. */
static int search_answer(struct admin_call *admin, const PGresult *groups, struct buf *body)
{
    const struct search_call *call = search_of(admin);
    BUF_PUT_LITERAL(body, "{\"messages\":[");
    for (size_t i = 0; i < call->scan.hit_count; i++) {
        buf_put_slice(body, slice_of(i == 0 ? "{" : ",{"));
        buf_put_slice(body, call->scan.hits[i].members);
        BUF_PUT_LITERAL(body, ",\"groups\":");
        buf_put_slice(body, pg_get_bytes(groups, (int)i, GROUPS_JSON));
        BUF_PUT_LITERAL(body, ",\"moreGroups\":");
        json_write_bool(body, pg_get_bool(groups, (int)i, GROUPS_MORE));
        buf_putc(body, '}');
    }
    buf_putc(body, ']');
    search_write_progress(call, body);
    buf_putc(body, '}');
    return 200;
}

static void groups_build(struct pg_job *job, struct pg_params *params)
{
    const struct search_scan *scan = &search_of_job(job)->scan;
    PG_ARRAY(params, PG_UUID, scan->hit_count, &scan->hits[i].partition_id);
    PG_ARRAY(params, PG_INT8, scan->hit_count, scan->hits[i].offset);
    PG_ARRAY(params, PG_TIMESTAMPTZ, scan->hit_count, scan->hits[i].created_us - CLOCK_PG_EPOCH_US);
    pg_param_int4(params, MAX_GROUPS);
    pg_param_bool(params, search_of_job(job)->include_waiting);
}

static void search_bind(const struct search_call *call, const struct search_place *place,
                        struct pg_params *params)
{
    for (size_t i = 0; i < FILTERS; i++)
        pg_param_text(params, call->admin.text[i]);
    if (call->scan.cursor.started_us == 0)
        pg_param_null(params);
    else
        pg_param_int8(params, call->scan.cursor.started_us - CLOCK_PG_EPOCH_US);
    pg_param_int4(params, STEP_ROWS - call->scan.timer_rows);
    pg_param_uuid(params, &place->queue_id);
    pg_param_text(params, place->partition);
}

static void search_bind_hash_and_bytes(const struct search_scan *scan, struct pg_params *params)
{
    struct txn_hash hashes[SEARCH_MAX_HASHES];
    size_t count = search_criteria_hashes(&scan->criteria, hashes);
    if (count > 0)
        pg_param_bytea(params, (struct slice){(const char *)hashes, count * sizeof *hashes});
    else
        pg_param_null(params);
    bool has_room = search_scan_can_continue(scan);
    pg_param_int4(params, has_room ? SEARCH_STEP_BYTES - (int32_t)scan->unpacked_bytes : 0);
}

static void step_build(struct pg_job *job, struct pg_params *params)
{
    const struct search_call *call = search_of_job(job);
    const struct search_cursor *cursor = &call->scan.cursor;
    search_bind(call, &cursor->place, params);
    pg_param_int4(params, (int32_t)cursor->round);
    if (cursor->inside)
        pg_param_int8(params, cursor->below);
    else
        pg_param_null(params);
    search_bind_hash_and_bytes(&call->scan, params);
    pg_param_bool(params, call->include_waiting);
}

static int search_end_step(struct admin_call *admin, struct buf *body)
{
    if (search_of(admin)->scan.hit_count == 0)
        return search_answer(admin, NULL, body);
    admin_call_next(admin, &groups_statement, groups_build, search_answer);
    return 0;
}

static int step_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    search_scan_rows(&search_of(admin)->scan, r);
    return search_end_step(admin, body);
}

static void timers_build(struct pg_job *job, struct pg_params *params)
{
    const struct search_call *call = search_of_job(job);
    const struct search_timer_place *place = &call->scan.cursor.timers;
    search_bind(call, &(struct search_place){place->queue_id, place->queue}, params);
    pg_param_int4(params, place->round);
    pg_param_text(params, place->key);
    search_bind_hash_and_bytes(&call->scan, params);
}

/* The log gets what the timers have left of the step's rows and bytes. */
static int timers_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct search_scan *scan = &search_of(admin)->scan;
    search_timers_scan(scan, r);
    if (scan->cursor.timers.round != SEARCH_TIMERS_NONE)
        return search_end_step(admin, body);
    admin_call_next(admin, &step_statement, step_build, step_render);
    return 0;
}

static void search_fetch(struct admin_call *admin)
{
    if (search_of(admin)->scan.cursor.timers.round != SEARCH_TIMERS_NONE)
        admin_call_next(admin, &timers_statement, timers_build, timers_render);
    else
        admin_call_next(admin, &step_statement, step_build, step_render);
}

static void count_build(struct pg_job *job, struct pg_params *params)
{
    const struct search_call *call = search_of_job(job);
    search_bind(call, &call->scan.cursor.count_place, params);
}

static int count_render(struct admin_call *admin, const PGresult *r, struct buf *)
{
    struct search_scan *scan = &search_of(admin)->scan;
    struct search_cursor *cursor = &scan->cursor;
    cursor->started_us = pg_get_time_us(r, 0, COUNT_STARTED);
    cursor->total += pg_get_int8(r, 0, COUNT_MESSAGES);
    cursor->counted = pg_is_null(r, 0, COUNT_QUEUE_ID);
    cursor->count_place = (struct search_place){0};
    if (!cursor->counted) {
        cursor->count_place.queue_id = pg_get_uuid(r, 0, COUNT_QUEUE_ID);
        cursor->count_place.partition =
            arena_copy(scan->arena, pg_get_bytes(r, 0, COUNT_PARTITION));
    }
    search_fetch(admin);
    return 0;
}

static bool search_read_identity(struct search_call *call, struct slice query, struct err *err)
{
    struct buf identity = {0};
    bool ok = true;
    buf_put_slice(&identity, scope_text(scope_of(call->admin.r)));
    for (size_t i = 0; ok && i < PARAMETERS; i++) {
        struct slice value = {0};
        ok = uri_param_text(query, parameters[i], call->scan.arena, &value, err);
        json_write_string(&identity, value);
    }
    call->identity = arena_copy(call->scan.arena, buf_slice(&identity));
    buf_free(&identity);
    return ok;
}

static bool search_read(struct search_call *call, struct slice query, struct err *err)
{
    struct search_scan *scan = &call->scan;
    struct slice cursor = {0};
    int64_t limit = DEFAULT_LIMIT;
    if (!search_criteria_read(query, scan->arena, &scan->criteria, err) ||
        !search_read_identity(call, query, err) || !uri_param_int(query, "limit", &limit, err) ||
        !uri_param_text(query, "cursor", scan->arena, &cursor, err))
        return false;
    scan->limit = (size_t)input_cap("limit", limit, 1, SEARCH_MAX_HITS);
    if (!uri_param_bool(query, "includeWaiting", &call->include_waiting, err))
        return false;
    if (call->include_waiting)
        scan->cursor.timers.round = SEARCH_TIMERS_WAITING;
    return cursor.n == 0 ||
           search_cursor_read(cursor, call->identity, scan->arena, &scan->cursor, err);
}

void search_handle(const struct route_call *c)
{
    struct slice path, query;
    struct err err;
    struct search_call *call = arena_zarray(request_arena(c->r), 1, sizeof *call);
    admin_call_init(&call->admin, c->w, c->r, NULL, NULL);
    call->scan.w = c->w;
    call->scan.arena = request_arena(c->r);
    uri_split(request_head(c->r)->target, &path, &query);
    for (size_t i = 0; i < FILTERS; i++)
        if (!listing_read_text(c->r, query, parameters[i], &call->admin.text[i]))
            return;
    if (!search_read(call, query, &err))
        request_answer_error(c->r, 400, "%s", err.text);
    else if (call->scan.cursor.counted)
        search_fetch(&call->admin);
    else
        admin_call_next(&call->admin, &count_statement, count_build, count_render);
}
