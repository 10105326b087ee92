/* POST /api/v1/queues/:queue/erase. SQL chooses the steps (sql/functions/erase/README.md).
 *
 * The call asks for a plan, erases its queue and the plan's readers in turn, and asks again,
 * because a reader may have come meanwhile. It answers once a plan adds none.
 *
 * The partition is in the body, so its name reaches no access log and may have any form. */
#include "worker/control/erase.h"

#include "fcgi/request_input.h"
#include "shm/spool_order.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/admission/admission.h"
#include "worker/append/push_prepare.h"
#include "worker/call/report.h"
#include "worker/control/erase_plan.h"
#include "worker/control/removal.h"
#include "worker/wait/wake.h"

PG_STATEMENT(plan_statement, "erase_plan",
             "select name, reason from queen.erase_readers_v1($1, $2, $3)", PG_TEXT, PG_TEXT,
             PG_BOOL);

PG_STATEMENT(step_statement, "partition_erase",
             "select state, counts, counted, queue_exists"
             " from queen.partition_erase_v1($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_BOOL, PG_TEXT);
enum { STEP_STATE, STEP_COUNTS, STEP_COUNTED, STEP_QUEUE_EXISTS };

enum { QUEUE, PARTITION, STATE }; /* places in call.text */

struct erase {
    struct report report;
    bool dry_run, force, override;
    struct erase_target named;    /* the queue of the call; its readers follow */
    struct erase_target *current; /* NULL before the first step */
    struct audit *audit;          /* of the current target */
    struct push_gate gate; /* for this host's spool, which would create the partition again */
};

static struct erase *erase_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct erase, report.call);
}

static void plan_build(struct pg_job *job, struct pg_params *params)
{
    struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[QUEUE]);
    pg_param_text(params, call->text[PARTITION]);
    pg_param_bool(params, erase_of(call)->override);
}

static void step_build(struct pg_job *job, struct pg_params *params)
{
    struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, erase_of(call)->current->queue);
    pg_param_text(params, call->text[PARTITION]);
    pg_param_bool(params, erase_of(call)->dry_run);
    pg_param_text(params, call->text[STATE]);
}

static int erase_refuse(const PGresult *plan, const char *outcome, struct buf *body)
{
    struct buf text = {0};
    buf_printf(&text, "%s copies may stay in ", outcome);
    erase_plan_describe_left(plan, true, &text);
    BUF_PUT_LITERAL(&text, "; add force to erase the rest and leave those");
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, buf_slice(&text));
    BUF_PUT_LITERAL(body, ",\"code\":\"has_readers\"");
    erase_plan_write_left(plan, body);
    buf_putc(body, '}');
    buf_free(&text);
    return 409;
}

/* A warning is short and in ASCII, so the body has the names too. */
static void erase_warn(const struct erase *erase, const PGresult *plan)
{
    struct buf names = {0};
    erase_plan_describe_left(plan, false, &names);
    request_warn(erase->report.call.r, "%scopies may stay in %.*s",
                 erase->force ? "" : "the erase needs force, because ",
                 SLICE_ARGS(buf_slice(&names)));
    buf_free(&names);
}

static void erase_write_readers(const struct erase_target *readers, struct buf *body)
{
    for (const struct erase_target *reader = readers; reader != NULL; reader = reader->next) {
        buf_put_slice(body, slice_of(reader == readers ? ",\"erasedReaders\":[" : ","));
        BUF_PUT_LITERAL(body, "{\"queue\":");
        json_write_string(body, scope_plain_name(reader->queue));
        buf_printf(body, ",\"counts\":%.*s}", SLICE_WHOLE(reader->counts));
    }
    if (readers != NULL)
        buf_putc(body, ']');
}

static int erase_finish(struct erase *erase, const PGresult *plan, struct buf *body)
{
    struct admin_call *call = &erase->report.call;
    bool is_complete = erase_plan_is_complete(plan);
    audit_field(call->audit, "complete", slice_of(is_complete ? "true" : "false"));
    audit_done(call->audit, 0);
    if (!is_complete && !erase->force && !erase->dry_run)
        return erase_refuse(plan, "the partition was erased, but its readers changed, and", body);
    if (!is_complete)
        erase_warn(erase, plan);
    BUF_PUT_LITERAL(body, "{\"success\":true,\"dryRun\":");
    json_write_bool(body, erase->dry_run);
    BUF_PUT_LITERAL(body, ",\"queue\":");
    json_write_string(body, scope_plain_name(call->text[QUEUE]));
    BUF_PUT_LITERAL(body, ",\"partition\":");
    json_write_string(body, call->text[PARTITION]);
    BUF_PUT_LITERAL(body, ",\"counts\":");
    buf_put_slice(body, erase->named.counts);
    BUF_PUT_LITERAL(body, ",\"complete\":");
    json_write_bool(body, is_complete);
    erase_write_readers(erase->named.next, body);
    erase_plan_write_left(plan, body);
    buf_putc(body, '}');
    return 200;
}

