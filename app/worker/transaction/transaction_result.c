/* What follows the commit of a transaction, and its answer. */
#include "worker/transaction/transaction_answer.h"

#include "fcgi/request_input.h"
#include "log/job_id.h"
#include "wire/hex.h"
#include "wire/json_write.h"
#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_tokens.h"
#include "worker/append/push_prepare.h"
#include "worker/core/group_activity.h"
#include "worker/items/flow_params.h"
#include "worker/items/item_render.h"
#include "worker/kv/kv_audit.h"
#include "worker/wait/wake.h"

/* The results that no answer has used yet. */
struct committed {
    struct json_iter kv, timers, acks;
};

/* The hashes that others have stored before a push, in the request's arena. */
static struct slice read_told(const struct transaction *t, struct json_value told)
{
    struct slice text;
    struct err err;
    if (told.type != JSON_STRING || !json_string(told, request_arena(t->r), &text, &err))
        return (struct slice){0};
    uint8_t *hashes = arena_alloc(request_arena(t->r), text.n / 2);
    if (!hex_decode(text, hashes))
        die("log_transaction_call_v3 tells hashes that are not hexadecimal");
    return (struct slice){(const char *)hashes, text.n / 2};
}

/* Where a push went. Returns whether the dedup index may learn from it: not from the record of an
 * earlier try, which was given another vouch. */
static bool read_push(const struct transaction *t, struct json_value push, struct dedup_news *news)
{
    struct json_value id, base, created, accepted, unknown, behind, told;
    const struct json_field fields[] = {{"id", &id},
                                        {"base", &base},
                                        {"atUs", &created},
                                        {"accepted", &accepted},
                                        {"unknownUs", &unknown},
                                        {"behind", &behind},
                                        {"told", &told}};
    struct slice text;
    struct err err;
    *news = (struct dedup_news){0};
    if (!json_pick(push, fields, 7, &err) || !json_string(id, request_arena(t->r), &text, &err) ||
        !uuid_read(text, &news->partition_id) || !json_int64(base, &news->base))
        die("log_transaction_call_v3 does not say where a push went");
    bool has_time = json_int64(created, &news->created_us);
    news->accepted = accepted.type == JSON_TRUE;
    news->behind = behind.type == JSON_TRUE;
    news->told = read_told(t, told);
    return !t->pg.unsettled && json_present(accepted) && has_time &&
           (news->accepted || json_int64(unknown, &news->unknown_us));
}

static void note_pushes(struct transaction *t, struct json_value pushes)
{
    struct worker *w = t->w;
    struct json_value element = {0};
    struct json_iter it = json_iterate(pushes);
    for (size_t i = 0; i < t->attempt.segment_count; i++) {
        const struct store_segment *g = &t->attempt.segments[i];
        struct dedup_news news;
        (void)json_next(&it, &element);
        if (read_push(t, element, &news))
            store_note(push_store(w), g, news);
        if (g->probe)
            continue;
        push_items_locate(t->attempt.groups[i].items, g->count, news.base);
        for (size_t k = 0; k < g->count; k++)
            t->attempt.groups[i].items[k]->stamp =
                (struct push_stamp){news.partition_id, news.created_us};
        wake_pushed(w, g->queue, g->partition, &news.partition_id, news.base, g->count);
        WORKER_COUNT(w, push_messages, g->count);
        WORKER_COUNT(w, push_segments, 1);
    }
}

static void note_acks(struct transaction *t, struct json_iter *it)
{
    struct worker *w = t->w;
    struct json_value element, queue, released, dlq, redelivered, warning, misplaced;
    const struct json_field fields[] = {{"queue", &queue},     {"released", &released},
                                        {"dlq", &dlq},         {"redelivered", &redelivered},
                                        {"warning", &warning}, {"misplaced", &misplaced}};
    for (size_t at = 0; at < t->request.cursor_count; at++) {
        struct txn_cursor *c = t->request.cursors[at];
        struct slice name = {0};
        struct uuid lease;
        struct err err;
        if (!json_next(it, &element) || !json_pick(element, fields, 6, &err) ||
            (!c->recognised && !json_string(queue, request_arena(t->r), &name, &err)))
            die("log_transaction_call_v3 does not say what came of cursor %zu", at);
        struct ack_tokens dead = ack_tokens_read(request_arena(t->r), dlq);
        struct ack_tokens again = ack_tokens_read(request_arena(t->r), redelivered);
        for (size_t i = 0; i < c->count; i++) {
            struct ack_item *ack = c->acks[i];
            struct txn_hash token = ack_item_key(ack);
            ack->dlq = ack_tokens_have(&dead, &token);
            ack->redelivers = ack->status == ACK_COMPLETED && ack_tokens_have(&again, &token);
        }
        ack_warn(t->r, warning);
        if (misplaced.type == JSON_TRUE)
            request_warn(t->r, ACK_OFFSET_IGNORED);
        ack_dead_letters_filed(w, t->r, &c->partition_id, c->group, c->acks, c->count);
        struct uuid key = scope_registry_key(t->pg.job.scope, &c->partition_id);
        if (!c->recognised && w->settings.ack_registry)
            registry_drop(w->shm, &key, c->group, uuid_read(c->lease, &lease) ? &lease : NULL);
        uint64_t queue_hash = c->recognised ? c->batch.queue : table_hash(name, (struct slice){0});
        if (ack_items_consumed(c->acks, c->count)) {
            struct uuid partition = job_id_partition(&c->partition_id);
            group_activity_note_ack(w, queue_hash, &partition, c->group);
        }
        if (released.type == JSON_TRUE)
            wake_released(w, queue_hash, c->group, &c->partition_id,
                          !c->all_completed || !t->request.names_leases);
    }
    WORKER_COUNT(w, ack_items, t->request.ack_count);
}

