/* The answers to a transaction that was rolled back, never begun, or whose outcome is unknown. */
#include "worker/transaction/transaction.h"

#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_tokens.h"
#include "worker/core/observe.h"
#include "worker/push/push_render.h"

#include <stdio.h>

static void answer_unavailable(struct transaction *t, const char *code, const char *text)
{
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"%s: %s\",\"code\":\"%s\"}", code, text, code);
    request_answer(t->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

void transaction_answer_unknown(struct transaction *t)
{
    t->pg.unsettled = true; /* for the audit records of a group's member */
    answer_unavailable(t, "outcome_unknown", "the transaction may or may not have been committed");
}

void transaction_answer_timeout(struct transaction *t)
{
    answer_unavailable(t, "timeout", "the database is not available; nothing was done");
}

/* Clients know a rollback, which has the status 200, by how its error starts. */
static struct err refusal_error(const struct txn_refusal *refusal)
{
    struct err error = refusal->text;
    if (refusal->status == 200)
        (void)err_prefix(&error, "%s transaction rolled back",
                         strcmp(refusal->reason, "duplicate") == 0 ? "QDUP" : "QTXN");
    return error;
}

static void write_failure(const struct transaction *t, const struct txn_refusal *refusal,
                          struct slice error, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"transactionId\":");
    json_write_uuid(body, &t->id);
    BUF_PUT_LITERAL(body, ",\"success\":false,\"reason\":");
    json_write_string(body, slice_of(refusal->reason));
    BUF_PUT_LITERAL(body, ",\"error\":");
    json_write_string(body, error);
    BUF_PUT_LITERAL(body, ",\"results\":[]");
}

/* The lost precondition as kv_apply_v1 tells it: {index,op,ns,key,reason,version,value}. */
static void write_precondition(const struct transaction *t, struct slice detail, struct buf *body)
{
    struct json_value lost, index, reason, version, value;
    const struct json_field fields[] = {
        {"index", &index}, {"reason", &reason}, {"version", &version}, {"value", &value}};
    struct err err;
    int64_t at;
    if (!json_validate(detail, &lost, &err) || !json_pick(lost, fields, 4, &err) ||
        !json_int64(index, &at))
        die("kv_apply_v1 tells a lost precondition that cannot be read");
    BUF_PUT_LITERAL(body, ",\"ok\":false,\"failedIndex\":");
    buf_put_int(body, (int64_t)t->entry_count + at);
    BUF_PUT_LITERAL(body, ",\"kvReason\":");
    buf_put_slice(body, reason.raw);
    BUF_PUT_LITERAL(body, ",\"version\":");
    buf_put_slice(body, version.raw);
    BUF_PUT_LITERAL(body, ",\"value\":");
    buf_put_slice(body, value.raw);
}

/* Index of an operation, for the error text. */
static size_t entry_of_push(const struct transaction *t, const struct push_item *item)
{
    for (size_t i = 0; i < t->entry_count; i++)
        if (t->entries[i].push == item)
            return i;
    return 0;
}

void transaction_refuse(struct transaction *t, const struct txn_refusal *refusal,
                        struct slice detail)
{
    struct buf body = {0};
    WORKER_COUNT(t->w, transactions_rolled_back, 1);
    struct err error = refusal_error(refusal);
    observe_failure(t->r, refusal->status, slice_of(error.text));
    write_failure(t, refusal, slice_of(error.text), &body);
    if (detail.n > 0)
        write_precondition(t, detail, &body);
    if (refusal->conflict != NULL) {
        buf_printf(&body, ",\"code\":\"%s\",\"failedIndex\":%zu", refusal->reason,
                   entry_of_push(t, push_conflict_item(refusal->conflict)));
        push_conflict_write(refusal->conflict, &body);
    }
    buf_putc(&body, '}');
    request_answer(t->r, refusal->status, NULL, (struct slice){0}, &body);
}

static size_t entry_of_ack(const struct transaction *t, const struct txn_cursor *c,
                           struct json_value token)
{
    struct txn_hash hash;
    bool named = ack_token_read(token, &hash);
    for (size_t i = c->first; named && i < t->entry_count; i++) {
        if (t->entries[i].cursor != c)
            continue;
        struct txn_hash key = ack_item_key(t->entries[i].ack);
        if (txn_hash_compare(&key, &hash) == 0)
            return i;
    }
    return c->first;
}

