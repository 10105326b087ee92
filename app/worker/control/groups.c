/* Consumer groups (contract 2, section 2). SQL decides; this parses, and wakes parked pops. */
#include "worker/control/groups.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/gate.h"
#include "worker/access/grant_guard.h"
#include "worker/call/cursor_move.h"
#include "worker/call/report.h"
#include "worker/control/group_filter.h"
#include "worker/wait/filter_wait.h"
#include "worker/wait/wake.h"

enum { LAGGING_DEFAULT_SECONDS = 3600 };

PG_STATEMENT(list_statement, "groups_list",
             "select queen.groups_list_v2($1, $2, $3, $4, $5, $6, $7 <> 0)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(lagging_statement, "groups_lagging",
             "select queen.groups_lagging_v1($1, $2, $3, $4 <> 0)", PG_INT4, PG_INT4, PG_INT4,
             PG_INT4);

PG_STATEMENT(detail_statement, "group_detail", "select queen.group_detail_v1($1, $2, $3, $4 <> 0)",
             PG_TEXT, PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(subscription_statement, "group_subscription",
             "select answer, (answer::json ->> 'rowsUpdated')::bigint, queen.group_is_placed_v1($1)"
             " from queen.group_subscription_v1($1, $2) as answer",
             PG_TEXT, PG_TEXT);
enum { SUBSCRIPTION_ANSWER, SUBSCRIPTION_ROWS, SUBSCRIPTION_IS_PLACED };

/* The target is an offset, or with NO_OFFSET a time, or with an empty time the end. An empty
 * partition is every partition. The offset also counts in a partition that appears meanwhile. */
#define SEEK_OFFSET_SQL                                                                            \
    " from queen.queue_serving_v1($2, $1) as serving,"                                             \
    " coalesce(queen.group_seek_offset_v1($2, $3, nullif($6, -1)), nullif($6, -1))"                \
    " as next_offset"
enum { NO_OFFSET = -1 };

PG_STATEMENT(
    seek_statement, "group_seek",
    "select seek.*, queen.group_is_known_v1($1, serving), next_offset, serving" SEEK_OFFSET_SQL
    ", queen.group_seek_v2($1, $2, nullif($3, ''), $4 = '' and $6 = -1, $4, $5,"
    " next_offset) as seek",
    PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT8);
enum {
    SEEK_CURSORS,
    SEEK_SKIPPED,
    SEEK_REDELIVERED,
    SEEK_GROUP_WAS_KNOWN,
    SEEK_NEXT_OFFSET,
    SEEK_SERVING
};

PG_STATEMENT(preview_statement, "group_seek_preview",
             "select queen.group_seek_preview_v1("
             "queen.change_ids_check_v1($5, $1, serving, $3, null, true), $2, $3,"
             " queen.time_parameter_v1('timestamp', $4), next_offset),"
             " queen.group_is_known_v1($1, serving), next_offset" SEEK_OFFSET_SQL,
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT8);
enum { PREVIEW_ANSWER, PREVIEW_GROUP_IS_KNOWN, PREVIEW_NEXT_OFFSET };

PG_STATEMENT(delete_statement, "group_delete",
             "select removal.*, $2 <> '' and $3 <> 0 and queen.group_follows_labels_v1($1, $2)"
             " from queen.group_delete_v3($1, nullif($2, ''), $3 <> 0, $4 <> 0) as removal",
             PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);
enum {
    DELETE_CURSORS,
    DELETE_SUBSCRIPTIONS,
    DELETE_SKIPPED,
    DELETE_REDELIVERED,
    DELETE_KEEPS_LABELS
};

/* The call's names by place in call.text. */
enum { GROUP, QUEUE, PARTITION, TIMESTAMP, IDS };
enum { OFFSET }; /* of a seek, in call.number */

void groups_handle_list(const struct route_call *c)
{
    if (!grant_guard_admit_consumer(c, QUERY_NAMES("consumerGroup")))
        return;
    static const char *const filters[] = {"queue", "consumerGroup"};
    struct report *report = report_new(c->w, c->r, &list_statement);
    if (report_query(report, filters, 2, 0) && report_search(report, 2, false))
        report_start(report);
}

/* A lease's id is the credential for its acks, so only a caller who may ack sees it. */
static bool may_see_lease_ids(const struct route_call *c)
{
    return gate_allows(c->w->gate, c->r, ACCESS_READ_WRITE);
}

void groups_handle_lagging(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &lagging_statement);
    struct err err;
    struct slice path, query;
    int64_t seconds = LAGGING_DEFAULT_SECONDS;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!uri_param_int(query, "minLagSeconds", &seconds, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    report->call.number[0] = input_range("minLagSeconds", seconds, 0, INT32_MAX);
    report->call.number[3] = may_see_lease_ids(c);
    if (report_page(report, REPORT_ROWS, REPORT_ROWS, 1))
        report_start(report);
}

void group_handle_detail(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &detail_statement);
    report->call.number[2] = may_see_lease_ids(c);
    if (report_name(report, GROUP, "consumerGroup", c->names[0]) &&
        report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        report_start(report);
}

static int subscription_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    audit_done(call->audit, pg_get_int8(r, 0, SUBSCRIPTION_ROWS));
    if (pg_get_bool(r, 0, SUBSCRIPTION_IS_PLACED))
        request_warn(call->r,
                     "the new start time moves no cursor that exists; to move the group, "
                     "seek it with POST /api/v1/consumer-groups/:group/queues/:queue/seek");
    buf_put_slice(body, pg_get_bytes(r, 0, SUBSCRIPTION_ANSWER));
    return 200;
}

