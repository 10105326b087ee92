/* A change is stored, waits until every worker has it, and is then answered. A suspension is the
 * block of a tenant's empty sub. */
#include "worker/control/blocks.h"

#include "base/named_timer.h"
#include "wire/json_field.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/admission/admission.h"
#include "worker/call/report.h"
#include "worker/control/block_delayed.h"
#include "worker/core/listing.h"
#include "worker/core/queue_list.h"

enum { TTL_MAX_S = 315360000, REASON_MAX_BYTES = 1024, PAGE_ROWS = 100 };

PG_STATEMENT(list_statement, "blocks_page", "select queen.blocks_page_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);
PG_STATEMENT(suspensions_statement, "suspensions", "select queen.suspensions_v1()");
PG_STATEMENT(put_statement, "block_put", "select queen.block_put_v1($1, $2, $3, $4, $5)", PG_UUID,
             PG_TEXT, PG_INT8, PG_TEXT, PG_TEXT);
PG_STATEMENT(delete_statement, "block_delete", "select queen.block_delete_v1($1, $2)", PG_UUID,
             PG_TEXT);

/* In the request's arena. */
struct change {
    struct admin_call call;
    struct uuid tenant;
    struct slice sub, reason;
    int64_t ttl_s;       /* 0 = it lasts */
    struct slice answer; /* an object without its closing brace */
    struct loop_timer timer;
    struct block_delayed delayed;
    bool counts_delayed;
};

static void change_build(struct pg_job *job, struct pg_params *params)
{
    const struct change *change = TABLE_OWNER(job, struct change, call.pg.job);
    pg_param_uuid(params, &change->tenant);
    pg_param_text(params, change->sub);
    if (job->statement == &delete_statement)
        return;
    pg_param_int8(params, change->ttl_s);
    pg_param_text(params, change->reason);
    pg_param_text(params, scope_subject(change->call.r));
}

static void change_answer(struct change *change)
{
    struct buf body = {0};
    buf_put_slice(&body, change->answer);
    if (change->counts_delayed)
        block_delayed_write(&change->delayed, &body);
    buf_putc(&body, '}');
    admin_call_answer(&change->call, 200, &body);
}

static void change_counted(struct block_delayed *delayed)
{
    change_answer(TABLE_OWNER(delayed, struct change, delayed));
}

/* Only now can the subject add no more delayed messages. */
static void change_known(struct loop_timer *timer)
{
    struct change *change = TABLE_OWNER(timer, struct change, timer);
    if (change->counts_delayed)
        block_delayed_run(&change->delayed, change->call.w, change->call.r, change->sub,
                          change_counted);
    else
        change_answer(change);
}

static int change_await(struct change *change, struct slice answer)
{
    struct admin_call *call = &change->call;
    change->answer = arena_copy(request_arena(call->r), answer);
    change->timer.fire = change_known;
    admission_rest(call->r);
    queue_lists_refresh(call->w);
    /* One more, because the clock rounds down. */
    uint64_t wait_ms = named_timer_ms("queue-confirm", QUEUE_LIST_TRUST_MS) + 1;
    loop_timer_set(call->w->loop, &change->timer, loop_now_ms(call->w->loop) + wait_ms);
    return 0;
}

static int put_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    struct slice block = pg_get_bytes(r, 0, 0);
    audit_done(call->audit, 1);
    return change_await(TABLE_OWNER(call, struct change, call),
                        (struct slice){block.p, block.n - 1});
}

static int delete_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    /* An unsettled try may have made the change. */
    bool is_removed = pg_get_bool(r, 0, 0) || call->pg.unsettled;
    audit_done(call->audit, is_removed);
    return change_await(TABLE_OWNER(call, struct change, call),
                        slice_of(is_removed ? "{\"removed\":true" : "{\"removed\":false"));
}

static struct change *change_new(const struct route_call *c)
{
    struct change *change = arena_alloc(request_arena(c->r), sizeof *change);
    *change = (struct change){.tenant = *scope_tenant(scope_of(c->r)),
                              .sub = SLICE_LITERAL(""),
                              .reason = SLICE_LITERAL("")};
    return change;
}

static void change_start(struct change *change, const struct route_call *c, bool adds,
                         const char *action, struct logger_field target)
{
    struct admin_call *call = &change->call;
    admin_call_init(call, c->w, c->r, adds ? &put_statement : &delete_statement, change_build);
    call->render = adds ? put_render : delete_render;
    call->audit = audit_open(c->r, &call->pg, action, true, &target, 1);
    admin_call_start(call);
}

