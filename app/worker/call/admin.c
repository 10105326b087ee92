/* Calls that are one statement. */
#include "worker/call/admin.h"

#include "base/logger.h"
#include "fcgi/request_input.h"
#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"

void admin_call_init(struct admin_call *call, struct worker *w, struct request *r,
                     const struct pg_statement *statement,
                     void (*build)(struct pg_job *, struct pg_params *))
{
    call->w = w;
    call->r = r;
    admission_call_init(r, &call->pg);
    call->pg.job.statement = statement;
    call->pg.job.build = build;
}

struct admin_call *admin_call_new(struct worker *w, struct request *r,
                                  const struct pg_statement *statement,
                                  void (*build)(struct pg_job *, struct pg_params *))
{
    struct admin_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(call, w, r, statement, build);
    return call;
}

void admin_answer_away(struct request *r)
{
    request_answer_unavailable(r, "timeout", "the database is not available");
}

void admin_answer_unknown(struct request *r)
{
    if (slice_is(request_head(r)->method, "GET"))
        request_answer_unavailable(r, "timeout", "the database did not answer in time");
    else
        request_answer_unavailable(r, "outcome_unknown",
                                   "the change may or may not have applied; send it again");
}

/* The option that a refusal names with its first word, for `"invalid"` (contract 2, section 1). */
static struct slice admin_invalid_option(const char *text)
{
    static const char prefix[] = "retentionSinkHold";
    if (strncmp(text, prefix, sizeof prefix - 1) != 0)
        return (struct slice){0};
    return (struct slice){text, strcspn(text, " :")};
}

void admin_answer_coded(struct request *r, int status, const char *code, const char *text)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"error\":");
    json_write_string(&body, slice_of(text));
    buf_printf(&body, ",\"code\":\"%s\"}", code);
    request_answer(r, status, NULL, (struct slice){0}, &body);
}

static const struct {
    const char *sqlstate;
    int status;
    const char *code;
} coded_refusals[] = {
    {SQLSTATE_SOURCE_NOT_FOUND, 400, "source_not_found"},
    {SQLSTATE_BAD_SOURCE, 400, "bad_source"},
    {SQLSTATE_ROUTE_LOOP, 400, "route_loop"},
    {SQLSTATE_TOO_MANY_READERS, 400, "too_many_readers"},
    {SQLSTATE_BAD_WHERE, 400, "bad_where"},
    {SQLSTATE_SOURCE_FORBIDDEN, 403, "forbidden"},
    {SQLSTATE_HAS_READERS, 409, "has_readers"},
    {SQLSTATE_QUEUE_NOT_FOUND, 400, "queue_not_found"},
    {SQLSTATE_WHERE_MISMATCH, 400, "where_mismatch"},
    {SQLSTATE_IGNORED_INPUT, 400, "ignored_input"},
    {SQLSTATE_DELETES_UNREAD, 403, "forbidden"},
};

const char *admin_refusal_code(const char *sqlstate)
{
    for (size_t i = 0; i < sizeof coded_refusals / sizeof *coded_refusals; i++)
        if (strcmp(sqlstate, coded_refusals[i].sqlstate) == 0)
            return coded_refusals[i].code;
    return NULL;
}