void group_handle_subscription(const struct route_call *c)
{
    struct request *r = c->r;
    struct err err;
    struct json_value timestamp, where;
    struct slice text = {0};
    const struct json_field fields[] = {{"subscriptionTimestamp", &timestamp}, {"where", &where}};
    if (group_filter_is_asked(r)) {
        group_filter_change(c);
        return;
    }
    if (!json_field_body(request_body(r), JSON_FIELDS(fields), &err) ||
        !json_field_time(timestamp, "subscriptionTimestamp", request_arena(r), &text, &err)) {
        request_answer_error(r, 400, "bad body: %s", err.text);
        return;
    }
    if (text.n == 0) {
        request_answer_error(r, 400, "subscriptionTimestamp is required");
        return;
    }
    struct report *report = report_new(c->w, r, &subscription_statement);
    report->call.text[1] = text;
    report->call.render = subscription_render;
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]))
        return;
    report->call.audit =
        AUDIT_BEGIN(&report->call, "group.subscription", {"group", c->names[0]}, {"to", text});
    report_start(report);
}

static void seek_write_names(const struct admin_call *call, struct buf *body)
{
    BUF_PUT_LITERAL(body, "\"consumerGroup\":");
    json_write_string(body, call->text[GROUP]);
    BUF_PUT_LITERAL(body, ",\"queueName\":");
    json_write_string(body, scope_plain_name(call->text[QUEUE]));
}

static int seek_render_missing(const struct admin_call *call, struct buf *body)
{
    if (call->text[PARTITION].n > 0) {
        BUF_PUT_LITERAL(body, "{\"success\":false,\"error\":\"Partition not found\"}");
        return 404;
    }
    BUF_PUT_LITERAL(body, "{\"success\":false,\"error\":\"Queue not found or has no partitions\",");
    seek_write_names(call, body);
    BUF_PUT_LITERAL(body, ",\"partitionsUpdated\":0}");
    return 404;
}

/* verb: what the seek has done, or would do. */
static void seek_warn_new_group(const struct admin_call *call, const char *verb)
{
    request_warn(call->r,
                 "the queue had no consumer group \"%.*s\", so this seek %s it; retention waits "
                 "for every group, so if the name is misspelt, delete that group",
                 INPUT_QUOTE(call->text[GROUP]), verb);
}

static void seek_warn_deleted_offset(const struct admin_call *call, int64_t next_offset)
{
    if (next_offset > call->number[OFFSET])
        request_warn(call->r, "offset %lld is no longer stored, so the seek goes to offset %lld",
                     (long long)call->number[OFFSET], (long long)next_offset);
}