static bool push_is_repeat(const struct push_item *push)
{
    return push->leader != NULL || push->status == PUSH_DUPLICATE;
}

static void write_counts(const struct txn_request *req, struct buf *body)
{
    size_t repeats = 0;
    for (size_t i = 0; i < req->push_count; i++)
        repeats += push_is_repeat(&req->pushes[i]);
    buf_printf(body, ",\"pushed\":%zu,\"duplicate\":%zu,\"acked\":%zu", req->push_count - repeats,
               repeats, req->ack_count);
}

static void write_entry(struct buf *body, size_t index, const struct txn_entry *entry)
{
    const struct push_item *push = entry->push;
    BUF_PUT_LITERAL(body, "{\"index\":");
    buf_put_int(body, (int64_t)index);
    if (push == NULL) {
        BUF_PUT_LITERAL(body, ",\"type\":\"ack\",\"success\":true,\"transactionId\":");
        json_write_string(body, entry->ack->transaction_id);
        BUF_PUT_LITERAL(body, ",\"error\":null,\"dlq\":");
        json_write_bool(body, entry->ack->dlq);
        if (entry->ack->redelivers)
            BUF_PUT_LITERAL(body, ",\"redelivers\":true");
    } else {
        buf_put_slice(body, push->link != NULL ? SLICE_LITERAL(",\"type\":\"link\"")
                                               : SLICE_LITERAL(",\"type\":\"push\""));
        BUF_PUT_LITERAL(body, ",\"success\":true,\"transactionId\":");
        const struct store_message *stored = &push_item_original(push)->message;
        json_write_string(body, stored->transaction_id);
        BUF_PUT_LITERAL(body, ",\"messageId\":");
        json_write_uuid(body, &stored->id);
        BUF_PUT_LITERAL(body, ",\"queueName\":");
        json_write_string(body, scope_plain_name(push->queue));
        push_write_offset(body, push);
        flow_write_echo(body, push);
        if (push_is_repeat(push))
            BUF_PUT_LITERAL(body, ",\"duplicate\":true");
    }
    buf_putc(body, '}');
}

static void write_rider_head(struct buf *body, size_t index, size_t place, const char *type)
{
    bool first = body->p[body->n - 1] == '[';
    buf_printf(body, "%s{\"index\":%zu,\"opIndex\":%zu,\"type\":\"%s\",", first ? "" : ",", index,
               place, type);
}

/* A result of kv_apply_v1 is the text of an object that is not empty. */
static void write_kv(const struct transaction *t, struct json_iter *it, struct buf *body)
{
    struct json_value element;
    for (size_t i = 0, deletion = 0; i < t->request.kv.count; i++) {
        struct slice text;
        struct err err;
        if (!json_next(it, &element) || !json_string(element, request_arena(t->r), &text, &err) ||
            text.n < 2)
            die("log_transaction_call_v3 has no result of kv operation %zu", i);
        if (deletion < t->request.kv.deletion_count && t->request.kv.deletions[deletion].index == i)
            kv_audit_result(&t->request.kv.deletions[deletion++], text);
        write_rider_head(body, t->request.entry_count + i, i, "kv");
        buf_put(body, text.p + 1, text.n - 1);
    }
}

