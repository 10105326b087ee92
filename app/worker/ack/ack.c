/* POST /api/v1/ack and /ack/batch: from the body to running groups. */
#include "worker/ack/ack.h"

#include "log/job_id.h"
#include "wire/json_field.h"
#include "worker/ack/ack_result.h"

enum {
    ACK_MAX_ITEMS = 100000, /* bounds the memory of one request */
    ACK_RUNNING_MAX = 1000, /* groups of one request at a time */
    ACK_MAX_DELAY_SECONDS = 365 * 86400,
};

enum ack_status ack_status_of(struct json_value v, struct slice text)
{
    static const char *const completed[] = {"completed", "success", "acked", "ok"};
    if (!json_present(v))
        return ACK_COMPLETED;
    for (size_t i = 0; i < sizeof completed / sizeof *completed; i++)
        if (slice_is(text, completed[i]))
            return ACK_COMPLETED;
    if (slice_is(text, "retry"))
        return ACK_RETRY;
    if (slice_is(text, "dlq"))
        return ACK_DLQ;
    if (!slice_is(text, "failed"))
        input_warn("status \"%.*s\" is not completed, failed, retry or dlq, and counts as failed",
                   INPUT_QUOTE(text));
    return ACK_FAILED;
}

void ack_delay_read(struct json_value v, struct arena *arena, struct ack_item *item)
{
    struct err err;
    double seconds = 0;
    item->delay_ms = -1;
    if (!json_present(v))
        return;
    if (item->status != ACK_FAILED && item->status != ACK_RETRY) {
        input_warn("delaySeconds was ignored: it needs the status failed or retry");
    } else if (!json_field_number(v, "delaySeconds", arena, &seconds, &err)) {
        input_warn("%s, so it was ignored", err.text);
    } else if (seconds < 0) {
        input_warn("delaySeconds was raised to the minimum, 0");
        item->delay_ms = 0;
    } else if (seconds > ACK_MAX_DELAY_SECONDS) {
        input_warn("delaySeconds was lowered to the maximum, %d", ACK_MAX_DELAY_SECONDS);
        item->delay_ms = (int64_t)ACK_MAX_DELAY_SECONDS * 1000;
    } else {
        item->delay_ms = (int64_t)(seconds * 1000 + 0.999);
    }
}

bool ack_lease_is_plausible(struct slice lease)
{
    return lease.n <= ACK_MAX_LEASE_BYTES && (lease.n == 0 || memchr(lease.p, 0, lease.n) == NULL);
}

struct ack_fields {
    struct json_value transaction_id, partition_id, status, lease_id, reason, delay, result;
};

/* One partition may be spelled in two ways. */
struct ack_key {
    struct uuid partition; /* empty when it is none */
    bool partition_is_uuid, jobs;
    struct slice lease;
};

struct ack_group_node {
    struct table_node node;
    struct ack_group group;
};

static bool ack_group_equal(const struct table_node *node, const void *key)
{
    const struct ack_group *g = &TABLE_OWNER(node, const struct ack_group_node, node)->group;
    const struct ack_key *k = key;
    return g->partition_is_uuid == k->partition_is_uuid && g->jobs == k->jobs &&
           uuid_equal(&g->partition_id, &k->partition) && slice_equal(g->lease_text, k->lease);
}

/* In another spelling it is another lease to PostgreSQL, and the registry must not differ. */
static bool ack_lease_is_minted(struct slice lease, struct uuid *id)
{
    char text[UUID_TEXT_SIZE];
    if (!uuid_read(lease, id))
        return false;
    uuid_format(id, text);
    return slice_equal(lease, (struct slice){text, sizeof text});
}

static struct ack_group *ack_group_get(struct ack_request *ack, struct table *table,
                                       const struct ack_key *key)
{
    struct slice partition = {(const char *)key->partition.bytes, sizeof key->partition.bytes};
    uint64_t hash = table_hash(partition, key->lease);
    struct table_node *found = table_find(table, hash, key);
    if (found != NULL)
        return &TABLE_OWNER(found, struct ack_group_node, node)->group;
    struct ack_group_node *node = arena_zarray(request_arena(ack->r), 1, sizeof *node);
    struct ack_group *g = &node->group;
    g->request = ack;
    pg_call_init(&g->pg, ack->w->loop, ack->w->ack_lane, worker_deadline_ms(ack->w));
    g->pg.frees = true;
    g->pg.job.scope = scope_text(scope_of(ack->r));
    g->partition_id = key->partition;
    g->partition_is_uuid = key->partition_is_uuid;
    g->jobs = key->jobs;
    g->lease_text = key->lease;
    g->lease_is_minted = ack_lease_is_minted(key->lease, &g->lease_id);
    g->all_completed = true;
    g->conflated = -1;
    g->next = ack->groups;
    ack->groups = g;
    ack->open++;
    table_insert(table, &node->node, hash);
    return g;
}