static void seek_warn_reader(const struct admin_call *call, int64_t redelivered)
{
    if (redelivered > 0 && name_is_reader_group(call->text[GROUP]))
        request_warn(call->r,
                     INPUT_NOTE "a seek back makes the reader copy old messages behind newer "
                                "ones, out of order; a match that has a copy gets another, unless "
                                "that copy is still in the reader's dedup window");
}

static int seek_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    const struct slice none = {0};
    struct slice partition = call->text[PARTITION], timestamp = call->text[TIMESTAMP];
    bool to_offset = call->number[OFFSET] != NO_OFFSET;
    int64_t cursors = pg_get_int8(r, 0, SEEK_CURSORS);
    struct slice serving = pg_get_bytes(r, 0, SEEK_SERVING);
    bool filtered = !slice_equal(serving, call->text[QUEUE]);
    if (cursors == 0)
        return seek_render_missing(call, body);
    audit_done(call->audit, cursors);
    if (!pg_get_bool(r, 0, SEEK_GROUP_WAS_KNOWN))
        seek_warn_new_group(call, "created");
    seek_warn_reader(call, pg_get_int8(r, 0, SEEK_REDELIVERED));
    if (filtered)
        wake_readers(call->w);
    wake_send(call->w, table_hash(serving, none), partition.n > 0 ? table_hash(partition, none) : 0,
              table_hash(call->text[GROUP], none));
    BUF_PUT_LITERAL(body, "{\"success\":true,");
    seek_write_names(call, body);
    if (partition.n > 0) {
        BUF_PUT_LITERAL(body, ",\"partitionName\":");
        json_write_string(body, partition);
    }
    BUF_PUT_LITERAL(body, ",\"seekToEnd\":");
    json_write_bool(body, timestamp.n == 0 && !to_offset);
    BUF_PUT_LITERAL(body, ",\"targetTimestamp\":");
    if (timestamp.n > 0)
        json_write_string(body, timestamp);
    else
        BUF_PUT_LITERAL(body, "null");
    if (to_offset) {
        int64_t next_offset = pg_get_int8(r, 0, SEEK_NEXT_OFFSET);
        seek_warn_deleted_offset(call, next_offset);
        buf_printf(body, ",\"targetOffset\":%lld", (long long)next_offset);
    }
    if (partition.n > 0)
        BUF_PUT_LITERAL(body, ",\"updated\":true");
    else
        buf_printf(body, ",\"partitionsUpdated\":%lld", (long long)cursors);
    if (filtered)
        BUF_PUT_LITERAL(body, ",\"filtered\":true");
    if (call->with_counts)
        cursor_move_write(body, pg_get_int8(r, 0, SEEK_SKIPPED),
                          pg_get_int8(r, 0, SEEK_REDELIVERED));
    buf_putc(body, '}');
    return 200;
}

static int64_t preview_redelivered(struct slice answer)
{
    struct json_value plan, redelivered;
    const struct json_field fields[] = {{"redelivered", &redelivered}};
    struct err err;
    int64_t count;
    bool found = json_validate(answer, &plan, &err) && json_pick(plan, JSON_FIELDS(fields), &err) &&
                 json_int64(redelivered, &count);
    return found ? count : 0;
}

static int preview_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (pg_is_null(r, 0, PREVIEW_ANSWER))
        return seek_render_missing(call, body);
    if (!pg_get_bool(r, 0, PREVIEW_GROUP_IS_KNOWN))
        seek_warn_new_group(call, "would create");
    seek_warn_reader(call, preview_redelivered(pg_get_bytes(r, 0, PREVIEW_ANSWER)));
    if (call->number[OFFSET] != NO_OFFSET)
        seek_warn_deleted_offset(call, pg_get_int8(r, 0, PREVIEW_NEXT_OFFSET));
    buf_put_slice(body, pg_get_bytes(r, 0, PREVIEW_ANSWER));
    return 200;
}

