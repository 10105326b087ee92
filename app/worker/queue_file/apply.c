/* Applies a queue file or definitions, in three statements. The first checks the options, which say
 * whose payloads to encrypt. The second reads the stored schedules, which only a worker can
 * compare. The third makes every change, so a failure at any point leaves all of them or none. */
#include "worker/queue_file/queue_file.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "log/cipher.h"
#include "pg/sqlstate.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/gate.h"
#include "worker/access/key_guard.h"
#include "worker/admission/message_rate.h"
#include "worker/call/confirm.h"
#include "worker/control/reader_options.h"
#include "worker/core/listing.h"
#include "worker/queue_file/contents.h"
#include "worker/queue_file/doubts.h"
#include "worker/queue_file/filters.h"
#include "worker/timers/timer_ops.h"
#include "worker/wait/wake.h"
#include "worker/workers/workers.h"

#define UPTIME_MAX_MS INT64_C(1000000000000)

/* stays: when the stored encryption outlasts the options. */
#define CHECK_SQL(stays)                                                                           \
    "select (given.wanted or " stays " and"                                                        \
    " (select q.encryption_enabled from queen.queues q where q.name = u.name)) is true,"           \
    " clock_timestamp() from unnest($1, $2) as u (name, options), cast("                           \
    "queen.queue_file_options_v1(u.name, u.options) -> 'encryptionEnabled' as boolean)"            \
    " as given (wanted)"

PG_STATEMENT(check_statement, "apply_check", CHECK_SQL("given.wanted is null"), PG_TEXT_ARRAY,
             PG_TEXT_ARRAY);
enum { CHECK_ENCRYPTED, CHECK_NOW };

PG_STATEMENT(look_statement, "apply_look",
             "select " SCHEDULE_COLUMNS " from (select (schedule).* from queen.queues_export_v1($1)"
             " where options is null) as s",
             PG_TEXT_ARRAY);

/* Around a query with the columns of queues_apply_v1 and their ordinality. $1 has the queues. */
#define WRITE_SQL(changes)                                                                         \
    "select " SCHEDULE_COLUMNS ", queue_name, kind, subject, coalesce(old_value, 'null'),"         \
    " coalesce(new_value, 'null') from (select *, (schedule).* from (" changes                     \
    " union all select '', 'pending',"                                                             \
    " coalesce(queen.queue_changes_pending_v1($1)::text, ''), null, null, null, 0) as u) as a"     \
    " order by queue_name collate \"C\", ordinality"
#define CONTENTS_TYPES                                                                             \
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,      \
        PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_TIMESTAMPTZ_ARRAY, PG_BOOL_ARRAY,         \
        PG_TIMESTAMPTZ_ARRAY

PG_STATEMENT(write_statement, "apply_write",
             WRITE_SQL("select * from queen.queues_apply_v1("
                       "$1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16,"
                       " $17, $18) with ordinality"),
             CONTENTS_TYPES, PG_BOOL, PG_BOOL, PG_TIMESTAMPTZ_ARRAY, PG_BOOL, PG_TEXT_ARRAY,
             PG_TEXT_ARRAY);
enum { ROW_QUEUE = SCHEDULE_NOW + 1, ROW_KIND, ROW_SUBJECT, ROW_OLD, ROW_NEW };

/* Encryption that an operator has turned on outlasts a definition. */
PG_STATEMENT(define_check_statement, "define_check", CHECK_SQL("true"), PG_TEXT_ARRAY,
             PG_TEXT_ARRAY);

PG_STATEMENT(define_look_statement, "define_look",
             "select " SCHEDULE_COLUMNS " from (select g.* from unnest($1, $2) as u (queue, key),"
             " queen.schedule_get_v1(u.queue, u.key) as g) as s",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY);

#define DEFINE_ROWS(call)                                                                          \
    "select * from " call " with ordinality"                                                       \
    " union all select *, 0 from queen.definitions_ordered_v1($1)"