static void admin_refused(struct admin_call *call, const struct pg_outcome *outcome)
{
    for (size_t i = 0; i < sizeof coded_refusals / sizeof *coded_refusals; i++) {
        if (strcmp(outcome->sqlstate, coded_refusals[i].sqlstate) != 0)
            continue;
        admin_answer_coded(call->r, coded_refusals[i].status, coded_refusals[i].code,
                           outcome->text);
        return;
    }
    if (strcmp(outcome->sqlstate, "54000") == 0) { /* more than an answer may have */
        request_answer_error(call->r, 413, "%s", outcome->text);
        return;
    }
    if (strcmp(outcome->sqlstate, "42710") == 0) { /* what was to be created exists */
        request_answer_error(call->r, 409, "%s", outcome->text);
        return;
    }
    if (memcmp(outcome->sqlstate, "22", 2) != 0) {
        logger_error("admin", "statement %s failed: %s %s", call->pg.job.statement->name,
                     outcome->sqlstate, outcome->text);
        request_answer_error(call->r, 500, "database error %s", outcome->sqlstate);
        return;
    }
    if (memcmp(outcome->sqlstate, "22P", 3) == 0 || strcmp(outcome->sqlstate, "22003") == 0) {
        /* PostgreSQL's own text about a JSON that is none for it. */
        request_answer_error(call->r, 400, "bad body: %s", outcome->text);
        return;
    }
    struct buf body = {0};
    struct slice invalid = admin_invalid_option(outcome->text);
    BUF_PUT_LITERAL(&body, "{\"error\":");
    json_write_string(&body, slice_of(outcome->text));
    if (invalid.n > 0) {
        BUF_PUT_LITERAL(&body, ",\"invalid\":");
        json_write_string(&body, invalid);
    }
    buf_putc(&body, '}');
    request_answer(call->r, 400, NULL, (struct slice){0}, &body);
}

void admin_call_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    bool may_have_changed = call->pg.unsettled || call->midway;
    if (storage_stopped(call->w, outcome, may_have_changed))
        storage_answer_full(call->r);
    else if (may_have_changed)
        admin_answer_unknown(call->r);
    else if (outcome->status != PG_REFUSED)
        admin_answer_away(call->r);
    else
        admin_refused(call, outcome);
}

void admin_call_answer(struct admin_call *call, int status, struct buf *body)
{
    struct buf taken = *body; /* it may be in the request's arena, which the answer frees */
    *body = (struct buf){0};
    if (call->answer != NULL)
        call->answer(call, status, &taken);
    else
        request_answer(call->r, status, NULL, call->headers, &taken);
    buf_free(&taken);
}

static void admin_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    if (outcome->status == PG_DONE) {
        struct buf body = {0};
        int status = call->render(call, outcome->result, &body);
        if (status != 0)
            admin_call_answer(call, status, &body);
        else
            buf_free(&body);
        return;
    }
    if (call->fail != NULL)
        call->fail(call, outcome);
    else
        admin_call_fail(call, outcome);
}

void admin_call_start(struct admin_call *call)
{
    if (request_input_accept(call->r))
        pg_call_run(&call->pg, call->pg.job.statement, call->pg.job.build, admin_done);
}

void admin_call_next(struct admin_call *call, const struct pg_statement *statement,
                     void (*build)(struct pg_job *, struct pg_params *),
                     int (*render)(struct admin_call *, const PGresult *, struct buf *))
{
    call->pg.unsettled = false;
    call->pg.job.statement = statement;
    call->pg.job.build = build;
    call->render = render;
    admin_call_start(call);
}

void admin_call_step(struct admin_call *call)
{
    call->midway = true;
    call->pg.job.deadline_ms = worker_deadline_ms(call->w);
    admin_call_next(call, call->pg.job.statement, call->pg.job.build, call->render);
}

int64_t admin_call_page_bytes(const struct admin_call *call)
{
    return call->is_large ? INT64_MAX : ANSWER_LARGE_BYTES;
}

static void admin_call_run_large(struct request *r)
{
    struct admin_call *call = request_state(r);
    call->is_large = true;
    admin_call_init(call, call->w, r, call->pg.job.statement, call->pg.job.build);
    admin_call_start(call);
}

bool admin_call_page_waits(struct admin_call *call, const PGresult *r, int column)
{
    if (PQntuples(r) == 0 || !pg_get_bool(r, 0, column))
        return false;
    request_set_state(call->r, call);
    admission_change(call->r, WORK_LARGE_PAGE, admin_call_run_large);
    return true;
}
