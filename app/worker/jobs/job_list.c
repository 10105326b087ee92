/* GET /api/v1/jobs/:queue: the counts by state, and a page of jobs. */
#include "worker/jobs/jobs.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "worker/core/listing.h"
#include "worker/jobs/job_call.h"
#include "worker/jobs/job_row.h"

PG_STATEMENT(counts_statement, "job_counts",
             "select queen.json_extend_v1(row_to_json(n), h)::text,"
             " queen.job_queue_has_partitions_v1($1), to_json(c.at_least || array("
             "  select 'held' where (h ->> 'held')::bigint = queen.flow_count_limit_v1()))::text"
             " from queen.job_counts_v2($1, $2, nullif($3, 0), true) as c,"
             " queen.job_held_json_v1($4) as h,"
             " lateral (select c.scheduled, c.ready, c.running, c.retrying, c.completed, c.dead,"
             " c.cancelled) as n",
             PG_UUID, PG_TEXT, PG_INT8, PG_TEXT);

PG_STATEMENT(page_statement, "job_page",
             "select " JOB_ROW_SQL
             ", state from queen.job_page_v1($1, $2, $3, $4, $5, $6, $7, $8, $9)",
             PG_UUID, PG_TEXT, PG_TEXT_ARRAY, PG_TEXT, PG_UUID, PG_INT8, PG_INT4, PG_TEXT, PG_TEXT);
enum { PAGE_STATE = JOB_COLUMNS };

/* In the order of a listing without a state. */
static const char *const states[] = {"running", "retrying", "ready",     "scheduled",
                                     "held",    "dead",     "cancelled", "completed"};
enum { STATE_COUNT = sizeof states / sizeof *states };

struct job_list {
    struct job_call call;
    size_t state, state_count; /* a range of `states` */
    int64_t limit;
    struct slice partition, cause; /* empty = any */
    /* The place at which the page before has ended; source is empty for the first page. */
    struct slice source;
    struct uuid id;
    int64_t number;
    int64_t count_limit;           /* 0 = none */
    struct slice counts, at_least; /* JSON */
    bool has_partitions;
};

static size_t state_index(struct slice name)
{
    size_t i = 0;
    while (i < STATE_COUNT && !slice_is(name, states[i]))
        i++;
    return i;
}

static void after_write(const PGresult *r, int row, struct buf *body)
{
    char id[UUID_TEXT_SIZE];
    struct uuid uuid = pg_get_uuid(r, row, JOB_ID);
    struct slice state = pg_get_bytes(r, row, PAGE_STATE),
                 source = pg_get_bytes(r, row, JOB_SOURCE);
    uuid_format(&uuid, id);
    buf_printf(body, "\"%.*s.%.*s.%.*s.%lld\"", SLICE_ARGS(state), SLICE_ARGS(source),
               (int)sizeof id, id, (long long)pg_get_int8(r, row, JOB_NUMBER));
}

static struct slice after_take_part(struct slice *rest)
{
    const char *dot = memchr(rest->p, '.', rest->n);
    struct slice part = {rest->p, dot != NULL ? (size_t)(dot - rest->p) : rest->n};
    size_t taken = part.n + (dot != NULL);
    *rest = (struct slice){rest->p + taken, rest->n - taken};
    return part;
}

static bool after_read(struct job_list *list, struct slice after)
{
    enum { MOST_DIGITS = 17 };
    size_t state = state_index(after_take_part(&after));
    list->source = after_take_part(&after);
    if (state < list->state || state >= list->state + list->state_count || list->source.n == 0 ||
        !uuid_read(after_take_part(&after), &list->id) || after.n == 0 || after.n > MOST_DIGITS)
        return false;
    list->state_count -= state - list->state;
    list->state = state;
    for (size_t i = 0; i < after.n; i++) {
        if (after.p[i] < '0' || after.p[i] > '9')
            return false;
        list->number = list->number * 10 + (after.p[i] - '0');
    }
    return true;
}

