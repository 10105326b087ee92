/* GET /api/v1/jobs/:queue/:transactionId. An ack wakes nobody, so a call with wait looks again
 * after pauses that grow with its age. */
#include "worker/access/grant_guard.h"
#include "worker/jobs/jobs.h"

#include "fcgi/request_input.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "wire/utf8.h"
#include "worker/jobs/job_find.h"
#include "worker/wait/long_poll.h"

enum { FIRST_PAUSE_MS = 20, PAUSE_SHARE = 4 };

PG_STATEMENT(wait_statement, "job_wait",
             "select source, id, number, p_from, p_since, followed, ended, partition"
             " from queen.job_wait_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13)",
             PG_TEXT, PG_TEXT, PG_BYTEA, PG_TEXT, PG_BYTEA, PG_TEXT, PG_INT8, PG_TEXT, PG_UUID,
             PG_INT8, PG_INT8, PG_INT8, PG_TEXT);
enum { WAIT_FROM = JOB_NUMBER + 1, WAIT_SINCE, WAIT_FOLLOWED, WAIT_ENDED, WAIT_PARTITION };

PG_STATEMENT(pending_statement, "outbox_job",
             "select " FOUND_SQL " from queen.outbox_job_v1($1, $2, $3)", PG_TEXT, PG_TEXT,
             PG_TEXT);

struct job_show {
    struct job_find find;
    struct long_poll poll;
    uint64_t began_ms, until_ms;
    /* What the last look has returned. */
    bool looked;
    struct slice source, group;
    struct uuid id;
    int64_t number, from, since;
};

static void wait_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_show *show = TABLE_OWNER(job, struct job_show, poll.call.pg.job);
    pg_param_text(params, show->find.call.queue);
    pg_param_text(params, show->find.call.asked_group);
    job_find_bind(&show->find, params);
    pg_param_text(params, show->source);
    pg_param_uuid(params, &show->id);
    pg_param_int8(params, show->number);
    pg_param_int8(params, show->from);
    if (show->looked) {
        pg_param_int8(params, show->since);
        pg_param_text(params, show->group);
    } else {
        pg_param_null(params);
        pg_param_null(params);
    }
}

static void show_follow(struct job_show *show, const PGresult *r)
{
    show->source =
        arena_copy(request_arena(show->find.call.admin.r), pg_get_bytes(r, 0, JOB_SOURCE));
    show->id = pg_get_uuid(r, 0, JOB_ID);
    show->number = pg_get_int8(r, 0, JOB_NUMBER);
}

static int wait_render(struct long_poll *poll, const PGresult *r, struct buf *)
{
    struct job_show *show = TABLE_OWNER(poll, struct job_show, poll);
    show_follow(show, r);
    show->looked = true;
    show->from = pg_get_int8(r, 0, WAIT_FROM);
    show->since = pg_get_int8(r, 0, WAIT_SINCE);
    show->group = arena_copy(request_arena(poll->call.r), pg_get_bytes(r, 0, WAIT_FOLLOWED));
    if (!pg_get_bool(r, 0, WAIT_ENDED) && !poll->last) {
        uint64_t pause_ms =
            FIRST_PAUSE_MS + (loop_now_ms(poll->call.w->loop) - show->began_ms) / PAUSE_SHARE;
        poll->again_ms = pause_ms < poll->again_ms ? pause_ms : poll->again_ms;
        return 0;
    }
    if (show->group.n > 0)
        show->find.call.asked_group = show->group;
    if (slice_is(show->source, "cancelled")) {
        show->find.cancelled = &show->id;
    } else if (slice_is(show->source, "log") && !pg_is_null(r, 0, WAIT_PARTITION)) {
        show->find.partition =
            arena_copy(request_arena(poll->call.r), pg_get_bytes(r, 0, WAIT_PARTITION));
        show->find.offset = show->number;
    }
    return LONG_POLL_RESTART;
}

static void wait_ended(struct long_poll *poll)
{
    struct admin_call *admin = &TABLE_OWNER(poll, struct job_show, poll)->find.call.admin;
    admin_call_init(admin, admin->w, admin->r, NULL, NULL);
    admin->pg.job.deadline_ms = worker_deadline_ms(admin->w);
    job_call_resolve(admin);
}

static void wait_start(struct admin_call *admin)
{
    struct job_show *show = TABLE_OWNER(admin, struct job_show, find.call.admin);
    uint64_t now = loop_now_ms(admin->w->loop);
    show->poll = (struct long_poll){.render = wait_render, .restart = wait_ended};
    admin_call_init(&show->poll.call, admin->w, admin->r, &wait_statement, wait_build);
    long_poll_run(&show->poll, show->until_ms > now ? (int64_t)(show->until_ms - now) : 0, NULL, 0);
}

/* The wait was left only for a search of old segments. */
static bool wait_is_interrupted(const struct job_show *show)
{
    return slice_is(show->source, "unhashed") && !show->poll.last;
}

static bool show_missing(struct job_find *find)
{
    struct job_show *show = TABLE_OWNER(find, struct job_show, find);
    if (!wait_is_interrupted(show))
        return false;
    show->source = SLICE_LITERAL("");
    wait_start(&find->call.admin);
    return true;
}