/* The first ack that SQL refused: {ack, hash}. */
static void ack_text(const struct transaction *t, struct slice detail, struct slice error,
                     struct err *text)
{
    struct json_value whole, ack, hash;
    const struct json_field fields[] = {{"ack", &ack}, {"hash", &hash}};
    int64_t place;
    if (!json_validate(detail, &whole, NULL) || !json_pick(whole, fields, 2, NULL) ||
        !json_int64(ack, &place) || place < 0 || (size_t)place >= t->cursor_count)
        die("log_transaction_acks_v2 refuses an ack that it does not name");
    (void)err_set(text, "operation %zu: %.*s", entry_of_ack(t, t->cursors[place], hash),
                  SLICE_ARGS(error));
}

/* The elements of "all" in the detail of a refusal of duplicates. */
static struct json_iter duplicates_of(struct slice detail)
{
    struct json_value whole, all;
    if (!json_validate(detail, &whole, NULL) ||
        !json_pick(whole, &(struct json_field){"all", &all}, 1, NULL))
        die("log_transaction_call_v2 refuses with something else than JSON");
    return json_iterate(all);
}

/* Returns the item of the next [segment, item, offset], or NULL at the end. */
static struct push_item *duplicate_next(const struct transaction *t, struct json_iter *it)
{
    struct json_value element, number;
    int64_t n[3];
    if (!json_next(it, &element))
        return NULL;
    struct json_iter numbers = json_iterate(element);
    for (size_t i = 0; i < 3; i++)
        if (!json_next(&numbers, &number) || !json_int64(number, &n[i]) || n[i] < 0)
            die("log_transaction_call_v2 names a duplicate that cannot be read");
    if ((size_t)n[0] >= t->segment_count || (size_t)n[1] >= t->segments[n[0]].count)
        die("log_transaction_call_v2 names a duplicate that was not pushed");
    struct push_item *item = push_segment_item(&t->segments[n[0]], (size_t)n[1]);
    push_item_locate(item, n[2]);
    return item;
}

static bool is_only_linked(const struct push_item *item)
{
    return item->link != NULL && !item->link->stands_for_push;
}

/* The first duplicate that was pushed, not only linked, or NULL. */
static const struct push_item *duplicate_push(const struct transaction *t, struct slice detail)
{
    struct json_iter it = duplicates_of(detail);
    const struct push_item *item;
    do
        item = duplicate_next(t, &it);
    while (item != NULL && is_only_linked(item));
    return item;
}

bool transaction_mark_duplicates(struct transaction *t, struct slice detail)
{
    struct json_iter it = duplicates_of(detail);
    if (!json_more(&it))
        return false;
    for (struct push_item *item; (item = duplicate_next(t, &it)) != NULL;)
        item->status = PUSH_DUPLICATE;
    return duplicate_push(t, detail) == NULL ||
           push_conditions_bar(request_arena(t->r), t->pushes, t->push_count);
}

static void duplicate_text(const struct transaction *t, const struct push_item *item,
                           struct err *text)
{
    if (item == NULL)
        die("log_transaction_call_v2 refuses a duplicate that it does not name");
    struct slice id = item->message.transaction_id;
    char place[40] = "with a delay";
    if (item->logged)
        (void)snprintf(place, sizeof place, "at offset %lld", (long long)item->offset);
    (void)err_set(
        text, "operation %zu: duplicate: transactionId \"%.*s\" is in queue \"%.100s\" already, %s",
        entry_of_push(t, item), id.n > 128 ? 128 : (int)id.n, id.n > 0 ? id.p : "",
        arena_cstr(request_arena(t->r), scope_plain_name(item->queue)), place);
}

bool transaction_refuse_repeat(struct transaction *t)
{
    for (const struct push_item *item = t->pushes; item < t->pushes + t->push_count; item++) {
        if (item->status != PUSH_DUPLICATE || is_only_linked(item))
            continue;
        struct txn_refusal refusal = {.status = 200, .reason = "duplicate"};
        duplicate_text(t, item, &refusal.text);
        transaction_diagnose(t, &refusal);
        return true;
    }
    return false;
}

