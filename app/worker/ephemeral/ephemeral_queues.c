/* Declares, resets, deletes and lists ephemeral queues. */
#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/call/report.h"
#include "worker/ephemeral/ephemeral.h"
#include "worker/ephemeral/ephemeral_request.h"

/* The columns of the next three statements. */
enum { CHANGE_ANSWER, CHANGE_COUNT, CHANGE_OPTIONS };

PG_STATEMENT(configure_statement, "ephemeral_configure",
             "select answer, changed, changes from queen.ephemeral_configure_v2($1, $2::jsonb)",
             PG_TEXT, PG_TEXT);

PG_STATEMENT(reset_statement, "ephemeral_reset",
             "select answer, (answer::json ->> 'dropped')::bigint"
             " from queen.ephemeral_reset_v1($1) as answer",
             PG_TEXT);

PG_STATEMENT(delete_statement, "ephemeral_delete",
             "select answer, messages from queen.ephemeral_delete_v2($1)", PG_TEXT);

PG_STATEMENT(list_statement, "ephemeral_list", "select queen.ephemeral_list_v1($1, $2)", PG_INT4,
             PG_INT4);

PG_STATEMENT(depth_statement, "ephemeral_depth", "select queen.ephemeral_depth_v1($1, $2)", PG_TEXT,
             PG_TEXT);

struct option {
    const char *name; /* NULL ends a list */
    enum { OPTION_NUMBER, OPTION_POLICY, OPTION_WINDOW } kind;
    int64_t low, high;
};

static const struct option queue_options[] = {
    {"maxBytes", OPTION_NUMBER, 1, INT64_C(1) << 40},
    {"maxLength", OPTION_NUMBER, 1, INT32_MAX},
    {"ttlSeconds", OPTION_NUMBER, 0, INT32_MAX},
    {"leaseSeconds", OPTION_NUMBER, 1, INT32_MAX},
    {"retryLimit", OPTION_NUMBER, 0, INT32_MAX},
    {"policy", OPTION_POLICY, 0, 0},
    {"windowBuffer", OPTION_WINDOW, 0, 0},
    {0},
};

static bool window_read(struct json_value window, struct json_object *out, struct err *err)
{
    struct json_value ms, count;
    const struct json_field fields[] = {{"ms", &ms}, {"count", &count}};
    if (!json_field_pick(window, JSON_FIELDS(fields), err))
        return false;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        int64_t number = 0;
        if (!json_field_range(*fields[i].out, fields[i].name, 0, INT32_MAX, &number, err))
            return false;
        json_tree_add_int(out, fields[i].name, number);
    }
    return true;
}

static bool option_read(struct slice name, struct json_value value, struct json_object *out,
                        struct err *err)
{
    const struct option *option = queue_options;
    while (option->name != NULL && !slice_is(name, option->name))
        option++;
    if (option->name == NULL)
        return err_set(err, "unknown option \"%.*s\"", INPUT_QUOTE(name));
    if (value.type == JSON_NULL) {
        json_tree_add(out, option->name, NULL);
    } else if (option->kind == OPTION_WINDOW) {
        if (!window_read(value, json_tree_add_object(out, option->name), err))
            return err_prefix(err, "%s", option->name);
    } else if (option->kind == OPTION_POLICY) {
        bool reject = slice_is(value.raw, "\"reject\"");
        if (!reject && !slice_is(value.raw, "\"dropOldest\""))
            return err_set(err, "policy must be reject or dropOldest");
        json_tree_add_text(out, option->name, reject ? "reject" : "dropOldest");
    } else {
        int64_t number = 0;
        if (!json_field_range(value, option->name, option->low, option->high, &number, err))
            return false;
        json_tree_add_int(out, option->name, number);
    }
    return true;
}