static void page_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_list *list = TABLE_OWNER(job, struct job_list, call.admin.pg.job);
    job_call_bind(&list->call, params);
    PG_ARRAY(params, PG_TEXT, list->state_count, slice_of(states[list->state + i]));
    if (list->source.n > 0) {
        pg_param_text(params, list->source);
        pg_param_uuid(params, &list->id);
        pg_param_int8(params, list->number);
    } else {
        pg_param_null(params);
        pg_param_null(params);
        pg_param_null(params);
    }
    pg_param_int4(params, (int32_t)list->limit);
    pg_param_text(params, list->partition);
    pg_param_text(params, list->cause);
}

static int page_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    const struct job_list *list = TABLE_OWNER(admin, struct job_list, call.admin);
    buf_putc(body, '{');
    job_call_write_names(&list->call, body);
    BUF_PUT_LITERAL(body, ",\"consumerGroups\":");
    buf_put_slice(body, list->call.groups);
    BUF_PUT_LITERAL(body, ",\"hasPartitions\":");
    json_write_bool(body, list->has_partitions);
    BUF_PUT_LITERAL(body, ",\"counts\":");
    buf_put_slice(body, list->counts);
    if (list->count_limit > 0 || !slice_is(list->at_least, "[]")) {
        BUF_PUT_LITERAL(body, ",\"atLeast\":");
        buf_put_slice(body, list->at_least);
    }
    int last = job_row_write_page(admin->w, r, 0, body);
    BUF_PUT_LITERAL(body, ",\"nextAfter\":");
    if (last >= 0)
        after_write(r, last, body);
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, '}');
    return 200;
}

static void counts_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_list *list = TABLE_OWNER(job, struct job_list, call.admin.pg.job);
    job_call_bind(&list->call, params);
    pg_param_int8(params, list->count_limit);
    pg_param_text(params, list->call.queue);
}

static int counts_render(struct admin_call *admin, const PGresult *r, struct buf *)
{
    struct job_list *list = TABLE_OWNER(admin, struct job_list, call.admin);
    list->counts = arena_copy(request_arena(admin->r), pg_get_bytes(r, 0, 0));
    list->at_least = arena_copy(request_arena(admin->r), pg_get_bytes(r, 0, 2));
    list->has_partitions = pg_get_bool(r, 0, 1);
    admin_call_next(admin, &page_statement, page_build, page_render);
    return 0;
}

static int list_resolved(struct job_call *call, struct buf *body)
{
    if (call->ambiguous)
        return job_call_refuse_ambiguous(call, body);
    admin_call_next(&call->admin, &counts_statement, counts_build, counts_render);
    return 0;
}

void jobs_handle_list(const struct route_call *c)
{
    struct job_list *list = arena_zarray(request_arena(c->r), 1, sizeof *list);
    struct json_value unused;
    const struct json_field fields[] = {{"state", &unused},      {"after", &unused},
                                        {"limit", &unused},      {"partition", &unused},
                                        {"countLimit", &unused}, {"cause", &unused}};
    struct slice state, after;
    list->call.resolved = list_resolved;
    list->limit = JOB_PAGE_DEFAULT_LIMIT;
    if (!job_call_init(&list->call, c, fields, sizeof fields / sizeof *fields) ||
        !job_call_read_text(&list->call, fields[0], &state) ||
        !job_call_read_text(&list->call, fields[1], &after) ||
        !job_call_read_text(&list->call, fields[3], &list->partition) ||
        !job_call_read_text(&list->call, fields[5], &list->cause) ||
        !job_call_read_int(&list->call, fields[2], &list->limit) ||
        !job_call_read_int(&list->call, fields[4], &list->count_limit))
        return;
    if (list->cause.n > 0 && !slice_is(state, "retrying") && !slice_is(state, "cancelled"))
        input_refuse("cause needs the state retrying or cancelled");
    list->count_limit = input_range("countLimit", list->count_limit, 0, INT32_MAX);
    list->limit = input_cap("limit", list->limit, 0, LISTING_MAX_LIMIT);
    list->state = state.n > 0 ? state_index(state) : 0;
    list->state_count = state.n > 0 ? 1 : STATE_COUNT;
    if (list->state == STATE_COUNT)
        request_answer_error(c->r, 400,
                             "state must be scheduled, ready, running, retrying, completed, dead, "
                             "cancelled or held");
    else if (after.n > 0 && !after_read(list, after))
        request_answer_error(c->r, 400,
                             "after must be the nextAfter of a page with the same state");
    else
        job_call_resolve(&list->call.admin);
}
