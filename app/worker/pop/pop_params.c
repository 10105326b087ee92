/* Reads and checks a pop's parameters. */
#include "worker/pop/pop_params.h"

#include "base/subscription.h"
#include "log/spread.h"
#include "shm/maintenance.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"
#include "wire/uri.h"
#include "worker/core/queue_list.h"

enum { POP_MAX_BATCH = 10000, POP_MAX_PARTITIONS = 1000 };

enum param_type {
    PARAM_INT,
    PARAM_BOOL,
    PARAM_LENIENT_BOOL, /* a wrong value in a query only gets a warning */
    PARAM_WISH,
    PARAM_TEXT,
};

static const struct param {
    const char *name;
    enum param_type type;
    size_t offset;
} params[] = {
    {"batch", PARAM_INT, offsetof(struct pop_params, batch)},
    {"partitions", PARAM_INT, offsetof(struct pop_params, partitions)},
    {"leaseSeconds", PARAM_INT, offsetof(struct pop_params, lease_seconds)},
    {"timeout", PARAM_INT, offsetof(struct pop_params, timeout)},
    {"wait", PARAM_BOOL, offsetof(struct pop_params, wait)},
    {"commitOnDelivery", PARAM_LENIENT_BOOL, offsetof(struct pop_params, commit_on_delivery)},
    {"autoAck", PARAM_BOOL, offsetof(struct pop_params, auto_ack)},
    {"where", PARAM_TEXT, offsetof(struct pop_params, where)},
    {"autopilot", PARAM_BOOL, offsetof(struct pop_params, autopilot)},
    {"batchRetries", PARAM_LENIENT_BOOL, offsetof(struct pop_params, batch_retries)},
    {"conflation", PARAM_WISH, offsetof(struct pop_params, conflation)},
    {"consumerGroup", PARAM_TEXT, offsetof(struct pop_params, group)},
    {"subscriptionMode", PARAM_TEXT, offsetof(struct pop_params, mode)},
    {"subscriptionFrom", PARAM_TEXT, offsetof(struct pop_params, from)},
    {"namespace", PARAM_TEXT, offsetof(struct pop_params, namespace)},
    {"task", PARAM_TEXT, offsetof(struct pop_params, task)},
};
enum { PARAM_COUNT = sizeof params / sizeof *params };

/* Three values on the wire: absent is not false. */
static bool pop_read_wish(struct slice query, const char *name, struct arena *arena,
                          enum pop_wish *wish, struct err *err)
{
    struct slice text;
    bool found, yes = false;
    if (!uri_param(query, name, arena, &text, &found, err) ||
        !uri_param_bool(query, name, &yes, err))
        return false;
    *wish = !found ? POP_UNSAID : yes ? POP_YES : POP_NO;
    return true;
}

static bool param_from_query(const struct param *param, struct slice query, struct arena *arena,
                             struct pop_params *p, struct err *err)
{
    void *out = (char *)p + param->offset;
    switch (param->type) {
    case PARAM_INT:
        return uri_param_int(query, param->name, out, err);
    case PARAM_BOOL:
        return uri_param_bool(query, param->name, out, err);
    case PARAM_LENIENT_BOOL:
        if (!uri_param_bool(query, param->name, out, err))
            input_warn("%s was ignored: it must be true or false", param->name);
        return true;
    case PARAM_WISH:
        return pop_read_wish(query, param->name, arena, out, err);
    case PARAM_TEXT:
        break;
    }
    return uri_param_text(query, param->name, arena, out, err);
}

static bool param_from_json(const struct param *param, struct json_value v, struct arena *arena,
                            struct pop_params *p, struct err *err)
{
    void *out = (char *)p + param->offset;
    bool yes = false;
    switch (param->type) {
    case PARAM_INT:
        return json_field_int(v, param->name, out, err);
    case PARAM_BOOL:
    case PARAM_LENIENT_BOOL:
        return json_field_bool(v, param->name, out, err);
    case PARAM_WISH:
        if (!json_field_bool(v, param->name, &yes, err))
            return false;
        *(enum pop_wish *)out = yes ? POP_YES : POP_NO;
        return true;
    case PARAM_TEXT:
        break;
    }
    if (v.type != JSON_NUMBER || out != &p->from)
        return json_field_text(v, param->name, arena, out, err);
    p->from = v.raw;
    return true;
}

/* "now-" and up to nine digits: milliseconds before the database's present time. */
static bool pop_is_relative_time(const char *text)
{
    if (strncmp(text, "now-", 4) != 0)
        return false;
    size_t digits = strspn(text + 4, "0123456789");
    return digits >= 1 && digits <= 9 && text[4 + digits] == '\0';
}

