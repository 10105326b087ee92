/* Opens segments in steps, so that other requests run in between. */
#include "worker/jobs/job_scan.h"

#include "pg/result.h"
#include "worker/core/observe.h"
#include "worker/core/worker.h"

enum { SCAN_SEGMENTS = 100000, SCAN_STEP = 256 };

PG_STATEMENT(scan_statement, "job_scan",
             "select base_offset, blob from queen.message_scan_v1($1, $2, $3)", PG_UUID, PG_INT8,
             PG_INT4);
enum { SCAN_BASE, SCAN_BLOB };

static void scan_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_scan *scan = TABLE_OWNER(job, struct job_call, admin.pg.job)->scan;
    int64_t left = scan->below > scan->from ? scan->below - scan->from : 0;
    pg_param_uuid(params, &scan->partition);
    pg_param_int8(params, scan->below);
    pg_param_int4(params, left < SCAN_STEP ? (int32_t)left : SCAN_STEP);
}

/* The last match, or -1. */
static int64_t scan_segment(const struct job_call *call, struct slice blob, int64_t base)
{
    struct err err;
    struct frame frame;
    struct segment_iter it;
    int64_t match = -1;
    if (!segment_open(call->admin.w->unpacker, blob, &it, &err))
        observe_damage(call->admin.w,
                       (struct observed_segment){&call->scan->partition, .offset = base}, err.text);
    for (int64_t at = base; at < call->scan->below && segment_next(&it, &frame); at++)
        if (at >= call->scan->from && slice_equal(frame.transaction_id, call->scan->transaction_id))
            match = at;
    return match;
}

static int scan_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_call *call = TABLE_OWNER(admin, struct job_call, admin);
    struct job_scan *scan = call->scan;
    for (int row = 0; row < PQntuples(r) && scan->below > scan->from; row++) {
        int64_t base = pg_get_int8(r, row, SCAN_BASE);
        int64_t match = scan_segment(call, pg_get_bytes(r, row, SCAN_BLOB), base);
        scan->segments++;
        scan->below = match >= 0 ? match : base;
        if (match >= 0)
            return scan->done(call, true, body);
    }
    if (PQntuples(r) == 0 || scan->below <= scan->from || job_scan_gave_up(scan))
        return scan->done(call, false, body);
    job_scan_next(call, scan);
    return 0;
}

void job_scan_next(struct job_call *call, struct job_scan *scan)
{
    call->scan = scan;
    admin_call_next(&call->admin, &scan_statement, scan_build, scan_render);
}

bool job_scan_gave_up(const struct job_scan *scan)
{
    return scan->segments >= SCAN_SEGMENTS && scan->below > scan->from;
}
