/* POST /api/v1/queues/:queue/truncate. SQL chooses the steps, and this file splits the segments
 * that SQL cannot read (sql/functions/truncate/README.md). */
#include "worker/control/truncate.h"

#include "base/logger.h"
#include "log/partition_number.h"
#include "log/segment.h"
#include "wire/json_field.h"
#include "worker/access/audit.h"
#include "worker/call/report.h"
#include "worker/control/removal.h"
#include "worker/wait/wake.h"

#include <stdio.h>

PG_STATEMENT(truncate_statement, "partition_truncate",
             "select status, answer, case when coalesce(part.place, 1) = 1 then state end,"
             " deleted, part.blob, part.frames, is_copy"
             " from queen.truncate_step_v1($1, $2, $3, $4::jsonb, $5, $6, $7) as step"
             " left join unnest(step.blobs, step.frames)"
             " with ordinality as part (blob, frames, place) on true",
             PG_TEXT, PG_TEXT, PG_INT8, PG_TEXT, PG_TEXT, PG_BYTEA_ARRAY, PG_BYTEA);
enum { STEP_STATUS, STEP_ANSWER, STEP_STATE, STEP_DELETED, STEP_BLOB, STEP_FRAMES, STEP_IS_COPY };

/* Places in call.text. HEADS holds an array of slices, one for each blob of the last step. */
enum { QUEUE, PARTITION, OPTIONS, STATE, HEADS, REST };
enum { BEFORE_OFFSET }; /* in call.number */

#define OFFSET_MAX ((INT64_C(1) << 53) - 1)

struct truncation {
    struct slice partition;
    struct slice partition_id; /* a valid UUID, or empty */
    int64_t before_offset;
    bool force, dry_run, override;
};

static void truncate_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[QUEUE]);
    pg_param_text(params, call->text[PARTITION]);
    pg_param_int8(params, call->number[BEFORE_OFFSET]);
    pg_param_text(params, call->text[OPTIONS]);
    pg_param_text(params, call->text[STATE]);
    const struct slice *heads = (const void *)call->text[HEADS].p;
    PG_ARRAY_IF(params, PG_BYTEA, call->text[HEADS].n / sizeof *heads, heads[i].n > 0, heads[i]);
    if (call->text[REST].n > 0)
        pg_param_bytea(params, call->text[REST]);
    else
        pg_param_null(params);
}

/* Splits the blob of a row. False if it is the boundary segment, and is damaged. */
static bool truncate_split_row(struct admin_call *call, const PGresult *r, int row,
                               struct slice *kept_head)
{
    struct buf head = {0}, rest = {0};
    struct err err = {"it has too few frames"};
    bool is_copy = pg_get_bool(r, row, STEP_IS_COPY);
    bool is_split =
        segment_split(call->w->packer, call->w->unpacker, pg_get_bytes(r, row, STEP_BLOB),
                      pg_get_int8(r, row, STEP_FRAMES), &head, &rest, &err) &&
        (is_copy || rest.n > 0);
    if (is_split) {
        *kept_head = arena_copy(request_arena(call->r), buf_slice(&head));
        call->text[REST] = arena_copy(request_arena(call->r), buf_slice(&rest));
    } else {
        logger_error("truncate", "cannot split a segment: %s", err.text);
    }
    buf_free(&head);
    buf_free(&rest);
    return is_split || is_copy;
}

/* Prepares the parts for the next step. False if the boundary segment is damaged. */
static bool truncate_split(struct admin_call *call, const PGresult *r)
{
    call->text[HEADS] = call->text[REST] = (struct slice){0};
    if (pg_is_null(r, 0, STEP_BLOB))
        return true;
    size_t count = (size_t)PQntuples(r);
    struct slice *heads = arena_zarray(request_arena(call->r), count, sizeof *heads);
    call->text[HEADS] = (struct slice){(const char *)heads, count * sizeof *heads};
    for (size_t i = 0; i < count; i++)
        if (!truncate_split_row(call, r, (int)i, &heads[i]))
            return false;
    return true;
}

