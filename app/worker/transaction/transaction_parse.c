/* The body of a transaction: operations, riders, leases. */
#include "worker/transaction/transaction_parse.h"

#include "log/job_id.h"
#include "log/partition_number.h"
#include "wire/json_field.h"
#include "worker/ack/ack_params.h"
#include "worker/core/payload.h"
#include "worker/kv/kv_condition.h"
#include "worker/kv/kv_grants.h"
#include "worker/items/item_params.h"
#include "worker/items/item_render.h"

#include <stdarg.h>
#include <stdio.h>

enum { TXN_MAX_ENTRIES = PUSH_MAX_ITEMS, TXN_MAX_KV_KEYS = 256 };

struct txn_parse {
    struct worker *w;
    struct request *r;
    struct arena *arena;
    struct txn_request *req;
    struct txn_refusal *refusal;
    struct table cursors;
    struct push_binary binary; /* empty for a JSON body */
    bool hopeless; /* `refusal` is set already, unless the rest of the body has a worse fault */
};

static bool refuse(struct txn_parse *p, int status, const char *fmt, ...) PRINTF_LIKE(3, 4);
static bool refuse(struct txn_parse *p, int status, const char *fmt, ...)
{
    va_list ap;
    p->refusal->status = status;
    p->refusal->reason = "bad_request";
    va_start(ap, fmt);
    (void)vsnprintf(p->refusal->text.text, sizeof p->refusal->text.text, fmt, ap);
    va_end(ap);
    return false;
}

/* First pass: what there is, so that arrays can be made. */
static bool count_operation(struct txn_parse *p, size_t index, struct json_value op)
{
    struct json_value type, items, item;
    const struct json_field fields[] = {{"type", &type}, {"items", &items}};
    struct slice name = {"", 0};
    struct err err;
    if (op.type != JSON_OBJECT)
        return refuse(p, 400, "operations[%zu] must be an object, found %s", index,
                      json_type_name(op.type));
    if (!json_field_peek(op, JSON_FIELDS(fields), &err) ||
        !json_field_string(type, "type", p->arena, &name, &err))
        return refuse(p, 400, "operations[%zu]: %s", index, err.text);
    if (slice_is(name, "ack")) {
        p->req->ack_count++;
    } else if (slice_is(name, "link")) {
        p->req->push_count++;
    } else if (slice_is(name, "push")) {
        if (json_present(items) && items.type != JSON_ARRAY)
            return refuse(p, 400, "operations[%zu].items must be an array, found %s", index,
                          json_type_name(items.type));
        if (!json_present(items))
            p->req->push_count++;
        for (struct json_iter it = json_iterate(items); json_next(&it, &item);)
            p->req->push_count++;
    } else if (name.n == 0) {
        return refuse(p, 400, "every transaction operation needs a `type` of push or ack");
    } else if (slice_is(name, "kv") || slice_is(name, "timer") || slice_is(name, "timers")) {
        return refuse(p, 400,
                      "kv and timer operations are TOP-LEVEL arrays of the request (\"kv\":[...], "
                      "\"timers\":[...]), never elements of `operations`");
    } else {
        return refuse(p, 400,
                      "segments transaction supports only push and ack operations, got `%.*s`",
                      SLICE_ARGS(name));
    }
    return true;
}

static bool parse_push(struct txn_parse *p, struct json_iter *at, const char *where)
{
    struct txn_request *req = p->req;
    struct push_item *item = &req->pushes[req->push_count++];
    struct err err;
    int status = push_item_parse(p->w, p->r, at, PUSH_TRANSACTION, NULL, item, &err);
    if (status != 0)
        return refuse(p, status, "%s: %s", where, err.text);
    req->entries[req->entry_count++].push = item;
    return true;
}

