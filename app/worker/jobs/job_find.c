/* The look-up of one job. */
#include "worker/jobs/job_find.h"

#include "wire/timestamp.h"

PG_STATEMENT(get_statement, "job_get",
             "select " FOUND_SQL " from queen.job_get_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
             PG_UUID, PG_TEXT, PG_BYTEA, PG_TEXT, PG_BYTEA, PG_TEXT, PG_INT8, PG_UUID, PG_BOOL,
             PG_INT8);

static int get_render(struct admin_call *admin, const PGresult *r, struct buf *body);

static int find_refuse(struct job_find *find, struct buf *body)
{
    if (find->scan_missed && find->missing != NULL && find->missing(find))
        return 0;
    if (!find->call.outbox.drained)
        return job_call_answer_pending(&find->call, body);
    job_call_write_error(body, "no_such_job", "Job not found%s",
                         find->scan_missed && job_scan_gave_up(&find->scan)
                             ? " among the newer jobs; give the offset of an older one"
                             : "");
    buf_putc(body, '}');
    return 404;
}

void job_find_bind(const struct job_find *find, struct pg_params *params)
{
    struct err err;
    struct txn_hash hash = txn_hash_of(find->transaction_id);
    bool may_be_key = name_check("timerKey", find->transaction_id, &err) == 0;
    int64_t offset = find->scan_hit ? find->scan.below : find->offset;
    pg_param_bytea(params, find->transaction_id);
    pg_param_text(params, may_be_key ? find->transaction_id : SLICE_LITERAL(""));
    pg_param_bytea(params, (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
    pg_param_text(params, find->partition);
    if (offset >= 0)
        pg_param_int8(params, offset);
    else
        pg_param_null(params);
}

static void get_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_find *find = TABLE_OWNER(job, struct job_find, call.admin.pg.job);
    job_call_bind(&find->call, params);
    job_find_bind(find, params);
    if (find->scan_hit || find->cancelled != NULL)
        pg_param_uuid(params, find->scan_hit ? &find->scan.partition : find->cancelled);
    else
        pg_param_null(params);
    pg_param_bool(params, find->scan_missed);
    if (find->has_created_at)
        pg_param_int8(params, find->created_at_us);
    else
        pg_param_null(params);
}

/* After a miss, the id may still be that of a job whose message is deleted. */
static int find_scanned(struct job_call *call, bool found, struct buf *)
{
    struct job_find *find = TABLE_OWNER(call, struct job_find, call);
    find->scan_hit = found;
    find->scan_missed = !found;
    admin_call_next(&call->admin, &get_statement, get_build, get_render);
    return 0;
}

static int get_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_find *find = TABLE_OWNER(admin, struct job_find, call.admin);
    struct slice source = PQntuples(r) > 0 ? pg_get_bytes(r, 0, JOB_SOURCE) : (struct slice){0};
    if (find->call.ambiguous && !find->call.outbox.drained && PQntuples(r) == 0)
        return job_call_answer_pending(&find->call, body);
    if (find->call.ambiguous && !slice_is(source, "timer") && !slice_is(source, "cancelled"))
        return job_call_refuse_ambiguous(&find->call, body);
    if (PQntuples(r) == 0)
        return find_refuse(find, body);
    if (!slice_is(source, "unhashed"))
        return find->found(find, r, body);
    find->scan = (struct job_scan){.transaction_id = find->transaction_id,
                                   .partition = pg_get_uuid(r, 0, JOB_ID),
                                   .from = find->offset >= 0 ? find->offset : 0,
                                   .below = pg_get_int8(r, 0, JOB_NUMBER),
                                   .done = find_scanned};
    job_scan_next(&find->call, &find->scan);
    return 0;
}

static int find_start(struct job_call *call, struct buf *)
{
    struct job_find *find = TABLE_OWNER(call, struct job_find, call);
    find->scan_hit = find->scan_missed = false;
    admin_call_next(&call->admin, &get_statement, get_build, get_render);
    return 0;
}

/* False: refused and answered. */
static bool find_read_created_at(struct job_find *find, struct json_field field)
{
    struct err err;
    struct slice text;
    if (!job_call_read_text(&find->call, field, &text))
        return false;
    find->has_created_at = text.n > 0;
    if (!find->has_created_at)
        return true;
    if (find->offset >= 0)
        (void)err_set(&err, "createdAt cannot be combined with offset");
    else if (timestamp_parse(text, field.name, &find->created_at_us, &err))
        return true;
    request_answer_error(find->call.admin.r, 400, "%s", err.text);
    return false;
}

bool job_find_init(struct job_find *find, const struct route_call *c, const struct json_field *own,
                   size_t count)
{
    static const int64_t absent = INT64_MIN, largest = INT64_C(1) << 47;
    struct json_value partition, offset, created_at;
    struct json_field *fields = arena_alloc(request_arena(c->r), (3 + count) * sizeof *fields);
    fields[0] = (struct json_field){"partition", &partition};
    fields[1] = (struct json_field){"offset", &offset};
    fields[2] = (struct json_field){"createdAt", &created_at};
    for (size_t i = 0; i < count; i++)
        fields[3 + i] = own[i];
    find->call.resolved = find_start;
    find->transaction_id = c->names[1];
    find->offset = absent;
    if (!job_call_init(&find->call, c, fields, 3 + count) ||
        !job_call_read_text(&find->call, fields[0], &find->partition) ||
        !job_call_read_int(&find->call, fields[1], &find->offset))
        return false;
    if (find->offset == absent || (find->offset >= 0 && find->offset <= largest))
        return find_read_created_at(find, fields[2]);
    request_answer_error(c->r, 400, "offset must be from 0 to %lld", (long long)largest);
    return false;
}