static bool ack_parse_item(struct ack_request *ack, struct table *table, struct ack_item *item,
                           struct json_value v, bool single, struct err *err)
{
    struct ack_fields f;
    const struct json_field fields[] = {{"transactionId", &f.transaction_id},
                                        {"partitionId", &f.partition_id},
                                        {"status", &f.status},
                                        {"leaseId", &f.lease_id},
                                        {"error", &f.reason},
                                        {"delaySeconds", &f.delay},
                                        {"result", &f.result},
                                        {"consumerGroup", NULL},
                                        {"answer", NULL}};
    /* Only a single ack has the last two beside the other fields. */
    size_t count = sizeof fields / sizeof *fields - (single ? 0 : 2);
    struct ack_key key = {.lease = SLICE_LITERAL("")};
    struct slice partition = {0}, status = {0};
    item->transaction_id = SLICE_LITERAL("");
    struct arena *arena = request_arena(ack->r);
    if (v.type != JSON_OBJECT)
        return err_set(err, "must be an object, found %s", json_type_name(v.type));
    if (!json_field_pick(v, fields, count, err) ||
        !json_field_string(f.transaction_id, "transactionId", arena, &item->transaction_id, err) ||
        !json_field_string(f.partition_id, "partitionId", arena, &partition, err) ||
        !json_field_string(f.status, "status", arena, &status, err) ||
        !json_field_string(f.lease_id, "leaseId", arena, &key.lease, err))
        return false;
    json_field_prose(f.reason, arena, &item->reason);
    key.partition_is_uuid = uuid_read(partition, &key.partition);
    if (!key.partition_is_uuid)
        key.partition = (struct uuid){0};
    item->offset = job_id_offset(&key.partition);
    key.jobs = item->offset >= 0;
    key.partition = job_id_partition(&key.partition);
    item->hash = txn_hash_of(item->transaction_id);
    item->status = ack_status_of(f.status, status);
    ack_delay_read(f.delay, arena, item);
    ack_result_read(ack->w, f.result, key.jobs, arena, item);
    item->group = ack_group_get(ack, table, &key);
    item->group->has_results |= item->result.p != NULL;
    item->group->all_completed &= item->status == ACK_COMPLETED;
    item->group->count++;
    return true;
}

static bool ack_parse_items(struct ack_request *ack, const struct json_value *values, bool single,
                            struct err *err)
{
    struct table table = {.equal = ack_group_equal};
    bool ok = true;
    for (size_t i = 0; ok && i < ack->count; i++) {
        ok = ack_parse_item(ack, &table, &ack->items[i], values[i], single, err);
        if (!ok && ack->count > 1)
            (void)err_prefix(err, "acknowledgments[%zu]", i);
    }
    table_free(&table);
    return ok;
}

/* Nacks of jobs wait for each other at their cursor, and would take every connection meanwhile. */
static size_t ack_running_max(const struct ack_group *next)
{
    return next->jobs && !next->all_completed ? 1 : ACK_RUNNING_MAX;
}

static enum pop_next_acks ack_kind(const struct ack_request *ack)
{
    bool jobs = true;
    for (const struct ack_group *g = ack->groups; g != NULL; g = g->next) {
        if (!g->all_completed)
            return NEXT_AFTER_NACKS;
        jobs &= g->jobs;
    }
    return jobs ? NEXT_AFTER_JOBS : NEXT_AFTER_MESSAGES;
}

/* Starts groups, but not all of thousands: others acknowledge too. One may end at once. */
static void ack_start_some(struct ack_request *ack)
{
    bool first = ack->next == ack->groups;
    ack->open++; /* the request must not end meanwhile */
    ack->starting = true;
    while (ack->next != NULL && ack->running < ack_running_max(ack->next)) {
        struct ack_group *g = ack->next;
        ack->next = g->next;
        ack->running++;
        if (!g->partition_is_uuid)
            ack_group_fail(g, ACK_UNRESOLVABLE);
        else if (!ack_lease_is_plausible(g->lease_text))
            ack_group_fail(g, ACK_INVALID_LEASE);
        else
            ack_group_start(g);
    }
    ack->starting = false;
    if (first && ack->pop != NULL)
        pop_next_overlap(ack->pop, ack_kind(ack));
    if (--ack->open == 0)
        ack_answer(ack);
}