static bool parse_link(struct txn_parse *p, struct json_value op, size_t index)
{
    struct txn_request *req = p->req;
    struct push_item *item = &req->pushes[req->push_count++];
    struct json_value queue, partition, from, headers;
    struct push_condition_members condition;
    const struct json_field fields[] = {{"queue", &queue},
                                        {"partition", &partition},
                                        {"from", &from},
                                        {"headers", &headers},
                                        {"expectedOffset", &condition.expected_offset},
                                        {"partitionId", &condition.partition_id},
                                        {"previousTs", &condition.previous_ts},
                                        {"expectedPartitionId", &condition.expected_id},
                                        {"type", NULL}};
    struct err err;
    item->partition = SLICE_LITERAL("Default");
    if (!json_field_pick(op, JSON_FIELDS(fields), &err) ||
        !json_field_string(queue, "queue", p->arena, &item->queue, &err) ||
        !json_field_string(partition, "partition", p->arena, &item->partition, &err) ||
        !push_condition_read(p->arena, &condition, item, &err))
        return refuse(p, 400, "operations[%zu]: %s", index, err.text);
    if (!json_present(queue) || !json_present(from))
        return refuse(p, 400, "operations[%zu]: a link needs queue and from", index);
    int status = push_fault_status(push_item_address(p->r, item, &err));
    if (status != 0)
        return refuse(p, status, "operations[%zu]: %s", index, err.text);
    status = push_link_parse(p->r, from, NULL, item, &err);
    if (status != 0)
        return refuse(p, status, "operations[%zu].from: %s", index, err.text);
    item->link->attributes = payload_read_attributes(p->r, (struct json_value){0}, headers);
    push_links_add(&req->links, item, req->entry_count);
    req->entries[req->entry_count++].push = item;
    return true;
}

static void name_lease(struct txn_parse *p, struct slice lease)
{
    struct txn_request *req = p->req;
    if (lease.n == 0)
        return;
    req->names_leases = true;
    if (!ack_lease_is_plausible(lease) ||
        (req->lease_count > 0 && slice_equal(req->leases[req->lease_count - 1], lease)))
        return;
    req->leases = arena_grow(p->arena, req->leases, req->lease_count, sizeof *req->leases);
    req->leases[req->lease_count++] = lease;
}

/* For an ack that cannot be right, whatever the database says. The first one is reported. */
static void hopeless(struct txn_parse *p, size_t index, struct slice text)
{
    if (p->hopeless)
        return;
    p->hopeless = true;
    (void)refuse(p, 200, "operation %zu: %.*s", index, SLICE_ARGS(text));
    p->refusal->reason = "rejected_ack";
}

static bool cursor_equal(const struct table_node *node, const void *key)
{
    const struct txn_cursor *c = TABLE_OWNER(node, const struct txn_cursor, node), *k = key;
    return uuid_equal(&c->partition_id, &k->partition_id) && slice_equal(c->group, k->group);
}

/* key: has only its partition_id and group. */
static struct txn_cursor *cursor_get(struct txn_parse *p, const struct txn_cursor *key)
{
    struct txn_request *req = p->req;
    struct slice id = {(const char *)key->partition_id.bytes, sizeof key->partition_id.bytes};
    uint64_t hash = table_hash(id, key->group);
    struct table_node *found = table_find(&p->cursors, hash, key);
    if (found != NULL)
        return TABLE_OWNER(found, struct txn_cursor, node);
    struct txn_cursor *c = arena_alloc(p->arena, sizeof *c);
    *c = *key;
    c->first = req->entry_count;
    c->all_completed = true;
    req->cursors[req->cursor_count++] = c;
    table_insert(&p->cursors, &c->node, hash);
    return c;
}