#define DEFINE_SQL(call) WRITE_SQL(DEFINE_ROWS(call))
#define DEFINED_SCHEDULES                                                                          \
    "array(select row(n.*)::queen.defined_schedule"                                                \
    " from unnest($3, $4, $5, $6, $7, $8, $9, $10, $11, $12) as n)"

PG_STATEMENT(define_statement, "define_write",
             DEFINE_SQL("queen.definitions_apply_v1($1, $2, " DEFINED_SCHEDULES
                        ", p_admin => $13)"),
             CONTENTS_TYPES, PG_BOOL);

#define WORKER_ROWS                                                                                \
    DEFINE_ROWS("queen.definitions_apply_v1($1, $2, " DEFINED_SCHEDULES ", $13, $14, $15)")

PG_STATEMENT(worker_statement, "define_for_worker",
             WRITE_SQL(WORKER_ROWS " union all select *, 0 from queen.definitions_describe_v1($1)"),
             CONTENTS_TYPES, PG_TEXT, PG_INT8, PG_BOOL);

PG_STATEMENT(
    create_statement, "define_create",
    WRITE_SQL("select * from queen.definitions_create_v1($1, $2, $3, p_admin => $4)"
              " with ordinality union all select *, 0 from queen.definitions_ordered_v1($1)"
              " union all select *, 0 from queen.definitions_plain_v1($1, $2)"),
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_BOOL, PG_BOOL);

/* The statements of a route. */
struct apply_steps {
    struct {
        const struct pg_statement *statement;
        void (*build)(struct pg_job *job, struct pg_params *params);
    } check, look, write;
};

struct apply_call {
    struct admin_call admin;
    const struct apply_steps *steps;
    struct contents file;
    bool dry_run, override;
    struct slice worker;       /* the id of the job worker that sends definitions, or empty */
    int64_t worker_started_ms; /* by the monotonic clock */
};

static struct apply_call *apply_of(struct pg_job *job)
{
    return TABLE_OWNER(job, struct apply_call, admin.pg.job);
}

static void look_build(struct pg_job *job, struct pg_params *params)
{
    const struct contents *file = &apply_of(job)->file;
    PG_ARRAY(params, PG_TEXT, file->queue_count, file->queues[i].name);
}

static void check_build(struct pg_job *job, struct pg_params *params)
{
    const struct contents *file = &apply_of(job)->file;
    look_build(job, params);
    PG_ARRAY(params, PG_TEXT, file->queue_count, file->queues[i].options.raw);
}

static void keys_build(struct pg_job *job, struct pg_params *params)
{
    const struct contents *file = &apply_of(job)->file;
    PG_ARRAY(params, PG_TEXT, file->schedule_count, file->schedules[i].queue->name);
    PG_ARRAY(params, PG_TEXT, file->schedule_count, file->schedules[i].key);
}

static void param_caller_may(struct pg_job *job, struct pg_params *params, enum access access)
{
    pg_param_bool(params, caller_may(scope_caller(apply_of(job)->admin.r), access));
}

static void create_build(struct pg_job *job, struct pg_params *params)
{
    check_build(job, params);
    param_caller_may(job, params, ACCESS_READ_WRITE);
    param_caller_may(job, params, ACCESS_ADMIN);
}

static void contents_build(struct pg_job *job, struct pg_params *params)
{
    const struct apply_call *apply = apply_of(job);
    const struct file_schedule *all = apply->file.schedules;
    size_t count = apply->file.schedule_count;
    check_build(job, params);
    keys_build(job, params);
    PG_ARRAY(params, PG_TEXT, count, all[i].def.cron);
    PG_ARRAY(params, PG_TEXT, count, all[i].def.zone);
    PG_ARRAY(params, PG_INT4, count, (int32_t)all[i].def.every_s);
    PG_ARRAY(params, PG_TEXT, count, all[i].def.partition);
    PG_ARRAY(params, PG_BYTEA, count, all[i].stored);
    PG_ARRAY(params, PG_TIMESTAMPTZ, count, all[i].def.first * SECOND_US - CLOCK_PG_EPOCH_US);
    PG_ARRAY(params, PG_BOOL, count, all[i].def.skips_overlap);
    PG_ARRAY_IF(params, PG_TIMESTAMPTZ, count, all[i].matched_us != 0,
                all[i].matched_us - CLOCK_PG_EPOCH_US);
}