static void ack_continue(struct ack_request *ack)
{
    ack->running--;
    if (--ack->open == 0)
        ack_answer(ack);
    else if (ack->next != NULL && !ack->starting)
        ack_start_some(ack);
}

/* Gives each group its items, in request order, then starts them. */
static void ack_start_groups(struct ack_request *ack)
{
    struct arena *arena = request_arena(ack->r);
    for (struct ack_group *g = ack->groups; g != NULL; g = g->next) {
        g->items = arena_alloc(arena, g->count * sizeof *g->items);
        g->count = 0;
    }
    for (size_t i = 0; i < ack->count; i++) {
        struct ack_group *g = ack->items[i].group;
        g->items[g->count++] = &ack->items[i];
    }
    ack->next = ack->groups;
    ack_start_some(ack);
}

static void ack_run(struct ack_request *ack, const struct json_value *values, bool single,
                    struct json_value next)
{
    struct err err;
    ack->items = arena_zarray(request_arena(ack->r), ack->count, sizeof *ack->items);
    if (!ack_parse_items(ack, values, single, &err)) {
        request_answer_error(ack->r, 400, "bad body: %s", err.text);
        return;
    }
    if (next.type == JSON_OBJECT)
        ack->pop = pop_next_new(ack->w, ack->r, next, ack->consumer_group);
    else if (json_present(next))
        input_warn("next was ignored: it must be an object with queue, found %s",
                   json_type_name(next.type));
    ack_start_groups(ack);
}

/* Reads what both routes share; list and next are NULL for a single ack. NULL: refused and
 * answered. */
static struct ack_request *ack_begin(struct worker *w, struct request *r, struct json_value *body,
                                     struct json_value *list, struct json_value *next)
{
    struct err err;
    struct json_value group, answer;
    const struct json_field fields[] = {
        {"consumerGroup", &group}, {"answer", &answer}, {"acknowledgments", list}, {"next", next}};
    struct ack_request *ack = arena_zarray(request_arena(r), 1, sizeof *ack);
    ack->w = w;
    ack->r = r;
    ack->group_done = ack_continue;
    ack->consumer_group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    WORKER_COUNT(w, ack_requests, 1);
    bool ok =
        json_field_document(request_body(r), body, &err) &&
        (list != NULL ? json_field_pick(*body, JSON_FIELDS(fields), &err)
                      : json_field_peek(*body, JSON_FIELDS(fields), &err)) &&
        json_field_string(group, "consumerGroup", request_arena(r), &ack->consumer_group, &err);
    if (!ok) {
        request_answer_error(r, 400, "bad body: %s", err.text);
        return NULL;
    }
    ack->counts_only =
        answer.type == JSON_STRING && slice_is(json_prose(answer, request_arena(r)), "counts");
    if (json_present(answer) && !ack->counts_only)
        input_warn("answer is not \"counts\" and was ignored");
    int status = name_check("consumerGroup", ack->consumer_group, &err);
    if (status != 0) {
        request_answer_error(r, status, "bad body: %s", err.text);
        return NULL;
    }
    return ack;
}

void ack_handle_single(const struct route_call *c)
{
    struct json_value body;
    struct ack_request *ack = ack_begin(c->w, c->r, &body, NULL, NULL);
    if (ack == NULL)
        return;
    ack->count = 1;
    ack_run(ack, &body, true, (struct json_value){0});
}

void ack_handle_batch(const struct route_call *c)
{
    struct request *r = c->r;
    struct json_value body, list, next, element;
    struct ack_request *ack = ack_begin(c->w, r, &body, &list, &next);
    if (ack == NULL)
        return;
    if (list.type != JSON_ARRAY) {
        request_answer_error(r, 400, "bad body: acknowledgments must be an array, found %s",
                             json_type_name(list.type));
        return;
    }
    struct json_iter it = json_iterate(list);
    while (json_next(&it, &element))
        ack->count++;
    if (ack->count > ACK_MAX_ITEMS) {
        request_answer_error(r, 413, "bad body: acknowledgments has %zu elements, the limit is %d",
                             ack->count, ACK_MAX_ITEMS);
        return;
    }
    struct json_value *values = arena_alloc(request_arena(r), ack->count * sizeof *values);
    it = json_iterate(list);
    for (size_t i = 0; json_next(&it, &element); i++)
        values[i] = element;
    ack_run(ack, values, false, next);
}