static bool parse_ack(struct txn_parse *p, struct json_value op, size_t index)
{
    struct txn_request *req = p->req;
    struct ack_item *ack = &req->acks[req->ack_count++];
    struct txn_entry *entry = &req->entries[req->entry_count];
    struct json_value transaction_id, partition_id, status, group, lease_id, reason, delay, result;
    struct json_value unstarted, offset;
    const struct json_field fields[] = {{"transactionId", &transaction_id},
                                        {"partitionId", &partition_id},
                                        {"offset", &offset},
                                        {"status", &status},
                                        {"consumerGroup", &group},
                                        {"leaseId", &lease_id},
                                        {"error", &reason},
                                        {"result", &result},
                                        {"unstarted", &unstarted},
                                        {"delaySeconds", &delay},
                                        {"type", NULL}};
    struct slice partition = {0}, status_text = {0}, lease = SLICE_LITERAL("");
    struct txn_cursor key = {0};
    struct err err;
    ack->transaction_id = SLICE_LITERAL("");
    if (!json_field_pick(op, JSON_FIELDS(fields), &err) ||
        !json_field_string(transaction_id, "transactionId", p->arena, &ack->transaction_id, &err) ||
        !json_field_string(partition_id, "partitionId", p->arena, &partition, &err) ||
        !json_field_string(status, "status", p->arena, &status_text, &err) ||
        !json_field_string(group, "consumerGroup", p->arena, &key.group, &err) ||
        !json_field_string(lease_id, "leaseId", p->arena, &lease, &err))
        return refuse(p, 400, "operations[%zu]: %s", index, err.text);
    if (key.group.n == 0)
        key.group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    int refused = name_check_consumer("consumerGroup", key.group, &err);
    if (refused != 0)
        return refuse(p, refused, "operations[%zu]: %s", index, err.text);
    ack->hash = txn_hash_of(ack->transaction_id);
    ack->status = ack_status_of(status, status_text);
    ack_delay_read(delay, p->arena, ack);
    json_field_prose(reason, p->arena, &ack->reason);
    ack_unstarted_read(unstarted, ack);
    entry->ack = ack;
    name_lease(p, lease);
    if (!partition_id_read(partition, &key.partition_id)) {
        hopeless(p, req->entry_count++, ack_error_text(ACK_UNRESOLVABLE));
        return true;
    }
    ack_result_read(p->w, result, job_id_offset(&key.partition_id) >= 0, p->arena, ack);
    ack_offset_read(offset, job_id_offset(&key.partition_id), ack);
    struct txn_cursor *c = cursor_get(p, &key);
    /* One cursor has one lease: a second id of the same cursor is stale for certain. */
    if (!ack_lease_is_plausible(lease) ||
        (lease.n > 0 && c->lease.n > 0 && !slice_equal(c->lease, lease)))
        hopeless(p, req->entry_count, ack_error_text(ACK_INVALID_LEASE));
    if (c->lease.n == 0)
        c->lease = lease;
    c->all_completed &= ack->status == ACK_COMPLETED;
    c->count++;
    entry->cursor = c;
    req->entry_count++;
    return true;
}

static bool parse_operation(struct txn_parse *p, size_t index, struct json_value op)
{
    struct json_value type, items;
    const struct json_field fields[] = {{"type", &type}, {"items", &items}};
    struct err err;
    char where[64];
    struct slice name;
    if (!json_field_peek(op, JSON_FIELDS(fields), &err) ||
        !json_string(type, p->arena, &name, &err))
        return refuse(p, 400, "operations[%zu]: %s", index, err.text);
    if (slice_is(name, "ack"))
        return parse_ack(p, op, index);
    if (slice_is(name, "link"))
        return parse_link(p, op, index);
    if (!json_present(items)) {
        (void)snprintf(where, sizeof where, "operations[%zu]", index);
        return parse_push(p, &(struct json_iter){.p = op.raw.p, .end = op.raw.p + op.raw.n}, where);
    }
    if (!json_field_pick(op, JSON_FIELDS(fields), &err)) /* warns about members beside items */
        return refuse(p, 400, "operations[%zu]: %s", index, err.text);
    struct json_iter it = json_iterate(items);
    for (size_t place = 0; json_more(&it); place++) {
        (void)snprintf(where, sizeof where, "operations[%zu].items[%zu]", index, place);
        if (!parse_push(p, &it, where))
            return false;
    }
    return true;
}

