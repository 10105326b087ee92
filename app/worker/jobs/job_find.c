/* The look-up of one job, and GET /api/v1/jobs/:queue/:transactionId. */
#include "worker/jobs/job_find.h"

#include "base/logger.h"
#include "worker/jobs/job_row.h"
#include "worker/jobs/jobs.h"

enum {
    SCAN_SEGMENTS = 100000, /* most segments that a search opens */
    SCAN_STEP = 256,        /* of them at once: other requests run in between */
};

PG_STATEMENT(get_statement, "job_get",
             "select " JOB_ROW_SQL ", groups from queen.job_get_v1($1, $2, $3, $4, $5, $6, $7, $8)",
             PG_UUID, PG_TEXT, PG_BYTEA, PG_TEXT, PG_BYTEA, PG_TEXT, PG_INT8, PG_UUID);
enum { GET_GROUPS = JOB_COLUMNS };

PG_STATEMENT(scan_statement, "job_scan",
             "select base_offset, blob from queen.message_scan_v1($1, $2, $3)", PG_UUID, PG_INT8,
             PG_INT4);
enum { SCAN_BASE, SCAN_BLOB };

static int get_render(struct admin_call *admin, const PGresult *r, struct buf *body);

static int find_refuse(const char *hint, struct buf *body)
{
    job_call_write_error(body, "no_such_job", "Job not found%s", hint);
    buf_putc(body, '}');
    return 404;
}

static void get_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_find *find = TABLE_OWNER(job, struct job_find, call.admin.pg.job);
    struct err err;
    struct txn_hash hash = txn_hash_of(find->transaction_id);
    bool may_be_key = name_check("timerKey", find->transaction_id, &err) == 0;
    int64_t offset = find->scan_hit >= 0 ? find->scan_hit : find->offset;
    job_call_bind(&find->call, params);
    pg_param_bytea(params, find->transaction_id);
    pg_param_text(params, may_be_key ? find->transaction_id : SLICE_LITERAL(""));
    pg_param_bytea(params, (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
    pg_param_text(params, find->partition);
    if (offset >= 0)
        pg_param_int8(params, offset);
    else
        pg_param_null(params);
    if (find->scan_hit >= 0)
        pg_param_uuid(params, &find->scan_partition);
    else
        pg_param_null(params);
}

static void scan_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_find *find = TABLE_OWNER(job, struct job_find, call.admin.pg.job);
    pg_param_uuid(params, &find->scan_partition);
    pg_param_int8(params, find->scan_below);
    pg_param_int4(params, find->offset >= 0 ? 1 : SCAN_STEP);
}

static void scan_segment(struct job_find *find, struct slice blob, int64_t base)
{
    struct err err;
    struct frame frame;
    struct segment_iter it;
    if (!segment_open(find->call.admin.w->unpacker, blob, &it, &err))
        logger_error("jobs", "segment at offset %lld cannot be read: %s", (long long)base,
                     err.text);
    for (int64_t at = base; segment_next(&it, &frame); at++)
        if ((find->offset < 0 || find->offset == at) &&
            slice_equal(frame.transaction_id, find->transaction_id))
            find->scan_hit = at;
}

static int scan_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_find *find = TABLE_OWNER(admin, struct job_find, call.admin);
    for (int row = 0; row < PQntuples(r) && find->scan_hit < 0; row++) {
        find->scan_below = pg_get_int8(r, row, SCAN_BASE);
        scan_segment(find, pg_get_bytes(r, row, SCAN_BLOB), find->scan_below);
    }
    find->scanned += PQntuples(r);
    if (find->scan_hit >= 0)
        admin_call_next(admin, &get_statement, get_build, get_render);
    else if (PQntuples(r) == 0 || find->offset >= 0)
        return find_refuse("", body);
    else if (find->scanned >= SCAN_SEGMENTS)
        return find_refuse(" among the newer jobs; give the offset of an older one", body);
    else
        admin_call_next(admin, &scan_statement, scan_build, scan_render);
    return 0;
}

static int get_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_find *find = TABLE_OWNER(admin, struct job_find, call.admin);
    struct slice source = PQntuples(r) > 0 ? pg_get_bytes(r, 0, JOB_SOURCE) : (struct slice){0};
    if (find->call.ambiguous && !slice_is(source, "timer") && !slice_is(source, "cancelled"))
        return job_call_refuse_ambiguous(&find->call, body);
    if (PQntuples(r) == 0)
        return find_refuse("", body);
    if (!slice_is(source, "unhashed"))
        return find->found(find, r, body);
    find->scan_partition = pg_get_uuid(r, 0, JOB_ID);
    find->scan_below = pg_get_int8(r, 0, JOB_NUMBER);
    admin_call_next(admin, &scan_statement, scan_build, scan_render);
    return 0;
}

static int find_start(struct job_call *call, struct buf *body)
{
    struct job_find *find = TABLE_OWNER(call, struct job_find, call);
    (void)body;
    find->scan_hit = -1;
    find->scanned = 0;
    admin_call_next(&call->admin, &get_statement, get_build, get_render);
    return 0;
}

bool job_find_init(struct job_find *find, const struct route_call *c)
{
    static const int64_t absent = INT64_MIN, largest = INT64_C(1) << 47;
    struct json_value partition, offset;
    const struct json_field fields[] = {{"partition", &partition}, {"offset", &offset}};
    find->call.resolved = find_start;
    find->transaction_id = c->names[1];
    find->offset = absent;
    if (!job_call_init(&find->call, c, fields, sizeof fields / sizeof *fields) ||
        !job_call_read_text(&find->call, fields[0], &find->partition) ||
        !job_call_read_int(&find->call, fields[1], &find->offset))
        return false;
    if (find->offset == absent || (find->offset >= 0 && find->offset <= largest))
        return true;
    request_answer_error(c->r, 400, "offset must be from 0 to %lld", (long long)largest);
    return false;
}

static int job_show(struct job_find *find, const PGresult *r, struct buf *body)
{
    struct segment_iter segment = {0};
    buf_putc(body, '{');
    job_call_write_names(&find->call, body);
    buf_putc(body, ',');
    job_row_write(find->call.admin.w, r, 0, &segment, body);
    BUF_PUT_LITERAL(body, ",\"groups\":");
    buf_put_slice(body, pg_get_bytes(r, 0, GET_GROUPS));
    buf_putc(body, '}');
    return 200;
}

void job_handle_get(const struct route_call *c)
{
    struct job_find *find = arena_zarray(request_arena(c->r), 1, sizeof *find);
    find->found = job_show;
    if (job_find_init(find, c))
        job_call_resolve(&find->call.admin);
}