/* Where to. With an empty timestamp and NO_OFFSET, it is the end. */
struct seek_target {
    struct slice timestamp;
    int64_t offset;
};

/* An offset that cannot be the target is refused, unless it selects nothing, such as "*". */
static bool seek_read_offset(struct request *r, struct json_value field, bool one_partition,
                             bool has_target, int64_t *offset, struct err *err)
{
    if (one_partition && !has_target)
        return json_field_range(field, "offset", 0, CURSOR_OFFSET_MAX, offset, err);
    if (!json_present(field))
        return true;
    const struct input_screen *screen = input_current()->screen;
    if (screen->may_ignore(screen, SLICE_LITERAL("offset"), json_prose(field, request_arena(r)),
                           err)) {
        input_ignore("offset is not used here and was ignored");
        return true;
    }
    if (one_partition)
        return err_set(err, "offset cannot be combined with toEnd or timestamp, so nothing was "
                            "changed; send only one of them");
    return err_set(err, "offset needs a partition, so nothing was changed; send it to POST "
                        "/api/v1/consumer-groups/:group/queues/:queue/partitions/:partition/seek");
}

/* False: err is set. */
static bool seek_read_target(struct request *r, bool one_partition, struct seek_target *target,
                             bool *dry_run, struct err *err)
{
    struct json_value to_end, time, offset, dry;
    const struct json_field fields[] = {
        {"toEnd", &to_end}, {"timestamp", &time}, {"offset", &offset}, {"dryRun", &dry}};
    *target = (struct seek_target){.timestamp = {"", 0}, .offset = NO_OFFSET};
    if (one_partition && request_body(r).n == 0) {
        struct slice asked = {0};
        if (uri_param_text(input_current()->query, "timestamp", request_arena(r), &asked, NULL) &&
            asked.n > 0)
            return err_set(err, "timestamp belongs in the body, so nothing was changed; a seek "
                                "without a body skips to the end");
        input_warn("a seek without a body skips the partition's backlog; to mean that, send "
                   "{\"toEnd\":true}, and otherwise an offset or a timestamp");
        return change_guard_read_dry_run((struct json_value){0}, dry_run, err);
    }
    bool end = false;
    if (!json_field_body(request_body(r), JSON_FIELDS(fields), err) ||
        !json_field_bool(to_end, "toEnd", &end, err) ||
        !change_guard_read_dry_run(dry, dry_run, err) ||
        (!end && !json_field_time(time, "timestamp", request_arena(r), &target->timestamp, err)))
        return err_prefix(err, "bad body");
    if (end && json_present(time) && !slice_is(time.raw, "\"\""))
        input_refuse("timestamp cannot be combined with toEnd; send only one of them");
    bool has_target = end || target->timestamp.n > 0;
    if (!seek_read_offset(r, offset, one_partition, has_target, &target->offset, err))
        return err_prefix(err, "bad body");
    if (!has_target && target->offset == NO_OFFSET)
        return err_set(err, "Must specify toEnd=true or a timestamp");
    return true;
}

static void seek_audit(struct admin_call *call, struct seek_target target)
{
    struct buf to = {0};
    if (target.offset != NO_OFFSET)
        buf_put_int(&to, target.offset);
    else
        buf_put_slice(&to, target.timestamp.n > 0 ? target.timestamp : SLICE_LITERAL("end"));
    call->audit = AUDIT_BEGIN(call, "group.seek", {"queue", call->text[QUEUE]},
                              {"group", call->text[GROUP]}, {"partition", call->text[PARTITION]},
                              {"to", arena_copy(request_arena(call->r), buf_slice(&to))});
    buf_free(&to);
}