static int step_render(struct admin_call *call, const PGresult *r, struct buf *body);

static void erase_enter(struct erase *erase, struct erase_target *target)
{
    struct admin_call *call = &erase->report.call;
    erase->current = target;
    erase->audit = call->audit;
    if (target != &erase->named && !erase->dry_run)
        erase->audit = AUDIT_BEGIN(call, "partition.erase", {"queue", target->queue},
                                   {"partition", call->text[PARTITION]},
                                   {"source", scope_plain_name(call->text[QUEUE])});
    call->text[STATE] = SLICE_LITERAL("");
    call->pg.job.deadline_ms = worker_deadline_ms(call->w);
    admin_call_next(call, &step_statement, step_build, step_render);
}

static int plan_render(struct admin_call *call, const PGresult *plan, struct buf *body)
{
    struct erase *erase = erase_of(call);
    bool has_begun = erase->current != NULL;
    if (!has_begun && !erase->force && !erase->dry_run && !erase_plan_is_complete(plan))
        return erase_refuse(plan, "nothing was erased, because", body);
    struct erase_target *added = erase_plan_extend(plan, &erase->named, request_arena(call->r));
    if (has_begun && added == NULL)
        return erase_finish(erase, plan, body);
    erase_enter(erase, has_begun ? added : &erase->named);
    return 0;
}

static int step_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    struct erase *erase = erase_of(call);
    struct erase_target *target = erase->current;
    struct arena *arena = request_arena(call->r);
    audit_step(erase->audit, pg_get_int8(r, 0, STEP_COUNTED));
    if (!pg_is_null(r, 0, STEP_STATE)) {
        call->text[STATE] = arena_copy(arena, pg_get_bytes(r, 0, STEP_STATE));
        admin_call_step(call);
        return 0;
    }
    target->counts = arena_copy(arena, pg_get_bytes(r, 0, STEP_COUNTS));
    if (!erase->dry_run) /* leases have ended */
        wake_send(call->w, table_hash(target->queue, (struct slice){0}), 0, 0);
    if (target != &erase->named)
        audit_done(erase->audit, 0);
    else if (!pg_get_bool(r, 0, STEP_QUEUE_EXISTS))
        request_warn(call->r, "the queue does not exist; check its name");
    if (target->next != NULL)
        erase_enter(erase, target->next);
    else
        admin_call_next(call, &plan_statement, plan_build, plan_render);
    return 0;
}

static void erase_start(struct erase *erase)
{
    struct admin_call *call = &erase->report.call;
    call->render = plan_render;
    erase->named.queue = call->text[QUEUE];
    if (erase->dry_run)
        call->fail = removal_fail_dry_run;
    else
        call->audit = AUDIT_BEGIN(call, "partition.erase", {"queue", call->text[QUEUE]},
                                  {"partition", call->text[PARTITION]},
                                  {"force", slice_of(erase->force ? "true" : "false")});
    admin_call_start(call);
}

static void spool_wait_done(struct push_gate *gate, enum push_gate_result result)
{
    if (result == GATE_OPEN) {
        erase_start(TABLE_OWNER(gate, struct erase, gate));
        return;
    }
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"timeout: %s%s, so nothing was erased\",\"code\":\"timeout\"}",
               GATE_TIMEOUT_TEXT, result == GATE_MAINTENANCE ? " until maintenance ends" : "");
    request_answer(gate->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

static bool erase_read(struct request *r, struct erase *erase, struct slice *partition,
                       struct err *err)
{
    struct json_value name, dry_run, force, override;
    const struct json_field fields[] = {
        {"partition", &name}, {"dryRun", &dry_run}, {"force", &force}, {"override", &override}};
    return json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) &&
           removal_read_dry_run(dry_run, &erase->dry_run, err) &&
           removal_read_partition(name, request_arena(r), partition, err) &&
           json_field_bool(force, "force", &erase->force, err) &&
           json_field_bool(override, "override", &erase->override, err);
}

void erase_handle(const struct route_call *c)
{
    struct err err;
    struct slice partition = {0};
    struct erase *erase = arena_zarray(request_arena(c->r), 1, sizeof *erase);
    struct admin_call *call = &erase->report.call;
    if (!removal_screen_input(
            c->r, "nothing was erased; the body takes partition, force, override and dryRun"))
        return;
    if (!erase_read(c->r, erase, &partition, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    admin_call_init(call, c->w, c->r, &plan_statement, plan_build);
    if (!report_queue(&erase->report, QUEUE, c->names[0]) ||
        !report_name(&erase->report, PARTITION, "partition", partition))
        return;
    erase->gate.stamp = spool_order_pending(c->w->shm, call->text[QUEUE], call->text[PARTITION]);
    if (erase->gate.stamp == 0)
        erase_start(erase);
    else
        push_gate_wait(&erase->gate, c->w, c->r, admission_deadline_ms(c->r), spool_wait_done);
}