/* Gives the options as the JSON that SQL stores. */
static bool options_read(struct json_value options, struct arena *arena, struct slice *out,
                         struct err *err)
{
    *out = SLICE_LITERAL("{}");
    options = json_field_as_object(options);
    if (!json_present(options))
        return true;
    if (options.type != JSON_OBJECT)
        return err_set(err, "options must be an object, found %s", json_type_name(options.type));
    struct json_object *tree = json_tree_new();
    struct json_value key, value;
    struct buf text = {0};
    bool valid = true;
    for (struct json_iter it = json_iterate(options); valid && json_next_member(&it, &key, &value);)
        valid = option_read(json_prose(key, arena), value, tree, err);
    json_tree_write(&text, tree);
    *out = arena_copy(arena, buf_slice(&text));
    buf_free(&text);
    return valid;
}

static int configure_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    if (!pg_is_null(result, 0, CHANGE_OPTIONS)) {
        audit_field(call->audit, "changes", pg_get_bytes(result, 0, CHANGE_OPTIONS));
        audit_done(call->audit, pg_get_int8(result, 0, CHANGE_COUNT));
    }
    buf_put_slice(body, pg_get_bytes(result, 0, CHANGE_ANSWER));
    return 201;
}

void ephemeral_handle_configure(const struct route_call *c)
{
    struct json_value queue, options;
    const struct json_field fields[] = {{"queue", &queue}, {"options", &options}};
    struct report *report = report_new(c->w, c->r, &configure_statement);
    struct slice *text = report->call.text;
    struct err err;
    bool valid = json_field_body(request_body(c->r), JSON_FIELDS(fields), &err) &&
                 json_field_text(queue, "queue", request_arena(c->r), &text[0], &err) &&
                 options_read(options, request_arena(c->r), &text[1], &err);
    report->call.render = configure_render;
    if (!ephemeral_admit(c->r, valid, &text[0], &err))
        return;
    report->call.audit = AUDIT_WATCH(&report->call, "ephemeral.configure", {"queue", text[0]});
    report_start(report);
}

static int drop_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    if (!pg_is_null(result, 0, CHANGE_COUNT))
        audit_done(call->audit, pg_get_int8(result, 0, CHANGE_COUNT));
    buf_put_slice(body, pg_get_bytes(result, 0, CHANGE_ANSWER));
    return 200;
}

/* Starts a reset or a deletion. */
static void drop_start(struct report *report, const char *action)
{
    report->call.render = drop_render;
    report->call.audit = AUDIT_BEGIN(&report->call, action, {"queue", report->call.text[0]});
    report_start(report);
}

void ephemeral_handle_reset(const struct route_call *c)
{
    struct json_value queue;
    const struct json_field fields[] = {{"queue", &queue}};
    struct report *report = report_new(c->w, c->r, &reset_statement);
    struct err err;
    bool valid = json_field_body(request_body(c->r), JSON_FIELDS(fields), &err) &&
                 json_field_text(queue, "queue", request_arena(c->r), &report->call.text[0], &err);
    report->call.pg.once = true;
    if (ephemeral_admit(c->r, valid, &report->call.text[0], &err))
        drop_start(report, "ephemeral.reset");
}

void ephemeral_handle_delete(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &delete_statement);
    struct err err;
    report->call.text[0] = c->names[0];
    if (ephemeral_admit(c->r, true, &report->call.text[0], &err))
        drop_start(report, "ephemeral.delete");
}

void ephemeral_handle_list(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &list_statement);
    if (report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        report_start(report);
}

static int depth_render(struct admin_call *, const PGresult *result, struct buf *body)
{
    if (pg_is_null(result, 0, 0)) {
        ephemeral_write_error(body, "ephemeral_queue_not_found",
                              SLICE_LITERAL("no ephemeral queue has this name"));
        return 404;
    }
    buf_put_slice(body, pg_get_bytes(result, 0, 0));
    return 200;
}

void ephemeral_handle_depth(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &depth_statement);
    struct slice *text = report->call.text, path, query;
    struct err err;
    uri_split(request_head(c->r)->target, &path, &query);
    text[0] = c->names[0];
    bool valid = uri_param_text(query, "group", request_arena(c->r), &text[1], &err) &&
                 ephemeral_check_name("group", &text[1], "", &err);
    report->call.render = depth_render;
    if (ephemeral_admit(c->r, valid, &text[0], &err))
        report_start(report);
}