static void write_build(struct pg_job *job, struct pg_params *params)
{
    const struct apply_call *apply = apply_of(job);
    contents_build(job, params);
    pg_param_bool(params, apply->override);
    pg_param_bool(params, apply->dry_run);
    PG_ARRAY(params, PG_TIMESTAMPTZ, apply->file.schedule_count,
             apply->file.schedules[i].same_us - CLOCK_PG_EPOCH_US);
    param_caller_may(job, params, ACCESS_ADMIN);
    PG_ARRAY_IF(params, PG_TEXT, apply->file.queue_count, apply->file.queues[i].lists_groups,
                apply->file.queues[i].groups.raw);
    PG_ARRAY(params, PG_TEXT, apply->file.queue_count, apply->file.queues[i].filters_json);
}

static void define_build(struct pg_job *job, struct pg_params *params)
{
    contents_build(job, params);
    param_caller_may(job, params, ACCESS_ADMIN);
}

static void worker_build(struct pg_job *job, struct pg_params *params)
{
    const struct apply_call *apply = apply_of(job);
    contents_build(job, params);
    pg_param_text(params, apply->worker);
    pg_param_int8(params, (int64_t)clock_mono_ms() - apply->worker_started_ms);
    param_caller_may(job, params, ACCESS_ADMIN);
}

static bool row_is(const PGresult *r, int row, const char *kind)
{
    return slice_is(pg_get_bytes(r, row, ROW_KIND), kind);
}

/* The schedule that the row reports as stored, or NULL. */
static const struct file_schedule *row_schedule(const struct apply_call *apply, const PGresult *r,
                                                int row)
{
    if (!row_is(r, row, "schedule"))
        return NULL;
    return contents_find(&apply->file, pg_get_bytes(r, row, ROW_QUEUE),
                         pg_get_bytes(r, row, ROW_SUBJECT));
}

/* Appends the row's stored schedule. False if its payload is shown as null for want of the key. */
static bool row_write_schedule(const struct admin_call *call, const PGresult *r, int row,
                               struct buf *out)
{
    struct schedule_definition old;
    struct err err;
    bool readable = schedule_definition_load(&old, call, r, row, &err);
    schedule_definition_write(&old, out);
    return readable;
}

/* Appends the row to a list of changes or of warnings. */
static void row_write(const struct apply_call *apply, const PGresult *r, int row, struct buf *list)
{
    buf_printf(list, "%s{\"queue\":", list->p[list->n - 1] == '[' ? "" : ",");
    json_write_string(list, scope_plain_name(pg_get_bytes(r, row, ROW_QUEUE)));
    if (row_is(r, row, "warning"))
        listing_write_text(list, "text", r, row, ROW_SUBJECT);
    else
        listing_write_text(list, "kind", r, row, ROW_KIND);
    if (row_is(r, row, "option") || row_is(r, row, "group") || row_is(r, row, "filter") ||
        row_is(r, row, "schedule")) {
        const struct file_schedule *schedule = row_schedule(apply, r, row);
        listing_write_text(list, "name", r, row, ROW_SUBJECT);
        BUF_PUT_LITERAL(list, ",\"from\":");
        if (pg_is_null(r, row, SCHEDULE_KEY))
            json_write_compact(list, pg_get_bytes(r, row, ROW_OLD));
        else
            (void)row_write_schedule(&apply->admin, r, row, list);
        BUF_PUT_LITERAL(list, ",\"to\":");
        if (schedule == NULL)
            json_write_compact(list, pg_get_bytes(r, row, ROW_NEW));
        else
            schedule_definition_write(&schedule->def, list);
    }
    buf_putc(list, '}');
}