static int show_write(const struct job_find *find, const PGresult *r, struct buf *body)
{
    struct worker *w = find->call.admin.w;
    struct segment_iter segment = {0};
    buf_putc(body, '{');
    job_call_write_names(&find->call, body);
    buf_putc(body, ',');
    job_row_write(w, r, 0, &segment, body);
    job_row_write_stored(w, "progress", pg_get_bytes_or_empty(r, 0, FOUND_PROGRESS), body);
    job_row_write_stored(w, "result", pg_get_bytes_or_empty(r, 0, FOUND_RESULT), body);
    BUF_PUT_LITERAL(body, ",\"resultDropped\":");
    json_write_bool(body,
                    !pg_is_null(r, 0, FOUND_RESULT) && pg_get_bytes(r, 0, FOUND_RESULT).n == 0);
    BUF_PUT_LITERAL(body, ",\"history\":");
    buf_put_slice(body, pg_get_bytes(r, 0, FOUND_HISTORY));
    BUF_PUT_LITERAL(body, ",\"groups\":");
    buf_put_slice(body, pg_get_bytes(r, 0, FOUND_GROUPS));
    buf_putc(body, '}');
    return 200;
}

static int show_found(struct job_find *find, const PGresult *r, struct buf *body)
{
    struct job_show *show = TABLE_OWNER(find, struct job_show, find);
    if (wait_is_interrupted(show)) {
        show_follow(show, r);
        wait_start(&find->call.admin);
        return 0;
    }
    if (!find->call.outbox.drained)
        request_warn(find->call.admin.r, OUTBOX_WAIT_WARNING);
    return show_write(find, r, body);
}

static void pending_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_find *find = TABLE_OWNER(job, struct job_find, call.admin.pg.job);
    struct slice id = find->transaction_id;
    bool may_be_there = find->offset < 0 && find->cancelled == NULL && !find->has_created_at &&
                        utf8_valid(id) && memchr(id.p, '\0', id.n) == NULL;
    pg_param_text(params, find->call.queue);
    pg_param_text(params, may_be_there ? id : SLICE_LITERAL(""));
    pg_param_text(params, find->partition);
}

static int pending_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_find *find = TABLE_OWNER(admin, struct job_find, call.admin);
    if (PQntuples(r) > 0)
        return find->call.ambiguous && !slice_is(pg_get_bytes(r, 0, JOB_SOURCE), "timer")
                   ? job_call_refuse_ambiguous(&find->call, body)
                   : show_write(find, r, body);
    /* The keeper may have moved the job since the search. */
    find->call.outbox.drained = true;
    job_call_resolve(admin);
    return 0;
}

static void show_pending(struct job_call *call)
{
    admin_call_next(&call->admin, &pending_statement, pending_build, pending_render);
}

/* 0 = the call does not wait. */
static int64_t show_read_timeout(const struct settings *s)
{
    struct err err;
    const struct input *input = input_current();
    struct slice sent;
    bool wait = false, has_wait = false;
    int64_t timeout = INT64_MIN;
    if (!uri_param(input->query, "wait", input->arena, &sent, &has_wait, &err) ||
        !uri_param_bool(input->query, "wait", &wait, &err) ||
        !uri_param_int(input->query, "timeout", &timeout, &err))
        input_refuse("%s", err.text);
    if (timeout == INT64_MIN)
        timeout = s->pop_default_timeout_ms < s->pop_max_timeout_ms ? s->pop_default_timeout_ms
                                                                    : s->pop_max_timeout_ms;
    else if (!has_wait) /* a generated client sends its default beside wait=false */
        input_refuse("timeout needs wait=true");
    return wait ? input_cap("timeout", timeout, 0, s->pop_max_timeout_ms) : 0;
}

/* False: refused and answered. */
static bool show_read_cancelled(struct job_show *show, struct json_field field)
{
    struct job_find *find = &show->find;
    struct slice text;
    if (!job_call_read_text(&find->call, field, &text))
        return false;
    if (text.n == 0)
        return true;
    if (find->offset < 0 && uuid_read(text, &show->id)) {
        find->cancelled = &show->id;
        return true;
    }
    request_answer_error(find->call.admin.r, 400, "%s",
                         find->offset >= 0 ? "give either cancelledId or offset"
                                           : "cancelledId must be a UUID");
    return false;
}

void job_handle_get(const struct route_call *c)
{
    if (!grant_guard_admit_consumer(c, QUERY_NAMES("consumerGroup")))
        return;
    struct job_show *show = arena_alloc(request_arena(c->r), sizeof *show);
    *show = (struct job_show){
        .find = {.call.pending = show_pending, .found = show_found, .missing = show_missing},
        .began_ms = loop_now_ms(c->w->loop),
        .source = SLICE_LITERAL(""),
        .from = -1};
    struct json_value unused;
    const struct json_field cancelled = {"cancelledId", &unused};
    if (!job_find_init(&show->find, c, &cancelled, 1) || !show_read_cancelled(show, cancelled))
        return;
    int64_t wait_ms = scope_limit_wait_ms(c->r, show_read_timeout(&c->w->settings));
    if (show->find.has_created_at && (wait_ms > 0 || show->find.cancelled != NULL)) {
        request_answer_error(c->r, 400, "createdAt cannot be combined with wait or cancelledId");
        return;
    }
    show->until_ms = show->began_ms + (uint64_t)wait_ms;
    if (show->until_ms > show->began_ms && show->find.cancelled == NULL)
        outbox_wait_run(&show->find.call.outbox, &show->find.call.admin, wait_start);
    else
        job_call_resolve(&show->find.call.admin);
}
