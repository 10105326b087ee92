/* The `positions` of a transaction: read into the JSON that positions_rows_v1 takes. */
#include "worker/transaction/transaction_parse.h"

#include "base/subscription.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/group_guard.h"
#include "worker/call/cursor_move.h"

enum { POSITIONS_MAX = 16384, METADATA_MAX_BYTES = 4096 };

struct position {
    struct slice queue, partition, group, mode;
    struct slice metadata; /* p is NULL when there is none */
    bool removes;
    int64_t offset;
};

static bool position_read(struct json_iter *it, struct arena *arena, struct position *p,
                          struct err *err)
{
    struct json_value queue, partition, group, mode, offset, metadata;
    const struct json_field fields[] = {{"queue", &queue},         {"partition", &partition},
                                        {"consumerGroup", &group}, {"subscriptionMode", &mode},
                                        {"offset", &offset},       {"metadata", &metadata}};
    if (!json_field_next_pick(it, JSON_FIELDS(fields), err) ||
        !json_field_string(queue, "queue", arena, &p->queue, err) ||
        !json_field_string(partition, "partition", arena, &p->partition, err) ||
        !json_field_string(group, "consumerGroup", arena, &p->group, err) ||
        !json_field_string(mode, "subscriptionMode", arena, &p->mode, err) ||
        !json_field_text(metadata, "metadata", arena, &p->metadata, err) ||
        !json_field_int(offset, "offset", &p->offset, err))
        return false;
    if (offset.type == JSON_ABSENT || p->offset < 0 || p->offset > CURSOR_OFFSET_MAX)
        return err_set(err, "offset is required: null, or 0 to %lld", (long long)CURSOR_OFFSET_MAX);
    p->removes = !json_present(offset);
    if (json_present(mode) && !subscription_is_new(p->mode) && !subscription_is_all(p->mode))
        return err_set(err, "subscriptionMode must be all or new");
    return name_check("partition", p->partition, err) == 0 &&
           name_check_consumer("consumerGroup", p->group, err) == 0;
}

static void position_write(const struct position *p, struct buf *json)
{
    buf_printf(json, "{\"mode\":\"%.*s\",\"queue\":", SLICE_WHOLE(p->mode));
    json_write_string(json, p->queue);
    BUF_PUT_LITERAL(json, ",\"partition\":");
    json_write_string(json, p->partition);
    BUF_PUT_LITERAL(json, ",\"group\":");
    json_write_string(json, p->group);
    if (!p->removes)
        buf_printf(json, ",\"offset\":%lld", (long long)p->offset);
    if (p->metadata.p != NULL) {
        BUF_PUT_LITERAL(json, ",\"metadata\":");
        json_write_string(json, p->metadata);
    }
    buf_putc(json, '}');
}

static void position_note(struct txn_request *req, const struct position *p)
{
    struct txn_seek *seeks = req->positions.seeks;
    size_t n = req->positions.seek_count;
    if (n == 0 || !slice_equal(seeks[n - 1].queue, p->queue) ||
        !slice_equal(seeks[n - 1].group, p->group))
        seeks[req->positions.seek_count++] =
            (struct txn_seek){.queue = p->queue,
                              .group = p->group,
                              .partition = p->partition,
                              .offset = p->removes ? -1 : p->offset};
    seeks[req->positions.seek_count - 1].count++;
    req->positions.count++;
}

static bool position_add(struct worker *w, struct request *r, struct json_iter *it,
                         struct txn_request *req, struct buf *json, struct txn_refusal *refusal)
{
    struct position p = {.partition = SLICE_LITERAL("Default"),
                         .mode = slice_of(w->settings.default_subscription_mode)};
    if (!position_read(it, request_arena(r), &p, &refusal->text))
        return false;
    struct grant_need need = {
        .op = GRANT_CONSUME, .partition = grant_name(p.partition), .group = grant_name(p.group)};
    int status = scope_queue_for(scope_of(r), need, &p.queue, &refusal->text);
    if (status == 403)
        refusal->status = status;
    if (status != 0)
        return false;
    if (p.metadata.n > METADATA_MAX_BYTES) {
        *refusal = (struct txn_refusal){.status = 200, .reason = "too_large"};
        return err_set(&refusal->text, "metadata has %zu bytes, the limit is %d", p.metadata.n,
                       METADATA_MAX_BYTES);
    }
    struct group_choice choice = {
        .queue = p.queue, .group = p.group, .only_new = subscription_is_new(slice_trim(p.mode))};
    p.mode = group_guard_mode(w, r, choice);
    buf_putc(json, req->positions.count == 0 ? '[' : ',');
    position_write(&p, json);
    position_note(req, &p);
    return true;
}

bool transaction_parse_positions(struct worker *w, struct request *r, struct json_value list,
                                 struct txn_request *req, struct txn_refusal *refusal)
{
    if (!json_present(list))
        return true;
    *refusal = (struct txn_refusal){.status = 400, .reason = "bad_request"};
    if (list.type != JSON_ARRAY)
        return err_set(&refusal->text, "positions must be an array, found %s",
                       json_type_name(list.type));
    size_t count;
    if (!json_field_list(list, "positions", POSITIONS_MAX, &count, &refusal->text))
        return false;
    refusal->status = 200; /* a malformed element is reported as a rollback */
    req->positions.seeks = arena_zarray(request_arena(r), count, sizeof *req->positions.seeks);
    struct buf json = {0};
    bool ok = true;
    for (struct json_iter it = json_iterate(list); ok && json_more(&it);)
        ok = position_add(w, r, &it, req, &json, refusal);
    buf_putc(&json, ']');
    req->positions.json = arena_copy(request_arena(r), buf_slice(&json));
    buf_free(&json);
    return ok || err_prefix(&refusal->text, "positions[%zu]", req->positions.count);
}

void transaction_audit_positions(struct transaction *t)
{
    for (size_t i = 0; i < t->request.positions.seek_count; i++) {
        struct txn_seek *s = &t->request.positions.seeks[i];
        s->audit = AUDIT_WATCH(t, "group.position", {"queue", s->queue}, {"group", s->group});
        if (s->count > 1)
            continue;
        audit_field(s->audit, "partition", s->partition);
        if (s->offset < 0)
            audit_field(s->audit, "to", SLICE_LITERAL("start"));
        else
            audit_number(s->audit, "to", s->offset);
    }
}
