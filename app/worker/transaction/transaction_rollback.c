/* The details of the rollbacks for an ack, for duplicates and for a conflict. */
#include "worker/transaction/transaction_rollback.h"

#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_tokens.h"

#include <stdio.h>

size_t transaction_entry_of(const struct transaction *t, const struct push_item *item)
{
    for (size_t i = 0; i < t->request.entry_count; i++)
        if (t->request.entries[i].push == item)
            return i;
    return 0;
}

static size_t entry_of_ack(const struct transaction *t, const struct txn_cursor *c,
                           struct json_value token)
{
    struct txn_hash hash;
    bool named = ack_token_read(token, &hash);
    for (size_t i = c->first; named && i < t->request.entry_count; i++) {
        if (t->request.entries[i].cursor != c)
            continue;
        struct txn_hash key = ack_item_key(t->request.entries[i].ack);
        if (txn_hash_compare(&key, &hash) == 0)
            return i;
    }
    return c->first;
}

/* The first ack that SQL refused: {ack, hash}. */
void transaction_blame_ack(struct transaction *t, struct slice error, struct slice detail)
{
    struct json_value whole, ack, hash;
    const struct json_field fields[] = {{"ack", &ack}, {"hash", &hash}};
    int64_t place;
    if (!json_validate(detail, &whole, NULL) || !json_pick(whole, fields, 2, NULL) ||
        !json_int64(ack, &place) || place < 0 || (size_t)place >= t->request.cursor_count)
        die("log_transaction_acks_v2 refuses an ack that it does not name");
    (void)err_set(&t->result.refusal.text, "operation %zu: %.*s",
                  entry_of_ack(t, t->request.cursors[place], hash), SLICE_ARGS(error));
}

/* The elements of "all" in the detail of a refusal of duplicates. */
static struct json_iter duplicates_of(struct slice detail)
{
    struct json_value whole, all;
    if (!json_validate(detail, &whole, NULL) ||
        !json_pick(whole, &(struct json_field){"all", &all}, 1, NULL))
        die("log_transaction_call_v3 refuses with something else than JSON");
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
            die("log_transaction_call_v3 names a duplicate that cannot be read");
    if ((size_t)n[0] >= t->attempt.segment_count || (size_t)n[1] >= t->attempt.segments[n[0]].count)
        die("log_transaction_call_v3 names a duplicate that was not pushed");
    struct push_item *item = push_segment_item(&t->attempt.segments[n[0]], (size_t)n[1]);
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
           push_conditions_bar(request_arena(t->r), t->request.pushes, t->request.push_count);
}

static void duplicate_text(const struct transaction *t, const struct push_item *item,
                           struct err *text)
{
    if (item == NULL)
        die("log_transaction_call_v3 refuses a duplicate that it does not name");
    struct slice id = item->message.transaction_id;
    char place[40] = "with a delay";
    if (item->logged)
        (void)snprintf(place, sizeof place, "at offset %lld", (long long)item->offset);
    (void)err_set(
        text, "operation %zu: duplicate: transactionId \"%.*s\" is in queue \"%.100s\" already, %s",
        transaction_entry_of(t, item), id.n > 128 ? 128 : (int)id.n, id.n > 0 ? id.p : "",
        arena_cstr(request_arena(t->r), scope_plain_name(item->queue)), place);
}

bool transaction_blame_repeat(struct transaction *t)
{
    for (const struct push_item *item = t->request.pushes;
         item < t->request.pushes + t->request.push_count; item++) {
        if (item->status != PUSH_DUPLICATE || is_only_linked(item))
            continue;
        t->result.refusal = (struct txn_refusal){.status = 200, .reason = "duplicate"};
        duplicate_text(t, item, &t->result.refusal.text);
        return true;
    }
    return false;
}

/* False if the detail is not about a delayed item. */
static bool delayed_refusal(const struct transaction *t, struct slice detail,
                            struct txn_refusal *refusal)
{
    struct json_value whole, timer;
    int64_t place;
    if (!json_validate(detail, &whole, NULL) ||
        !json_pick(whole, &(struct json_field){"timer", &timer}, 1, NULL) ||
        !json_int64(timer, &place))
        return false;
    if (place < 0 || (size_t)place >= t->request.timers.count)
        die("log_transaction_call_v3 names a timer that was not sent");
    const struct timer_op *op = &t->request.timers.list[place];
    const struct push_item *item = t->request.pushes;
    while (item < t->request.pushes + t->request.push_count &&
           !uuid_equal(&item->message.id, &op->message_id))
        item++;
    (void)err_set(&refusal->text,
                  "operation %zu: duplicate: a delayed item with this transactionId was "
                  "pushed already",
                  transaction_entry_of(t, item));
    return true;
}

void transaction_blame_duplicate(struct transaction *t, struct slice detail)
{
    if (!delayed_refusal(t, detail, &t->result.refusal))
        duplicate_text(t, duplicate_push(t, detail), &t->result.refusal.text);
}

struct push_conflict *transaction_read_conflict(const struct transaction *t, struct slice detail)
{
    struct arena *arena = request_arena(t->r);
    struct push_conflict *conflict = arena_zarray(arena, 1, sizeof *conflict);
    struct json_value whole, push, id, next, changed;
    const struct json_field fields[] = {
        {"push", &push}, {"id", &id}, {"next", &next}, {"historyChanged", &changed}};
    struct slice text;
    struct err err;
    int64_t place;
    if (!json_validate(detail, &whole, &err) || !json_pick(whole, fields, 4, &err) ||
        !json_int64(push, &place) || place < 0 || (size_t)place >= t->attempt.group_count ||
        !json_string(id, arena, &text, &err) || !uuid_read(text, &conflict->partition_id) ||
        !json_int64(next, &conflict->next))
        die("log_transaction_call_v3 names a conflict that cannot be read");
    conflict->history_changed = changed.type == JSON_TRUE;
    conflict->group = &t->attempt.groups[place];
    return conflict;
}