/* partition: NULL = every partition. */
static void seek_start(struct worker *w, struct request *r, struct slice group, struct slice queue,
                       const struct slice *partition)
{
    struct err err;
    struct seek_target target;
    bool dry_run = false;
    if (!seek_read_target(r, partition != NULL, &target, &dry_run, &err)) {
        request_answer_error(r, 400, "%s", err.text);
        return;
    }
    if (name_is_filter_place(group)) {
        request_answer_error(r, 400,
                             "this group is the place of a filtered group; seek that group");
        return;
    }
    struct report *report = report_new(w, r, dry_run ? &preview_statement : &seek_statement);
    report->call.text[TIMESTAMP] = target.timestamp;
    report->call.number[OFFSET] = target.offset;
    report->call.text[IDS] = change_ids_json(change_guard_ids(), request_arena(r));
    report->call.render = dry_run ? preview_render : seek_render;
    if (!cursor_move_read_counts(&report->call) ||
        !report_name(report, GROUP, "consumerGroup", group) ||
        !report_name(report, QUEUE, "queue", queue) ||
        (partition != NULL && !report_name(report, PARTITION, "partition", *partition)))
        return;
    if (!dry_run)
        seek_audit(&report->call, target);
    filter_wait_start_call(&report->call, report->call.text[QUEUE], report->call.text[GROUP]);
}

void group_handle_seek_queue(const struct route_call *c)
{
    seek_start(c->w, c->r, c->names[0], c->names[1], NULL);
}

void group_handle_seek_partition(const struct route_call *c)
{
    seek_start(c->w, c->r, c->names[0], c->names[1], &c->names[2]);
}

static int delete_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    const struct slice none = {0};
    audit_number(call->audit, "subscriptions", pg_get_int8(r, 0, DELETE_SUBSCRIPTIONS));
    audit_done(call->audit, pg_get_int8(r, 0, DELETE_CURSORS));
    if (pg_get_bool(r, 0, DELETE_KEEPS_LABELS))
        request_warn(call->r,
                     "the group stays subscribed to this queue's namespace or task, and joins new "
                     "queues there; to end that, send DELETE /api/v1/consumer-groups/:group");
    /* Its parked pops are first contacts now. */
    wake_send(call->w, call->text[QUEUE].n > 0 ? table_hash(call->text[QUEUE], none) : 0, 0,
              table_hash(call->text[GROUP], none));
    BUF_PUT_LITERAL(body, "{\"success\":true,\"consumerGroup\":");
    json_write_string(body, call->text[GROUP]);
    if (call->text[QUEUE].n > 0) {
        BUF_PUT_LITERAL(body, ",\"queueName\":");
        json_write_string(body, scope_plain_name(call->text[QUEUE]));
    }
    buf_printf(body, ",\"deletedPartitions\":%lld,\"metadataDeleted\":%s",
               (long long)pg_get_int8(r, 0, DELETE_CURSORS),
               pg_get_int8(r, 0, DELETE_SUBSCRIPTIONS) > 0 ? "true" : "false");
    if (call->with_counts)
        cursor_move_write(body, pg_get_int8(r, 0, DELETE_SKIPPED),
                          pg_get_int8(r, 0, DELETE_REDELIVERED));
    buf_putc(body, '}');
    return 200;
}

/* queue: NULL = every queue. */
static void delete_start(struct worker *w, struct request *r, struct slice group,
                         const struct slice *queue)
{
    struct err err;
    struct slice path, query;
    bool metadata = true;
    uri_split(request_head(r)->target, &path, &query);
    if (!uri_param_bool(query, "deleteMetadata", &metadata, &err)) {
        request_answer_error(r, 400, "%s", err.text);
        return;
    }
    struct report *report = report_new(w, r, &delete_statement);
    report->call.number[0] = metadata;
    report->call.render = delete_render;
    if (!cursor_move_read_counts(&report->call) ||
        !report_name(report, GROUP, "consumerGroup", group) ||
        (queue != NULL && !report_name(report, QUEUE, "queue", *queue)))
        return;
    report->call.number[1] = report->call.with_counts;
    report->call.audit = AUDIT_BEGIN(&report->call, "group.delete",
                                     {"queue", report->call.text[QUEUE]}, {"group", group});
    report_start(report);
}

void group_handle_delete(const struct route_call *c)
{
    delete_start(c->w, c->r, c->names[0], NULL);
}

void group_handle_delete_queue(const struct route_call *c)
{
    delete_start(c->w, c->r, c->names[0], &c->names[1]);
}