static int truncate_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    int64_t deleted = pg_get_int8(r, 0, STEP_DELETED);
    if (deleted > 0 && call->audit != NULL) {
        audit_step(call->audit, deleted);
        /* A retry's pause or a lease may have ended with its message. */
        wake_send(call->w, table_hash(call->text[QUEUE], (struct slice){0}), 0, 0);
    }
    if (!pg_is_null(r, 0, STEP_STATUS)) {
        int status = pg_get_int4(r, 0, STEP_STATUS);
        if (status == 200)
            audit_done(call->audit, 0);
        buf_put_slice(body, pg_get_bytes(r, 0, STEP_ANSWER));
        return status;
    }
    if (!truncate_split(call, r)) {
        BUF_PUT_LITERAL(body, "{\"error\":\"the segment that holds beforeOffset is damaged, so only"
                              " those before it were deleted; truncate beyond it\"}");
        return 500;
    }
    call->text[STATE] = arena_copy(request_arena(call->r), pg_get_bytes(r, 0, STEP_STATE));
    admin_call_step(call);
    return 0;
}

static bool truncate_read_id(struct json_value field, struct arena *arena, struct slice *id,
                             struct err *err)
{
    struct uuid parsed;
    if (!json_present(field))
        return true;
    if (field.type != JSON_STRING || !json_field_string(field, "partitionId", arena, id, err) ||
        !partition_id_read(*id, &parsed))
        return err_set(err, "partitionId must be a UUID");
    char *text = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(&parsed, text);
    *id = (struct slice){text, UUID_TEXT_SIZE};
    return true;
}

static bool truncate_read(struct request *r, struct truncation *out, struct err *err)
{
    struct json_value partition, before, id, force, dry_run, override;
    const struct json_field fields[] = {{"partition", &partition}, {"beforeOffset", &before},
                                        {"partitionId", &id},      {"force", &force},
                                        {"dryRun", &dry_run},      {"override", &override}};
    if (!json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) ||
        !removal_read_dry_run(dry_run, &out->dry_run, err) ||
        !removal_read_partition(partition, request_arena(r), &out->partition, err))
        return false;
    if (!json_present(before))
        return err_set(err, "beforeOffset is required: the first offset that stays");
    return json_field_range(before, "beforeOffset", 0, OFFSET_MAX, &out->before_offset, err) &&
           truncate_read_id(id, request_arena(r), &out->partition_id, err) &&
           json_field_bool(force, "force", &out->force, err) &&
           json_field_bool(override, "override", &out->override, err);
}

static struct slice truncate_options(const struct truncation *truncation, struct arena *arena)
{
    struct buf json = {0};
    buf_printf(&json, "{\"force\":%s,\"dryRun\":%s,\"override\":%s",
               truncation->force ? "true" : "false", truncation->dry_run ? "true" : "false",
               truncation->override ? "true" : "false");
    if (truncation->partition_id.n > 0)
        buf_printf(&json, ",\"partitionId\":\"%.*s\"", SLICE_ARGS(truncation->partition_id));
    buf_putc(&json, '}');
    struct slice text = arena_copy(arena, buf_slice(&json));
    buf_free(&json);
    return text;
}

static void truncate_audit(struct admin_call *call, const struct truncation *truncation)
{
    enum { DIGITS_SIZE = 21 };
    char *offset = arena_alloc(request_arena(call->r), DIGITS_SIZE);
    (void)snprintf(offset, DIGITS_SIZE, "%lld", (long long)truncation->before_offset);
    call->audit =
        AUDIT_BEGIN(call, "partition.truncate", {"queue", call->text[QUEUE]},
                    {"partition", call->text[PARTITION]}, {"before_offset", slice_of(offset)},
                    {"force", slice_of(truncation->force ? "true" : "false")});
}

void truncate_handle(const struct route_call *c)
{
    struct truncation truncation = {0};
    struct err err;
    if (!removal_screen_input(c->r, "nothing was deleted; the body takes partition, beforeOffset, "
                                    "partitionId, force, override and dryRun"))
        return;
    if (!truncate_read(c->r, &truncation, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    struct report *report = report_new(c->w, c->r, &truncate_statement);
    struct admin_call *call = &report->call;
    if (!report_queue(report, QUEUE, c->names[0]) ||
        !report_name(report, PARTITION, "partition", truncation.partition))
        return;
    call->text[OPTIONS] = truncate_options(&truncation, request_arena(c->r));
    call->number[BEFORE_OFFSET] = truncation.before_offset;
    call->pg.job.build = truncate_build;
    call->render = truncate_render;
    if (truncation.dry_run)
        call->fail = removal_fail_dry_run;
    else
        truncate_audit(call, &truncation);
    report_start(report);
}