bool transaction_refuse_misplaced(struct transaction *t)
{
    struct txn_refusal refusal = {.status = 400, .reason = "bad_request"};
    const struct push_item *item =
        push_conditions_misplaced(t->pushes, t->push_count, &refusal.text);
    if (item == NULL)
        return false;
    (void)err_prefix(&refusal.text, "operation %zu", entry_of_push(t, item));
    transaction_refuse(t, &refusal, (struct slice){0});
    return true;
}

struct push_conflict *transaction_read_conflict(const struct transaction *t, struct slice detail)
{
    struct arena *arena = request_arena(t->r);
    struct push_conflict *conflict = arena_zarray(arena, 1, sizeof *conflict);
    struct json_value whole, push, id, next;
    const struct json_field fields[] = {{"push", &push}, {"id", &id}, {"next", &next}};
    struct slice text;
    struct err err;
    int64_t place;
    if (!json_validate(detail, &whole, &err) || !json_pick(whole, fields, 3, &err) ||
        !json_int64(push, &place) || place < 0 || (size_t)place >= t->group_count ||
        !json_string(id, arena, &text, &err) || !uuid_read(text, &conflict->partition_id) ||
        !json_int64(next, &conflict->next))
        die("log_transaction_call_v2 names a conflict that cannot be read");
    conflict->group = &t->groups[place];
    return conflict;
}

void transaction_refuse_conflict(struct transaction *t, const struct push_conflict *conflict)
{
    struct txn_refusal refusal = {.status = 409, .conflict = conflict};
    (void)snprintf(refusal.reason, sizeof refusal.reason, "%s", push_conflict_code(conflict));
    push_conflict_text(conflict, &refusal.text);
    (void)err_prefix(&refusal.text, "operation %zu",
                     entry_of_push(t, push_conflict_item(conflict)));
    transaction_refuse(t, &refusal, (struct slice){0});
}

/* False if the detail is not about a delayed item. */
static bool delayed_refusal(const struct transaction *t, struct slice detail,
                            struct txn_refusal *refusal)
{
    struct json_value whole, timer, status;
    const struct json_field fields[] = {{"timer", &timer}, {"status", &status}};
    int64_t place;
    if (!json_validate(detail, &whole, NULL) || !json_pick(whole, fields, 2, NULL) ||
        !json_int64(timer, &place))
        return false;
    if (place < 0 || (size_t)place >= t->timers.count)
        die("log_transaction_call_v2 names a timer that was not sent");
    const struct timer_op *op = &t->timers.list[place];
    const struct push_item *item = t->pushes;
    while (item < t->pushes + t->push_count && !uuid_equal(&item->message.id, &op->message_id))
        item++;
    if (slice_is(status.raw, "\"taken\"")) {
        (void)snprintf(refusal->reason, sizeof refusal->reason, "timer_key_taken");
        (void)err_set(&refusal->text, "operation %zu: " PUSH_KEY_TAKEN, entry_of_push(t, item));
    } else {
        (void)err_set(&refusal->text,
                      "operation %zu: duplicate: a delayed item with this transactionId was "
                      "pushed already",
                      entry_of_push(t, item));
    }
    return true;
}

void transaction_refused(struct transaction *t, struct slice state, struct slice error,
                         struct slice detail)
{
    struct txn_refusal refusal = {.status = 200, .reason = "kv_precondition"};
    if (slice_is(state, SQLSTATE_POSITION_QUEUE_MISSING))
        (void)snprintf(refusal.reason, sizeof refusal.reason, "queue_not_found");
    if (slice_is(state, SQLSTATE_LEASE_LOST))
        (void)snprintf(refusal.reason, sizeof refusal.reason, "ack_rejected");
    if (!slice_is(state, SQLSTATE_DUPLICATE) && !slice_is(state, SQLSTATE_ACK_REFUSED)) {
        (void)err_set(&refusal.text, "%.*s", SLICE_ARGS(error));
        transaction_refuse(t, &refusal, detail);
        return;
    }
    if (slice_is(state, SQLSTATE_DUPLICATE)) {
        (void)snprintf(refusal.reason, sizeof refusal.reason, "duplicate");
        if (!delayed_refusal(t, detail, &refusal))
            duplicate_text(t, duplicate_push(t, detail), &refusal.text);
    } else {
        (void)snprintf(refusal.reason, sizeof refusal.reason, "ack_rejected");
        ack_text(t, detail, error, &refusal.text);
    }
    transaction_diagnose(t, &refusal);
}