static bool parse_operations(struct txn_parse *p, struct json_value operations)
{
    struct txn_request *req = p->req;
    struct json_value op;
    size_t index = 0;
    req->push_count = p->binary.count;
    for (struct json_iter it = json_iterate(operations); json_next(&it, &op); index++) {
        if (!count_operation(p, index, op))
            return false;
        if (req->push_count + req->ack_count > TXN_MAX_ENTRIES)
            return refuse(p, 413, "more than %d operations in one transaction", TXN_MAX_ENTRIES);
    }
    req->entries = arena_zarray(p->arena, req->push_count + req->ack_count, sizeof *req->entries);
    req->pushes = arena_zarray(p->arena, req->push_count, sizeof *req->pushes);
    req->acks = arena_zarray(p->arena, req->ack_count, sizeof *req->acks);
    req->cursors = arena_alloc(p->arena, req->ack_count * sizeof *req->cursors);
    req->push_count = req->ack_count = 0; /* counted again as they are filled */
    index = 0;
    for (struct json_iter it = json_iterate(operations); json_next(&it, &op); index++)
        if (!parse_operation(p, index, op))
            return false;
    for (size_t i = 0; i < p->binary.count; i++) {
        req->pushes[req->push_count] = p->binary.items[i];
        req->entries[req->entry_count++].push = &req->pushes[req->push_count++];
    }
    return true;
}

static bool parse_leases(struct txn_parse *p, struct json_value leases)
{
    struct json_value element;
    struct err err;
    if (json_present(leases) && leases.type != JSON_ARRAY)
        return refuse(p, 400, "requiredLeases must be an array, found %s",
                      json_type_name(leases.type));
    for (struct json_iter it = json_iterate(leases); json_next(&it, &element);) {
        struct slice lease = {0};
        if (!json_field_string(element, "requiredLeases", p->arena, &lease, &err))
            return refuse(p, 400, "%s", err.text);
        name_lease(p, lease);
        if (p->req->lease_count > TXN_MAX_ENTRIES)
            return refuse(p, 413, "requiredLeases has more than %d elements", TXN_MAX_ENTRIES);
    }
    return true;
}

/* A refusal of the standalone routes as one of a transaction. */
static bool refuse_rider(struct txn_parse *p, const struct refusal *rider)
{
    const char *text = rider->detail.text;
    (void)refuse(p, rider->status, "%s%s%.400s", rider->reason, *text == '\0' ? "" : ": ", text);
    if (rider->status == 413)
        p->refusal->reason = "payload_too_large";
    else if (rider->status == 403)
        p->refusal->reason = arena_cstr(p->arena, slice_of(rider->error));
    return false;
}

/* What only a transaction refuses of its key/value operations. */
static bool check_kv(struct txn_parse *p, struct json_value kv)
{
    struct json_value element, op, keys;
    const struct json_field fields[] = {{"op", &op}, {"keys", &keys}};
    struct slice name;
    struct err err;
    size_t count = json_count(kv), key_count = 0, index = 0;
    if (count > TXN_MAX_KV_OPS)
        return refuse(p, 400,
                      "%zu kv operations in one transaction, the ceiling on this wire is %d", count,
                      TXN_MAX_KV_OPS);
    for (struct json_iter it = json_iterate(kv); json_next(&it, &element); index++) {
        if (element.type != JSON_OBJECT)
            return refuse(p, 400, "kv operation at index %zu is not an object", index);
        if (!json_field_peek(element, JSON_FIELDS(fields), &err))
            return refuse(p, 400, "kv operation at index %zu: %s", index, err.text);
        if (op.type == JSON_STRING && json_string(op, p->arena, &name, &err) &&
            slice_is(name, "getPrefix"))
            return refuse(p, 400,
                          "kv operation at index %zu: getPrefix is not available inside a "
                          "transaction; it lives only on POST /api/v1/kv",
                          index);
        key_count += keys.type == JSON_ARRAY ? json_count(keys) : 1;
    }
    return key_count <= TXN_MAX_KV_KEYS ||
           refuse(p, 400, "%zu kv keys in one transaction, the ceiling on this wire is %d",
                  key_count, TXN_MAX_KV_KEYS);
}