/* Logs a change as configure or a schedule's route would. */
static void row_audit(struct apply_call *apply, const PGresult *r, int row)
{
    struct admin_call *call = &apply->admin;
    struct slice queue = arena_copy(request_arena(call->r), pg_get_bytes(r, row, ROW_QUEUE));
    struct slice subject = arena_copy(request_arena(call->r), pg_get_bytes(r, row, ROW_SUBJECT));
    struct audit *audit = NULL;
    struct slice changes = {0}; /* names with commas between them */
    int64_t count = 1;
    if (row_is(r, row, "schedule")) {
        const char *action = row_schedule(apply, r, row) ? "schedule.put" : "schedule.delete";
        audit = AUDIT_WATCH(call, action, {"queue", queue}, {"key", subject});
    } else if (row_is(r, row, "audit")) {
        audit = AUDIT_WATCH(call, "queue.configure", {"queue", queue}, {"changes", subject});
        changes = subject;
        audit_field(audit, "weakened", pg_get_bytes(r, row, ROW_OLD));
    } else if (row_is(r, row, "group_audit")) {
        audit = AUDIT_WATCH(call, "group.configure", {"queue", queue}, {"group", subject});
        changes = pg_get_bytes(r, row, ROW_OLD);
        audit_field(audit, "changes", changes);
    }
    for (size_t i = 0; i < changes.n; i++)
        count += changes.p[i] == ',';
    if (apply->worker.n > 0)
        audit_field(audit, "worker_id", apply->worker);
    audit_done(audit, count);
}

/* Appends the member `deletes`, if a dry run has found messages that would go. */
static void deletes_write(const PGresult *r, struct buf *body)
{
    size_t count = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        if (!row_is(r, row, "deletes"))
            continue;
        buf_put_slice(body, slice_of(count++ == 0 ? ",\"deletes\":[" : ","));
        json_write_compact(body, pg_get_bytes(r, row, ROW_SUBJECT));
    }
    if (count > 0)
        buf_putc(body, ']');
}

static int write_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct apply_call *apply = apply_of(&call->pg.job);
    struct slice pending = {0}, description = {0};
    buf_printf(body, "{\"dryRun\":%s,\"changes\":[", apply->dry_run ? "true" : "false");
    for (int row = 0; row < PQntuples(r); row++)
        if (row_is(r, row, "pending"))
            pending = pg_get_bytes(r, row, ROW_SUBJECT);
        else if (row_is(r, row, "description"))
            description = pg_get_bytes(r, row, ROW_SUBJECT);
        else if (!row_is(r, row, "warning") && !row_is(r, row, "audit") &&
                 !row_is(r, row, "group_audit") && !row_is(r, row, "deletes"))
            row_write(apply, r, row, body);
    BUF_PUT_LITERAL(body, "],\"warnings\":[");
    for (int row = 0; row < PQntuples(r); row++)
        if (row_is(r, row, "warning"))
            row_write(apply, r, row, body);
        else if (row_is(r, row, "queue"))
            doubts_write_new_queue(pg_get_bytes(r, row, ROW_QUEUE), body);
    doubts_write(&apply->file, request_arena(call->r), body);
    buf_putc(body, ']');
    deletes_write(r, body);
    if (description.n > 0) {
        BUF_PUT_LITERAL(body, ",\"queues\":");
        json_write_compact(body, description);
    }
    buf_putc(body, '}');
    if (apply->dry_run)
        return 200;
    for (int row = 0; row < PQntuples(r); row++)
        row_audit(apply, r, row);
    /* Also without a change, which an unanswered try or another caller may just have made. */
    for (size_t i = 0; i < apply->file.queue_count; i++)
        wake_send(call->w, table_hash(apply->file.queues[i].name, (struct slice){0}), 0, 0);
    timer_tell_keeper(call->w, clock_mono_ms());
    return confirm_changes(call, pending, body);
}

static bool schedule_needs_encryption(const struct admin_call *call,
                                      const struct file_schedule *schedule, const PGresult *r,
                                      int row)
{
    return schedule->queue->encrypted && worker_has_key(call->w) &&
           !cipher_is_current(call->w->cipher, pg_get_bytes(r, row, SCHEDULE_PAYLOAD));
}