/* Brings subscriptionMode and subscriptionFrom into the forms that log_subscription_v1 reads. */
static bool pop_normalize_subscription(struct pop_params *p, struct arena *arena, struct err *err)
{
    struct slice mode = slice_trim(p->mode), from = slice_trim(p->from);
    bool only_new = subscription_is_new(mode);
    if (!only_new && mode.n > 0 && from.n == 0 && !subscription_is_all(mode))
        input_warn("subscriptionMode \"%.*s\" is not all or new, and counts as all",
                   INPUT_QUOTE(mode));
    p->mode = only_new ? SLICE_LITERAL("new") : SLICE_LITERAL("all");
    p->from = from;
    if (from.n == 0)
        return true;
    if (slice_is(p->group, QUEUE_MODE_GROUP)) {
        input_warn("subscriptionFrom has no effect without consumerGroup");
        p->from = SLICE_LITERAL("");
        return true;
    }
    if (slice_is_any_case(from, "now")) {
        p->from = SLICE_LITERAL("now");
        return true;
    }
    if (subscription_is_all(from)) {
        p->from = SLICE_LITERAL("");
        p->mode = SLICE_LITERAL("all");
        return true;
    }
    if (slice_is_any_case(from, "infinity")) /* the group would never get a message */
        return err_set(err, "subscriptionFrom cannot be infinity; use now or ISO 8601");
    return (memchr(from.p, 0, from.n) == NULL && pop_is_relative_time(arena_cstr(arena, from))) ||
           timestamp_normalize("subscriptionFrom", arena, &p->from, err);
}

/* frames=true only permits a binary answer. Clients read JSON too, so the value does not matter. */
static void pop_skip_frames(struct slice query, struct arena *arena)
{
    struct slice ignored;
    if (!uri_param_text(query, "frames", arena, &ignored, NULL))
        input_warn("frames was ignored: it must be true or false");
}

static void pop_set_defaults(const struct settings *s, struct pop_params *p)
{
    p->batch = p->partitions = POP_LEFT_OUT;
    p->mode = slice_of(s->default_subscription_mode);
}

static void pop_apply_limits(const struct worker *w, struct pop_params *p)
{
    if (p->pinned && p->partitions > 1 &&
        !(slice_is(p->partition, DEFAULT_PARTITION) &&
          queue_list_spread(w->spread_queues, p->queue) == SPREAD_JOBS))
        input_warn("partitions has no effect on a pop of one partition");
    if (p->batch_retries && (p->batch == POP_LEFT_OUT || p->partitions == POP_LEFT_OUT)) {
        input_warn("batchRetries has no effect without both batch and partitions");
        p->batch_retries = false;
    }
    if (p->batch != POP_LEFT_OUT)
        p->batch = input_clamp("batch", p->batch, 1, POP_MAX_BATCH);
    if (p->partitions != POP_LEFT_OUT)
        p->partitions = p->partitions <= 0
                            ? POP_MAX_PARTITIONS
                            : input_clamp("partitions", p->partitions, 1, POP_MAX_PARTITIONS);
    p->lease_seconds = input_clamp("leaseSeconds", p->lease_seconds, 0, INT32_MAX);
    p->timeout = input_clamp("timeout", p->timeout, 0, w->settings.pop_max_timeout_ms);
}

/* 0, or the status of the refusal. */
static int pop_check_names(struct request *r, struct pop_params *p, struct err *err)
{
    int status = p->discovery ? 0 : scope_queue(scope_of(r), "queue", &p->queue, err);
    if (status == 0 && p->pinned)
        status = name_check("partition", p->partition, err);
    if (status == 0)
        status = name_check("consumerGroup", p->group, err);
    if (status == 0 && p->discovery && p->namespace.n > 0)
        status = name_check("namespace", p->namespace, err);
    if (status == 0 && p->discovery && p->task.n > 0)
        status = name_check("task", p->task, err);
    return status;
}

/* Why the parameters do not go together, or NULL. */
static const char *pop_conflict(const struct pop_params *p)
{
    if (p->discovery && p->namespace.n == 0 && p->task.n == 0)
        return "namespace or task is required";
    if (p->conflation == POP_YES && slice_is(p->group, QUEUE_MODE_GROUP))
        return "conflation requires consumerGroup: queue mode is a shared cursor with no group "
               "identity to hang a delivery policy on";
    if (p->conflation == POP_YES && p->auto_ack)
        return "conflation cannot be combined with autoAck: auto-ack commits at delivery with "
               "no lease, so a failed handler loses the tail and the at-least-once guarantee "
               "conflation exists to provide degrades to at-most-once";
    return NULL;
}