static void write_timers(const struct transaction *t, struct json_iter *it, struct buf *body)
{
    const struct txn_request *req = &t->request;
    struct json_value element, status, deliver, txn;
    const struct json_field fields[] = {
        {"status", &status}, {"deliverUs", &deliver}, {"txn", &txn}};
    struct arena *arena = request_arena(t->r);
    for (size_t i = 0; i < transaction_timer_riders(req); i++) {
        struct slice word, hex, id = {0};
        struct err err;
        int64_t deliver_us = 0;
        if (!json_next(it, &element) || !json_pick(element, fields, 3, &err) ||
            !json_string(status, arena, &word, &err) ||
            (json_present(deliver) && !json_int64(deliver, &deliver_us)))
            die("log_transaction_call_v3 has no result of timer operation %zu", i);
        if (json_present(txn) && json_string(txn, arena, &hex, &err)) {
            char *bytes = arena_alloc(arena, hex.n / 2 + 1);
            if (hex_decode(hex, (uint8_t *)bytes))
                id = (struct slice){bytes, hex.n / 2};
        }
        timer_op_audit_result(&req->timers.list[i], word);
        write_rider_head(body, req->entry_count + req->kv.count + i, i, "timer");
        timer_op_write(&req->timers.list[i], word, deliver_us, id, body);
        buf_putc(body, '}');
    }
}

/* The results of the delayed items follow those of the riders. */
static void note_delays(const struct transaction *t, struct json_iter *it)
{
    struct push_postponed postponed = {0};
    struct json_value element, postpones;
    for (size_t i = transaction_timer_riders(&t->request); i < t->request.timers.count; i++)
        if (json_next(it, &element) &&
            json_pick(element, &(struct json_field){"postpones", &postpones}, 1, NULL) &&
            postpones.type == JSON_TRUE)
            push_postponed_add(&postponed, &t->request.timers.list[i]);
    push_postponed_warn(&postponed, t->r);
    flow_warn_duplicates(t->r, t->request.pushes, t->request.push_count);
}

static void note_positions(const struct transaction *t)
{
    const struct txn_seek *seeks = t->request.positions.seeks;
    for (size_t i = 0; i < t->request.positions.seek_count; i++) {
        audit_done(seeks[i].audit, seeks[i].count);
        if (i == 0 || !slice_equal(seeks[i].queue, seeks[i - 1].queue))
            wake_send(t->w, table_hash(seeks[i].queue, (struct slice){0}), 0, 0);
    }
}

static void write_positions(const struct txn_request *req, struct buf *body)
{
    for (size_t i = 0; i < req->positions.count; i++) {
        write_rider_head(body, req->entry_count + req->kv.count + transaction_timer_riders(req) + i,
                         i, "position");
        BUF_PUT_LITERAL(body, "\"success\":true}");
    }
}

static void answer_committed(struct transaction *t, struct committed *c)
{
    const struct txn_request *req = &t->request;
    struct buf body = {0};
    t->result.committed = true;
    note_acks(t, &c->acks);
    note_positions(t);
    WORKER_COUNT(t->w, kv_operations, req->kv.count);
    WORKER_COUNT(t->w, timer_operations, transaction_timer_riders(req));
    WORKER_COUNT(t->w, push_messages, req->timers.pushed);

    buf_reserve(&body, req->entry_count * 192 + 128);
    BUF_PUT_LITERAL(&body, "{\"transactionId\":");
    json_write_uuid(&body, &t->attempt.id);
    BUF_PUT_LITERAL(&body, ",\"success\":true");
    if (req->counts_only)
        write_counts(req, &body);
    BUF_PUT_LITERAL(&body, ",\"results\":[");
    for (size_t i = 0; i < req->entry_count && !req->counts_only; i++) {
        if (i > 0)
            buf_putc(&body, ',');
        write_entry(&body, i, &req->entries[i]);
    }
    write_kv(t, &c->kv, &body);
    write_timers(t, &c->timers, &body);
    note_delays(t, &c->timers);
    write_positions(req, &body);
    BUF_PUT_LITERAL(&body, "]}");
    request_answer(t->r, 200, NULL, (struct slice){0}, &body);
}

void transaction_committed(struct transaction *t, struct slice outcome)
{
    struct json_value whole, kv, timers, pushes, acks;
    const struct json_field fields[] = {
        {"kv", &kv}, {"timers", &timers}, {"pushes", &pushes}, {"acks", &acks}};
    struct err err;
    if (!json_validate(outcome, &whole, &err) || !json_pick(whole, fields, 4, &err))
        die("log_transaction_call_v3 answered something else than its JSON: %s", err.text);
    note_pushes(t, pushes);
    timer_ops_tell_keeper(t->w, &t->request.timers);
    struct committed c = {json_iterate(kv), json_iterate(timers), json_iterate(acks)};
    if (t->batch == NULL) {
        answer_committed(t, &c);
        return;
    }
    const struct push_item *copy = t->request.pushes;
    for (size_t i = 0; i < t->batch->count; i++) {
        struct transaction *member = transaction_of_member(t->batch->members[i]);
        for (size_t k = 0; k < member->request.push_count; k++, copy++) {
            if (copy->logged)
                push_item_locate(&member->request.pushes[k], copy->offset);
            member->request.pushes[k].stamp = copy->stamp;
        }
        answer_committed(member, &c);
    }
}