/* False: refused and answered. */
static bool schedules_start(struct request *r, struct contents *file)
{
    struct err err;
    bool valid = true;
    for (size_t i = 0; valid && i < file->schedule_count; i++)
        valid =
            schedule_definition_start(&file->schedules[i].def, file->schedules[i].earliest, &err);
    time_zone_release();
    if (!valid)
        request_answer_error(r, 400, "%s", err.text);
    return valid;
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    struct apply_call *apply = apply_of(&call->pg.job);
    size_t matched = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        struct file_schedule *schedule = contents_find(
            &apply->file, pg_get_bytes(r, row, SCHEDULE_QUEUE), pg_get_bytes(r, row, SCHEDULE_KEY));
        if (schedule == NULL)
            continue;
        schedule->earliest = schedule_definition_earliest(r, row);
        if (!schedule_definition_is_stored(&schedule->def, call, r, row))
            continue;
        schedule->same_us = pg_get_time_us(r, row, SCHEDULE_UPDATED_AT);
        if (!schedule_needs_encryption(call, schedule, r, row)) {
            schedule->matched_us = schedule->same_us;
            matched++;
        }
    }
    if (!schedules_start(call->r, &apply->file))
        return 0;
    if (matched < apply->file.schedule_count &&
        (message_rate_refuses_schedule(call->r) || storage_refuses(call->w, call->r)))
        return 0;
    if (!apply->dry_run && call->audit == NULL)
        call->audit = audit_open(call->r, &call->pg, "queues.apply", false, NULL, 0);
    admin_call_next(call, apply->steps->write.statement, apply->steps->write.build, write_render);
    return 0;
}

static int check_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    struct apply_call *apply = apply_of(&call->pg.job);
    struct contents *file = &apply->file;
    for (int row = 0; row < PQntuples(r); row++)
        file->queues[row].encrypted = pg_get_bool(r, row, CHECK_ENCRYPTED);
    for (size_t i = 0; i < file->schedule_count; i++) {
        struct file_schedule *schedule = &file->schedules[i];
        const struct file_queue *queue = schedule->queue;
        const struct payload payload = {.content = schedule->def.json,
                                        .encrypted = queue->encrypted,
                                        .attributes = schedule->def.attributes};
        /* The worker's list does not have a queue that this call encrypts. */
        if (queue->encrypted && !worker_has_key(call->w)) {
            key_guard_answer(call->r, queue->name);
            return 0;
        }
        schedule->earliest = pg_get_time_us(r, 0, CHECK_NOW) / SECOND_US;
        schedule->stored = payload_copy(call->w, request_arena(call->r), queue->name, &payload);
    }
    admin_call_next(call, apply->steps->look.statement, apply->steps->look.build, look_render);
    return 0;
}

/* If a first tick has passed meanwhile, it starts again within the same deadline. */
static void apply_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    const struct apply_steps *steps = apply_of(&call->pg.job)->steps;
    if (strcmp(outcome->sqlstate, SQLSTATE_FIRST_TICK_PASSED) == 0 && !call->pg.unsettled)
        admin_call_next(call, steps->check.statement, steps->check.build, check_render);
    else
        schedule_write_fail(call, outcome);
}

static struct apply_call *apply_new(const struct route_call *c, const struct apply_steps *steps)
{
    struct apply_call *apply = arena_zarray(request_arena(c->r), 1, sizeof *apply);
    admin_call_init(&apply->admin, c->w, c->r, steps->check.statement, steps->check.build);
    apply->admin.render = check_render;
    apply->admin.fail = apply_fail;
    apply->steps = steps;
    return apply;
}

static bool queue_check_conditions(struct request *r, struct file_queue *queue,
                                   struct reader_fault *fault)
{
    if (!reader_options_check(r, &queue->options, fault))
        return err_prefix(&fault->text, "options");
    struct buf filters = {0};
    bool valid = filters_write(queue, request_arena(r), &filters, fault);
    queue->filters_json = payload_keep(request_arena(r), &filters);
    return valid;
}