static bool parse_riders(struct txn_parse *p, struct json_value kv, struct json_value timers)
{
    struct txn_request *req = p->req;
    struct refusal refusal;
    const struct json_field riders[] = {{"kv", &kv}, {"timers", &timers}};
    for (size_t i = 0; i < 2; i++)
        if (json_present(*riders[i].out) && riders[i].out->type != JSON_ARRAY)
            return refuse(p, 400,
                          "`%s` must be an array at the TOP LEVEL of the request body, beside "
                          "`operations` and never inside it",
                          riders[i].name);
    if (!check_kv(p, kv))
        return false;
    if (!kv_ops_parse(kv, TXN_MAX_KV_OPS, p->arena, &req->kv, &refusal) ||
        !kv_condition_apply(p->r, false, &req->kv, &refusal) ||
        !timer_ops_parse(p->w, timers, true, p->r, &req->timers, &refusal))
        return refuse_rider(p, &refusal);
    return kv_grants_allow(p->r, &req->kv, &refusal.detail) ||
           refuse(p, 403, "%s", refusal.detail.text);
}

/* Gives the cursors their acks, in request order. */
static void gather(struct txn_parse *p)
{
    struct txn_request *req = p->req;
    for (size_t i = 0; i < req->cursor_count; i++) {
        struct txn_cursor *c = req->cursors[i];
        c->acks = arena_alloc(p->arena, c->count * sizeof(struct ack_item *));
        c->count = 0;
    }
    for (size_t i = 0; i < req->entry_count; i++) {
        struct txn_cursor *c = req->entries[i].cursor;
        if (c != NULL)
            c->acks[c->count++] = req->entries[i].ack;
    }
}

/* Finds the body's JSON. A binary body has its pushes beside it. */
static bool parse_envelope(struct txn_parse *p, struct slice *json)
{
    *json = request_body(p->r);
    if (binary_body_kind(*json) != BINARY_TRANSACTION)
        return true;
    struct txn_refusal *refusal = p->refusal;
    refusal->status = push_binary_read(p->w, p->r, &p->binary, &refusal->text);
    if (refusal->status == PUSH_BINARY_WAITS)
        return false;
    refusal->reason = refusal->status == 400 ? "bad_body" : "bad_request";
    p->req->counts_only = p->binary.counts_only;
    *json = p->binary.head.n > 0 ? p->binary.head : SLICE_LITERAL("{}");
    return refusal->status == 0;
}

bool transaction_parse(struct worker *w, struct request *r, struct txn_request *req,
                       struct txn_refusal *refusal)
{
    struct txn_parse p = {w, r, request_arena(r), req, refusal, .cursors.equal = cursor_equal};
    struct json_value operations, leases, kv, timers, positions;
    enum { FIRST_RIDER = 2 }; /* each field from here on is an array of operations */
    const struct json_field fields[] = {{"operations", &operations},
                                        {"requiredLeases", &leases},
                                        {"kv", &kv},
                                        {"timers", &timers},
                                        {"positions", &positions}};
    struct err err;
    struct slice json;
    if (!parse_envelope(&p, &json))
        return false;
    if (!json_field_body(json, JSON_FIELDS(fields), &err))
        return refuse(&p, 400, "bad body: %s", err.text);
    for (size_t i = FIRST_RIDER; i < sizeof fields / sizeof *fields; i++)
        req->rider_count += json_count(*fields[i].out);
    bool ok =
        parse_riders(&p, kv, timers) && transaction_parse_positions(w, r, positions, req, refusal);
    if (ok && operations.type != JSON_ARRAY &&
        (json_present(operations) || req->rider_count + p.binary.count == 0))
        ok = refuse(&p, 400,
                    "transaction requires an operations array (or a top-level kv/timers array)");
    ok = ok && parse_operations(&p, operations) && parse_leases(&p, leases);
    table_free(&p.cursors);
    if (ok)
        gather(&p);
    return ok && !p.hopeless;
}
