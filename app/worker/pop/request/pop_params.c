/* Reads and checks a pop's parameters. */
#include "worker/pop/request/pop_params.h"

#include "base/subscription.h"
#include "log/spread.h"
#include "wire/json_field.h"
#include "wire/timestamp.h"
#include "wire/uri.h"
#include "worker/access/group_guard.h"
#include "worker/core/filter_condition.h"
#include "worker/core/holder.h"
#include "worker/core/queue_list.h"
#include "worker/core/task_header.h"
#include "worker/pop/wait/pop_stop.h"

#include <stdlib.h>

/* The parameters as they were sent. */
struct reading {
    struct pop_params p;
    struct pop_queue_params each; /* what an entry of a list may override */
    bool commit_on_delivery;
    struct slice where; /* p is NULL if it is absent */
};

enum param_type {
    PARAM_INT,
    PARAM_BOOL,
    PARAM_WISH,
    PARAM_TEXT,
};

static const struct param {
    const char *name;
    enum param_type type;
    size_t offset;
} params[] = {
    {"batch", PARAM_INT, offsetof(struct reading, each.batch)},
    {"partitions", PARAM_INT, offsetof(struct reading, each.partitions)},
    {"leaseSeconds", PARAM_INT, offsetof(struct reading, each.lease_seconds)},
    {"batchRetries", PARAM_BOOL, offsetof(struct reading, each.batch_retries)},
    {"consumerGroup", PARAM_TEXT, offsetof(struct reading, each.group)},
    {"timeout", PARAM_INT, offsetof(struct reading, p.timeout)},
    {"wait", PARAM_BOOL, offsetof(struct reading, p.wait)},
    {"commitOnDelivery", PARAM_BOOL, offsetof(struct reading, commit_on_delivery)},
    {"autoAck", PARAM_BOOL, offsetof(struct reading, p.auto_ack)},
    {"where", PARAM_TEXT, offsetof(struct reading, where)},
    {"autopilot", PARAM_BOOL, offsetof(struct reading, p.autopilot)},
    {"conflation", PARAM_WISH, offsetof(struct reading, p.conflation)},
    {"subscriptionMode", PARAM_TEXT, offsetof(struct reading, p.mode)},
    {"subscriptionFrom", PARAM_TEXT, offsetof(struct reading, p.from)},
    {"namespace", PARAM_TEXT, offsetof(struct reading, p.namespace)},
    {"task", PARAM_TEXT, offsetof(struct reading, p.task)},
    {"consumer", PARAM_TEXT, offsetof(struct reading, p.consumer)},
};
enum { PARAM_COUNT = sizeof params / sizeof *params, PARAMS_OF_ENTRY = 5 /* the first */ };

/* Three values on the wire: absent is not false. */
static bool pop_read_wish(struct slice query, const char *name, struct arena *arena,
                          enum pop_flag *flag, struct err *err)
{
    struct slice text;
    bool found, yes = false;
    if (!uri_param(query, name, arena, &text, &found, err) ||
        !uri_param_bool(query, name, &yes, err))
        return false;
    *flag = !found ? POP_UNSET : yes ? POP_YES : POP_NO;
    return true;
}

static bool param_from_query(const struct param *param, struct slice query, struct arena *arena,
                             struct reading *in, struct err *err)
{
    void *out = (char *)in + param->offset;
    switch (param->type) {
    case PARAM_INT:
        return uri_param_int(query, param->name, out, err);
    case PARAM_BOOL:
        return uri_param_bool(query, param->name, out, err);
    case PARAM_WISH:
        return pop_read_wish(query, param->name, arena, out, err);
    case PARAM_TEXT:
        break;
    }
    return uri_param_text(query, param->name, arena, out, err);
}

