/* POST /api/v1/consumer-groups/:group/subscription with `where`. */
#include "worker/control/group_filter.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "worker/access/audit.h"
#include "worker/call/report.h"
#include "worker/core/filter_condition.h"

PG_STATEMENT(change_statement, "filter_change", "select queen.filter_change_v1($1, $2, $3)",
             PG_TEXT, PG_TEXT, PG_TEXT);
enum { GROUP, QUEUE, CONDITION }; /* places in call.text */

static int change_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (pg_is_null(r, 0, 0)) {
        BUF_PUT_LITERAL(body, "{\"success\":false,\"error\":\"the queue has no filtered group of "
                              "that name; the first pop with where makes one\"}");
        return 404;
    }
    audit_done(call->audit, 1);
    buf_put_slice(body, pg_get_bytes(r, 0, 0));
    return 200;
}

bool group_filter_is_asked(struct request *r)
{
    struct json_value body, where, timestamp;
    const struct json_field fields[] = {{"where", &where}, {"subscriptionTimestamp", &timestamp}};
    return json_field_document(request_body(r), &body, NULL) &&
           json_field_peek(body, JSON_FIELDS(fields), NULL) &&
           (json_present(where) || (where.type == JSON_NULL && !json_present(timestamp)));
}

void group_filter_change(const struct route_call *c)
{
    struct arena *arena = request_arena(c->r);
    struct json_value queue, where, timestamp;
    const struct json_field fields[] = {
        {"queue", &queue}, {"where", &where}, {"subscriptionTimestamp", &timestamp}};
    struct slice name = {0}, condition;
    struct err err;
    if (!json_field_body(request_body(c->r), JSON_FIELDS(fields), &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    if (json_present(timestamp))
        input_refuse("where cannot be combined with subscriptionTimestamp");
    if (queue.type != JSON_STRING || !json_string(queue, arena, &name, NULL) || name.n == 0) {
        admin_answer_coded(c->r, 400, "bad_request",
                           "where needs queue, the name of the queue that the group reads");
        return;
    }
    if (!filter_condition_of_json(where, arena, &condition, &err)) {
        admin_answer_coded(c->r, 400, "bad_where", err.text);
        return;
    }
    struct report *report = report_new(c->w, c->r, &change_statement);
    report->call.text[CONDITION] = condition;
    report->call.render = change_render;
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]) ||
        !report_name(report, QUEUE, "queue", name))
        return;
    report->call.audit =
        AUDIT_BEGIN(&report->call, "group.subscription", {"queue", report->call.text[QUEUE]},
                    {"group", c->names[0]}, {"to", slice_of("where")});
    report_start(report);
}
