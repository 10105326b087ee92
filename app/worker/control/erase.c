/* POST /api/v1/queues/:queue/erase. SQL chooses the steps (sql/functions/erase/README.md).
 *
 * The partition is in the body, so its name reaches no access log and may have any form. */
#include "worker/control/erase.h"

#include "fcgi/request_input.h"
#include "shm/spool_order.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/admission/admission.h"
#include "worker/call/report.h"
#include "worker/control/removal.h"
#include "worker/push/push_gate.h"
#include "worker/wait/wake.h"

PG_STATEMENT(erase_statement, "partition_erase",
             "select state, counts, counted, queue_exists, names, hidden"
             " from queen.partition_erase_v1($1, $2, $3 <> 0, $4),"
             " queen.erase_readers_v1(case when state is null then $1 end)",
             PG_TEXT, PG_TEXT, PG_INT4, PG_TEXT);
enum { ERASE_STATE, ERASE_COUNTS, ERASE_COUNTED, ERASE_QUEUE_EXISTS, ERASE_READERS, ERASE_HIDDEN };

enum { QUEUE, PARTITION, STATE }; /* places in call.text */
enum { DRY_RUN };                 /* in call.number */

/* The erase waits for this host's spool, whose messages would create the partition again. */
struct spool_wait {
    struct push_gate gate;
    struct report *report;
};

/* A warning is short and in ASCII, so the body has the names too. */
static void erase_report_readers(struct request *request, const PGresult *r, struct buf *body)
{
    if (!pg_is_null(r, 0, ERASE_READERS)) {
        struct slice names = pg_get_bytes(r, 0, ERASE_READERS);
        request_warn(request, "reading queues keep their copies, so erase there too: %.*s",
                     SLICE_ARGS(names));
        BUF_PUT_LITERAL(body, ",\"readers\":");
        buf_put_slice(body, names);
    }
    int64_t hidden = pg_get_int8(r, 0, ERASE_HIDDEN);
    if (hidden > 0)
        request_warn(request,
                     "reading queues that the token does not cover keep their copies: %lld",
                     (long long)hidden);
}

static int erase_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    bool dry_run = call->number[DRY_RUN] != 0;
    int64_t counted = pg_get_int8(r, 0, ERASE_COUNTED);
    if (!pg_is_null(r, 0, ERASE_STATE)) {
        audit_step(call->audit, counted);
        call->text[STATE] = arena_copy(request_arena(call->r), pg_get_bytes(r, 0, ERASE_STATE));
        admin_call_step(call);
        return 0;
    }
    audit_done(call->audit, counted);
    if (!dry_run) /* leases have ended */
        wake_send(call->w, table_hash(call->text[QUEUE], (struct slice){0}), 0, 0);
    if (!pg_get_bool(r, 0, ERASE_QUEUE_EXISTS))
        request_warn(call->r, "the queue does not exist; check its name");
    BUF_PUT_LITERAL(body, "{\"success\":true,\"dryRun\":");
    json_write_bool(body, dry_run);
    BUF_PUT_LITERAL(body, ",\"queue\":");
    json_write_string(body, scope_plain_name(call->text[QUEUE]));
    BUF_PUT_LITERAL(body, ",\"partition\":");
    json_write_string(body, call->text[PARTITION]);
    BUF_PUT_LITERAL(body, ",\"counts\":");
    buf_put_slice(body, pg_get_bytes(r, 0, ERASE_COUNTS));
    erase_report_readers(call->r, r, body);
    buf_putc(body, '}');
    return 200;
}

static void erase_start(struct report *report)
{
    struct admin_call *call = &report->call;
    call->render = erase_render;
    if (call->number[DRY_RUN] != 0)
        call->fail = removal_fail_dry_run;
    else
        call->audit = AUDIT_BEGIN(call, "partition.erase", {"queue", call->text[QUEUE]},
                                  {"partition", call->text[PARTITION]});
    report_start(report);
}

static void spool_wait_done(struct push_gate *gate, enum push_gate_result result)
{
    if (result == GATE_OPEN) {
        erase_start(TABLE_OWNER(gate, struct spool_wait, gate)->report);
        return;
    }
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"timeout: %s%s, so nothing was erased\",\"code\":\"timeout\"}",
               GATE_TIMEOUT_TEXT, result == GATE_MAINTENANCE ? " until maintenance ends" : "");
    request_answer(gate->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

static bool erase_read(struct request *r, struct slice *partition, bool *dry_run, struct err *err)
{
    struct json_value name, dry;
    const struct json_field fields[] = {{"partition", &name}, {"dryRun", &dry}};
    return json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) &&
           removal_read_dry_run(dry, dry_run, err) &&
           removal_read_partition(name, request_arena(r), partition, err);
}

void erase_handle(const struct route_call *c)
{
    struct err err;
    struct slice partition = {0};
    bool dry_run = false;
    if (!removal_screen_input(c->r, "nothing was erased; an erase takes partition and dryRun"))
        return;
    if (!erase_read(c->r, &partition, &dry_run, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    struct report *report = report_new(c->w, c->r, &erase_statement);
    struct admin_call *call = &report->call;
    call->number[DRY_RUN] = dry_run;
    if (!report_queue(report, QUEUE, c->names[0]) ||
        !report_name(report, PARTITION, "partition", partition))
        return;
    int64_t stamp = spool_order_pending(c->w->shm, call->text[QUEUE], call->text[PARTITION]);
    if (stamp == 0) {
        erase_start(report);
        return;
    }
    struct spool_wait *wait = arena_alloc(request_arena(c->r), sizeof *wait);
    *wait = (struct spool_wait){.gate.stamp = stamp, .report = report};
    push_gate_wait(&wait->gate, c->w, c->r, admission_deadline_ms(c->r), spool_wait_done);
}