static bool param_from_json(const struct param *param, struct json_value v, struct arena *arena,
                            struct reading *in, struct err *err)
{
    void *out = (char *)in + param->offset;
    bool yes = false;
    switch (param->type) {
    case PARAM_INT:
        return json_field_int(v, param->name, out, err);
    case PARAM_BOOL:
        return json_field_bool(v, param->name, out, err);
    case PARAM_WISH:
        if (!json_field_bool(v, param->name, &yes, err))
            return false;
        *(enum pop_flag *)out = yes ? POP_YES : POP_NO;
        return true;
    case PARAM_TEXT:
        break;
    }
    if (out == &in->where && (v.type == JSON_ARRAY || v.type == JSON_OBJECT)) {
        in->where = v.raw;
        return true;
    }
    if (v.type != JSON_NUMBER || out != &in->p.from)
        return json_field_text(v, param->name, arena, out, err);
    in->p.from = v.raw;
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

static size_t pop_count_groupless(const struct pop_params *p)
{
    size_t count = 0;
    for (size_t i = 0; i < p->count; i++)
        count += slice_is(p->queues[i].group, QUEUE_MODE_GROUP);
    return count;
}

/* Brings subscriptionMode and subscriptionFrom into the forms that log_subscription_v1 reads. */
static bool pop_normalize_subscription(struct pop_params *p, struct arena *arena, struct err *err)
{
    struct slice mode = slice_trim(p->mode), from = slice_trim(p->from);
    bool only_new = subscription_is_new(mode);
    /* Beside subscriptionFrom, Queen MQ's examples send the mode "timestamp". */
    if (!only_new && mode.n > 0 && from.n == 0 && !subscription_is_all(mode))
        return err_set(err, "subscriptionMode \"%.*s\" is unknown; send all or new",
                       INPUT_QUOTE(mode));
    p->mode = only_new ? SLICE_LITERAL("new") : SLICE_LITERAL("all");
    p->from = from;
    if (from.n == 0)
        return true;
    if (pop_count_groupless(p) == p->count) {
        input_ignore("subscriptionFrom has no effect without consumerGroup");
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

/* Clients read JSON too, so no value of frames is an error. */
static bool pop_permits_frames(struct slice query, struct arena *arena)
{
    struct slice value = {0};
    return uri_param_text(query, "frames", arena, &value, NULL) && slice_is(value, "true");
}

static struct reading pop_defaults(const struct worker *w, const struct pop_params *p,
                                   struct slice group)
{
    struct reading in = {
        .p = *p, .each = {.group = group, .batch = POP_LEFT_OUT, .partitions = POP_LEFT_OUT}};
    bool only_new =
        subscription_is_new(slice_trim(slice_of(w->settings.default_subscription_mode)));
    in.p.mode = only_new ? SLICE_LITERAL("new") : SLICE_LITERAL("all");
    return in;
}

static void pop_apply_limits(const struct worker *w, const struct pop_params *p,
                             struct pop_queue_params *q)
{
    if (p->kind == POP_OF_PARTITION && q->partitions > 1 &&
        !(slice_is(p->partition, DEFAULT_PARTITION) &&
          queue_list_spread(w->spread_queues, q->queue) == SPREAD_JOBS))
        input_ignore("partitions has no effect on a pop of one partition");
    if (q->batch_retries && (q->batch == POP_LEFT_OUT || q->partitions == POP_LEFT_OUT))
        input_refuse("batchRetries needs both batch and partitions");
    if (q->batch == 0) /* Queen MQ's Go library can send it */
        q->batch = input_clamp("batch", q->batch, 1, POP_MAX_BATCH);
    else if (q->batch != POP_LEFT_OUT)
        q->batch = input_cap("batch", q->batch, 1, POP_MAX_BATCH);
    if (q->partitions != POP_LEFT_OUT)
        q->partitions = q->partitions <= 0
                            ? POP_MAX_PARTITIONS
                            : input_cap("partitions", q->partitions, 1, POP_MAX_PARTITIONS);
    q->lease_seconds = input_range("leaseSeconds", q->lease_seconds, 0, INT32_MAX);
}

/* 0, or the status of the refusal. */
static int pop_check_names(struct request *r, const struct pop_params *p,
                           struct pop_queue_params *q, struct err *err)
{
    bool labels = p->kind == POP_OF_LABELS;
    struct grant_need need = {.op = GRANT_CONSUME,
                              .partition = p->kind == POP_OF_PARTITION ? grant_name(p->partition)
                                                                       : grant_all(),
                              .group = grant_name(q->group)};
    int status = labels ? 0 : scope_queue_for(scope_of(r), need, &q->queue, err);
    if (status == 0 && p->kind == POP_OF_PARTITION)
        status = name_check("partition", p->partition, err);
    if (status == 0)
        status = name_check_consumer("consumerGroup", q->group, err);
    if (status == 0 && labels && p->namespace.n > 0)
        status = name_check("namespace", p->namespace, err);
    if (status == 0 && labels && p->task.n > 0)
        status = name_check("task", p->task, err);
    return status;
}

struct entry_node {
    struct table_node node;
    const struct pop_queue_params *entry;
};

static bool entry_equal(const struct table_node *node, const void *key)
{
    const struct pop_queue_params *a = TABLE_OWNER(node, const struct entry_node, node)->entry;
    const struct pop_queue_params *b = key;
    return slice_equal(a->queue, b->queue) && slice_equal(a->group, b->group);
}

static bool pop_check_distinct(const struct pop_params *p, struct err *err)
{
    struct entry_node *nodes = mem_zalloc(p->count * sizeof *nodes);
    struct table seen = {.equal = entry_equal};
    size_t i = 0;
    for (; i < p->count; i++) {
        uint64_t hash = table_hash(p->queues[i].queue, p->queues[i].group);
        if (table_find(&seen, hash, &p->queues[i]) != NULL)
            break;
        nodes[i].entry = &p->queues[i];
        table_insert(&seen, &nodes[i].node, hash);
    }
    table_free(&seen);
    free(nodes);
    return i == p->count ||
           err_set(err, "queues[%zu]: an earlier entry has the same queue and consumerGroup", i);
}

/* Why the parameters do not go together, or NULL. */
static const char *pop_conflict(const struct pop_params *p)
{
    if (p->kind == POP_OF_LABELS && p->namespace.n == 0 && p->task.n == 0)
        return "namespace or task is required";
    if (p->kind == POP_OF_LIST && p->namespace.n + p->task.n > 0)
        return "namespace and task cannot be combined with queues";
    if (p->conflation == POP_YES && pop_count_groupless(p) > 0)
        return "conflation requires consumerGroup: queue mode is a shared cursor with no group "
               "identity to hang a delivery policy on";
    if (p->conflation == POP_YES && p->auto_ack)
        return "conflation cannot be combined with autoAck: auto-ack commits at delivery with "
               "no lease, so a failed handler loses the tail and the at-least-once guarantee "
               "conflation exists to provide degrades to at-most-once";
    return NULL;
}

static bool pop_check_where(struct slice text, struct arena *arena, struct pop_params *p,
                            struct pop_refusal *refusal)
{
    if (text.p == NULL)
        return true;
    if (p->kind == POP_OF_LABELS || p->kind == POP_OF_LIST || pop_count_groupless(p) > 0) {
        refusal->code = "bad_request";
        return err_set(&refusal->err, "where needs a consumerGroup, and a pop of one queue");
    }
    p->has_where = filter_condition_of_text(text, arena, &p->where, &refusal->err);
    if (!p->has_where)
        refusal->code = "bad_where";
    return p->has_where;
}

/* Any other kind of pop has needed a grant for all partitions. */
static void pop_guard_group(const struct worker *w, const struct request *r, struct pop_params *p)
{
    if (p->kind != POP_OF_PARTITION)
        return;
    struct group_choice choice = {.queue = p->queues->queue,
                                  .group = p->queues->group,
                                  .only_new = slice_is(p->mode, "new"),
                                  .has_more =
                                      p->from.n > 0 || p->conflation == POP_YES || p->has_where};
    p->mode = group_guard_mode(w, r, choice);
}

/* Makes *p of what was read. refusal->status is 400 unless this changes it. */
static bool pop_check(const struct worker *w, struct request *r, const struct reading *in,
                      struct pop_params *p, struct pop_refusal *refusal)
{
    struct arena *arena = request_arena(r);
    struct err *err = &refusal->err;
    *p = in->p;
    p->must_exist = p->kind != POP_OF_LABELS && request_is_of_task(r);
    if (p->kind != POP_OF_LIST) {
        p->queues = arena_alloc(arena, sizeof *p->queues);
        p->queues[p->count++] = in->each;
    }
    for (size_t i = 0; i < p->count; i++) {
        int status = pop_check_names(r, p, &p->queues[i], err);
        if (status == 0)
            continue;
        refusal->status = status;
        return p->kind == POP_OF_LIST && err_prefix(err, "queues[%zu]", i);
    }
    if (p->count > 1 && !pop_check_distinct(p, err))
        return false;
    if (!holder_check(p->consumer, err))
        return false;
    if (!pop_check_where(in->where, arena, p, refusal))
        return false;
    p->auto_ack |= in->commit_on_delivery; /* its newer name */
    if (!pop_normalize_subscription(p, arena, err))
        return false;
    const char *conflict = pop_conflict(p);
    refusal->is_conflict = conflict != NULL;
    if (conflict != NULL)
        return err_set(err, "%s", conflict);
    pop_guard_group(w, r, p);
    for (size_t i = 0; i < p->count; i++)
        pop_apply_limits(w, p, &p->queues[i]);
    p->timeout = input_cap("timeout", p->timeout, 0, w->settings.pop_max_timeout_ms);
    p->timeout = scope_limit_wait_ms(r, p->timeout);
    refusal->status = 0;
    return true;
}

/* Reads the first `count` parameters of the table from an object, and picks its other members. */
static bool pop_read_object(struct json_value object, size_t count, const struct json_field *others,
                            size_t other_count, struct arena *arena, struct reading *in,
                            struct err *err)
{
    enum { OTHERS_MAX = 3 };
    struct json_value values[PARAM_COUNT];
    struct json_field fields[PARAM_COUNT + OTHERS_MAX];
    memcpy(fields, others, other_count * sizeof *others);
    for (size_t i = 0; i < count; i++)
        fields[other_count + i] = (struct json_field){params[i].name, &values[i]};
    if (!json_field_pick(object, fields, other_count + count, err))
        return false;
    for (size_t i = 0; i < count; i++)
        if (json_present(values[i]) && !param_from_json(&params[i], values[i], arena, in, err))
            return false;
    return true;
}

static bool pop_read_entry(struct json_value v, struct arena *arena, struct pop_queue_params *entry,
                           struct err *err)
{
    struct json_value queue, partition;
    const struct json_field others[] = {{"queue", &queue}, {"partition", &partition}};
    struct reading in = {.each = *entry};
    if (v.type != JSON_OBJECT)
        return err_set(err, "must be an object with queue, found %s", json_type_name(v.type));
    if (!pop_read_object(v, PARAMS_OF_ENTRY, JSON_FIELDS(others), arena, &in, err))
        return false;
    if (!json_present(queue))
        return err_set(err, "queue is required");
    if (json_present(partition))
        return err_set(err, "partition is not supported in a list");
    *entry = in.each;
    return json_field_string(queue, "queue", arena, &entry->queue, err);
}

/* After the other parameters, which are the defaults of each entry. */
static bool pop_read_list(struct json_value list, struct arena *arena, struct reading *in,
                          struct err *err)
{
    struct json_value element;
    if (!json_field_list(list, "queues", POP_MAX_QUEUES, &in->p.count, err))
        return false;
    if (in->p.count == 0)
        return err_set(err, "queues must have 1 to %d entries", POP_MAX_QUEUES);
    in->p.queues = arena_zarray(arena, in->p.count, sizeof *in->p.queues);
    struct json_iter it = json_iterate(list);
    for (size_t i = 0; json_next(&it, &element); i++) {
        in->p.queues[i] = in->each;
        if (!pop_read_entry(element, arena, &in->p.queues[i], err))
            return err_prefix(err, "queues[%zu]", i);
    }
    return true;
}

bool pop_params_from_route(struct worker *w, struct request *r, struct slice queue,
                           struct arena *scratch, struct pop_params *p, struct pop_refusal *refusal)
{
    const struct settings *s = &w->settings;
    struct arena *arena = request_arena(r);
    struct slice path, query, worker_id = {0};
    struct json_value list;
    struct reading in = pop_defaults(w, p, SLICE_LITERAL(QUEUE_MODE_GROUP));
    *refusal = (struct pop_refusal){.status = 400};
    uri_split(request_head(r)->target, &path, &query);
    in.each.queue = queue;
    in.p.timeout = s->pop_default_timeout_ms < s->pop_max_timeout_ms ? s->pop_default_timeout_ms
                                                                     : s->pop_max_timeout_ms;
    in.p.frames = pop_permits_frames(query, arena);
    for (size_t i = 0; i < PARAM_COUNT; i++)
        if (!param_from_query(&params[i], query, arena, &in, &refusal->err))
            return false;
    if (!uri_param_text(query, "workerId", arena, &worker_id, &refusal->err))
        return false;
    in.p.stop_key = worker_id.n > 0 ? pop_stop_key(r, worker_id) : 0;
    if (p->kind != POP_OF_LIST)
        return pop_check(w, r, &in, p, refusal);
    if (!json_field_body(request_body(r), &(struct json_field){"queues", &list}, 1,
                         &refusal->err) ||
        !pop_read_list(list, scratch, &in, &refusal->err))
        return err_prefix(&refusal->err, "bad body");
    scope_use_arena(scope_of(r), scratch);
    bool valid = pop_check(w, r, &in, p, refusal);
    scope_use_arena(scope_of(r), arena);
    return valid;
}

struct pop_params pop_params_for_answer(struct request *r, const struct pop_params *p)
{
    if (p->kind != POP_OF_LIST && !p->of_ack) /* nothing of it is from a body */
        return *p;
    struct arena *arena = request_arena(r);
    struct pop_queue_params *first = arena_alloc(arena, sizeof *first);
    *first = p->queues[0];
    first->queue = arena_copy(arena, first->queue);
    first->group = arena_copy(arena, first->group);
    struct pop_params kept = *p;
    kept.queues = first;
    kept.count = 1;
    kept.from = arena_copy(arena, p->from);
    kept.consumer = arena_copy(arena, p->consumer);
    kept.acked_lease = arena_copy(arena, p->acked_lease);
    return kept;
}

static bool pop_read_next(struct json_value next, struct arena *arena, struct reading *in,
                          struct err *err)
{
    struct json_value queue, partition, list;
    const struct json_field others[] = {
        {"queue", &queue}, {"partition", &partition}, {"queues", &list}};
    struct slice group = in->each.group;
    if (!pop_read_object(next, PARAM_COUNT, JSON_FIELDS(others), arena, in, err))
        return false;
    if (json_present(list) && !json_present(queue)) {
        in->p.kind = POP_OF_LIST;
        return json_present(partition) ? err_set(err, "partition cannot be combined with queues")
                                       : pop_read_list(list, arena, in, err);
    }
    if (!json_present(queue))
        return err_set(err, "queue is required");
    if (json_present(list))
        input_refuse("next.queues cannot be combined with next.queue");
    in->p.kind = json_present(partition) ? POP_OF_PARTITION : POP_OF_QUEUE;
    return json_field_string(queue, "queue", arena, &in->each.queue, err) &&
           json_field_string(partition, "partition", arena, &in->p.partition, err) &&
           (slice_equal(in->each.group, group) ||
            err_set(err, "consumerGroup must be that of the acks, or be left out"));
}

bool pop_params_from_next(struct worker *w, struct request *r, struct json_value next,
                          struct slice group, struct pop_params *p, struct pop_refusal *refusal)
{
    struct reading in = pop_defaults(w, p, group);
    *refusal = (struct pop_refusal){.status = 400};
    if (!pop_read_next(next, request_arena(r), &in, &refusal->err))
        return false;
    if (in.p.wait || in.p.timeout != 0)
        input_refuse("next never waits; leave out its wait and timeout");
    in.p.of_ack = true;
    in.p.wait = false;
    in.p.timeout = 0;
    return pop_check(w, r, &in, p, refusal);
}