/* Checks the options of readers, and the filters of groups. False: refused and answered. */
static bool conditions_check(struct request *r, struct contents *file)
{
    for (size_t i = 0; i < file->queue_count; i++) {
        struct reader_fault fault = {0};
        if (queue_check_conditions(r, &file->queues[i], &fault))
            continue;
        struct slice name = scope_plain_name(file->queues[i].name);
        (void)err_prefix(&fault.text, "queue \"%.*s\"", INPUT_QUOTE(name));
        if (fault.code != NULL)
            admin_answer_coded(r, 400, fault.code, fault.text.text);
        else
            request_answer_error(r, 400, "%s", fault.text.text);
        return false;
    }
    return true;
}

void queue_file_handle_apply(const struct route_call *c)
{
    static const struct apply_steps steps = {{&check_statement, check_build},
                                             {&look_statement, look_build},
                                             {&write_statement, write_build}};
    struct err err;
    struct slice path, query;
    struct apply_call *apply = apply_new(c, &steps);
    uri_split(request_head(c->r)->target, &path, &query);
    int status = contents_read(&apply->file, &apply->admin, &err);
    if (status == 0 && !(change_guard_read_dry_run(apply->file.dry_run, &apply->dry_run, &err) &&
                         uri_param_bool(query, "override", &apply->override, &err)))
        status = 400;
    if (status != 0)
        request_answer_error(c->r, status, "%s", err.text);
    else if (apply->override && !caller_may(c->caller, ACCESS_ADMIN))
        request_answer_error(c->r, 403, "override needs the admin role");
    else if (conditions_check(c->r, &apply->file))
        key_guard_await(&apply->admin, admin_call_start);
}

static void definitions_start(struct apply_call *apply, bool takes_schedules)
{
    struct err err;
    struct request *r = apply->admin.r;
    int status = contents_read(&apply->file, &apply->admin, &err);
    if (status != 0)
        request_answer_error(r, status, "%s", err.text);
    else if (json_present(apply->file.dry_run))
        request_answer_error(r, 400, "dryRun is not supported by this route");
    else if (apply->file.group_count > 0)
        request_answer_error(r, 400, "groups belong in POST /api/v1/apply");
    else if (apply->file.schedule_count > 0 && !takes_schedules)
        request_answer_error(r, 400, "schedules belong in POST /api/v1/definitions");
    else if (conditions_check(r, &apply->file))
        key_guard_await(&apply->admin, admin_call_start);
}

void definitions_handle_apply(const struct route_call *c)
{
    static const struct apply_steps steps = {{&define_check_statement, check_build},
                                             {&define_look_statement, keys_build},
                                             {&define_statement, define_build}};
    definitions_start(apply_new(c, &steps), true);
}

void definitions_handle_worker(const struct route_call *c)
{
    static const struct apply_steps steps = {{&define_check_statement, check_build},
                                             {&define_look_statement, keys_build},
                                             {&worker_statement, worker_build}};
    struct err err;
    struct slice path, query;
    int64_t uptime_ms = 0;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!workers_check_id(c->names[0], &err) ||
        !uri_param_int(query, "uptimeMs", &uptime_ms, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    if (uptime_ms < 0 || uptime_ms > UPTIME_MAX_MS) {
        request_answer_error(c->r, 400, "uptimeMs must be from 0 to %lld",
                             (long long)UPTIME_MAX_MS);
        return;
    }
    struct apply_call *apply = apply_new(c, &steps);
    apply->worker = c->names[0];
    apply->worker_started_ms = (int64_t)clock_mono_ms() - uptime_ms;
    definitions_start(apply, true);
}

void definitions_handle_create(const struct route_call *c)
{
    static const struct apply_steps steps = {{&define_check_statement, check_build},
                                             {&define_look_statement, keys_build},
                                             {&create_statement, create_build}};
    definitions_start(apply_new(c, &steps), false);
}