static bool change_read_reason(struct change *change, struct request *r, struct json_value reason,
                               struct err *err)
{
    return json_field_text(reason, "reason", request_arena(r), &change->reason, err) &&
           (change->reason.n <= REASON_MAX_BYTES ||
            err_set(err, "reason has %zu bytes, the limit is %d", change->reason.n,
                    REASON_MAX_BYTES));
}

static bool block_read(struct change *change, struct request *r, struct err *err)
{
    struct json_value sub, ttl, reason, cancel, after;
    const struct json_field fields[] = {{"sub", &sub},
                                        {"ttlSeconds", &ttl},
                                        {"reason", &reason},
                                        {"cancelDelayed", &cancel},
                                        {"after", &after}};
    return json_field_body(request_body(r), JSON_FIELDS(fields), err) &&
           json_field_text(sub, "sub", request_arena(r), &change->sub, err) &&
           name_check("sub", change->sub, err) == 0 &&
           json_field_range(ttl, "ttlSeconds", 1, TTL_MAX_S, &change->ttl_s, err) &&
           change_read_reason(change, r, reason, err) &&
           block_delayed_read(&change->delayed, r, cancel, after, err);
}

void blocks_handle_add(const struct route_call *c)
{
    struct err err;
    struct change *change = change_new(c);
    change->counts_delayed = true;
    if (!block_read(change, c->r, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
    } else if (c->w->gate == NULL) {
        (void)err_set(&err, "authentication is off, so no token of \"%.*s\" would be stopped",
                      INPUT_QUOTE(change->sub));
        admin_answer_coded(c->r, 409, "tokens_off", err.text);
    } else if (slice_equal(change->sub, c->caller->name)) {
        admin_answer_coded(c->r, 409, "own_subject",
                           "this token could not undo its own block; use one with another sub");
    } else {
        change_start(change, c, true, "block.add", (struct logger_field){"sub", change->sub});
    }
}

void blocks_handle_delete(const struct route_call *c)
{
    struct err err;
    struct change *change = change_new(c);
    if (!uri_param_text(input_current()->query, "sub", request_arena(c->r), &change->sub, &err) ||
        name_check("sub", change->sub, &err) != 0)
        request_answer_error(c->r, 400, "%s", err.text);
    else
        change_start(change, c, false, "block.remove", (struct logger_field){"sub", change->sub});
}

void blocks_handle_list(const struct route_call *c)
{
    static const char *const names[] = {"search"};
    struct report *report = report_new(c->w, c->r, &list_statement);
    if (report_query(report, names, 1, 0) && report_page(report, PAGE_ROWS, LISTING_MAX_LIMIT, 0))
        report_start(report);
}

static bool suspension_read(struct change *change, struct request *r, struct slice *tenant_text,
                            bool *suspends, struct err *err)
{
    struct json_value tenant, suspended, reason;
    const struct json_field fields[] = {
        {"tenant", &tenant}, {"suspended", &suspended}, {"reason", &reason}};
    return json_field_body(request_body(r), JSON_FIELDS(fields), err) &&
           json_field_text(tenant, "tenant", request_arena(r), tenant_text, err) &&
           (uuid_read(*tenant_text, &change->tenant) || err_set(err, "tenant must be a UUID")) &&
           (json_present(suspended) || err_set(err, "suspended (boolean) is required")) &&
           json_field_bool(suspended, "suspended", suspends, err) &&
           change_read_reason(change, r, reason, err);
}

void suspensions_handle_set(const struct route_call *c)
{
    struct err err;
    struct change *change = change_new(c);
    struct logger_field target = {.name = "of_tenant"};
    bool suspends = false;
    if (!suspension_read(change, c->r, &target.value, &suspends, &err))
        request_answer_error(c->r, 400, "bad body: %s", err.text);
    else if (suspends && !settings_have_tenants(&c->w->settings))
        admin_answer_coded(c->r, 409, "tenants_off",
                           "tenants are off; set JWT_TENANT_CLAIM or QUEEN_TENANCY_HEADER");
    else
        change_start(change, c, suspends, suspends ? "tenant.suspend" : "tenant.resume", target);
}

void suspensions_handle_list(const struct route_call *c)
{
    report_start(report_new(c->w, c->r, &suspensions_statement));
}