static bool pop_refuse(struct request *r, int status, const char *text)
{
    request_answer_error(r, status, "%s", text);
    return false;
}

static bool pop_refuse_conflict(struct request *r, const char *text)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"success\":false,\"error\":");
    json_write_string(&body, slice_of(text));
    BUF_PUT_LITERAL(&body, ",\"messages\":[]}");
    request_answer(r, 400, NULL, (struct slice){0}, &body);
    return false;
}

static bool pop_answer_paused(struct worker *w, struct request *r, const struct pop_params *p)
{
    /* An answer without the key would tell a conflating client that the server is too old. */
    struct buf body = {0};
    if (p->conflation == POP_YES)
        BUF_PUT_LITERAL(&body, "{\"messages\":[],\"paused\":true,\"conflation\":true}");
    WORKER_COUNT(w, pop_empty, 1);
    request_answer(r, body.n > 0 ? 200 : 204, NULL, (struct slice){0}, &body);
    return false;
}

static bool pop_check(struct worker *w, struct request *r, struct pop_params *p)
{
    struct err err;
    int status = pop_check_names(r, p, &err);
    if (status != 0)
        return pop_refuse(r, status, err.text);
    if (p->where.n > 0)
        return pop_refuse(r, 400, "where (filtered groups) is not supported");
    p->auto_ack |= p->commit_on_delivery; /* its newer name */
    if (!pop_normalize_subscription(p, request_arena(r), &err)) {
        p->from = SLICE_LITERAL("");
        p->from_error = arena_cstr(request_arena(r), slice_of(err.text));
    }
    const char *conflict = pop_conflict(p);
    if (conflict != NULL)
        return pop_refuse_conflict(r, conflict);
    if (maintenance_is_on(w->shm, MAINTENANCE_POP))
        return pop_answer_paused(w, r, p);
    pop_apply_limits(w, p);
    return true;
}

bool pop_params_from_query(struct worker *w, struct request *r, struct pop_params *p)
{
    const struct settings *s = &w->settings;
    struct slice path, query;
    struct err err;
    uri_split(request_head(r)->target, &path, &query);
    pop_set_defaults(s, p);
    p->group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    p->timeout = s->pop_default_timeout_ms < s->pop_max_timeout_ms ? s->pop_default_timeout_ms
                                                                   : s->pop_max_timeout_ms;
    pop_skip_frames(query, request_arena(r));
    for (size_t i = 0; i < PARAM_COUNT; i++)
        if (!param_from_query(&params[i], query, request_arena(r), p, &err))
            return pop_refuse(r, 400, err.text);
    return pop_check(w, r, p);
}

static bool pop_read_next(struct json_value next, struct arena *arena, struct pop_params *p,
                          struct err *err)
{
    struct json_value queue, partition, values[PARAM_COUNT];
    struct json_field fields[2 + PARAM_COUNT] = {{"queue", &queue}, {"partition", &partition}};
    for (size_t i = 0; i < PARAM_COUNT; i++)
        fields[2 + i] = (struct json_field){params[i].name, &values[i]};
    if (!json_field_pick(next, JSON_FIELDS(fields), err))
        return false;
    if (!json_present(queue))
        return err_set(err, "queue is required");
    for (size_t i = 0; i < PARAM_COUNT; i++)
        if (json_present(values[i]) && !param_from_json(&params[i], values[i], arena, p, err))
            return false;
    p->pinned = json_present(partition);
    return json_field_string(queue, "queue", arena, &p->queue, err) &&
           json_field_string(partition, "partition", arena, &p->partition, err);
}

bool pop_params_from_next(struct worker *w, struct request *r, struct json_value next,
                          struct slice group, struct pop_params *p)
{
    struct err err;
    pop_set_defaults(&w->settings, p);
    p->group = group;
    if (!pop_read_next(next, request_arena(r), p, &err))
        return pop_refuse(r, 400, err.text);
    if (!slice_equal(p->group, group))
        return pop_refuse(r, 400, "consumerGroup must be that of the acks, or be left out");
    if (p->wait || p->timeout != 0)
        input_warn("next never waits, so its wait and timeout were ignored");
    p->of_ack = true;
    p->wait = false;
    p->timeout = 0;
    return pop_check(w, r, p);
}
