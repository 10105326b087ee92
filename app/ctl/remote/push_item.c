/* The members of a push item. Their bytes are copied, so numbers keep their digits. */
#include "ctl/remote/push_item.h"

#include "base/uuid.h"
#include "ctl/remote/terminal.h"
#include "wire/duration.h"
#include "wire/json_write.h"

static bool item_is_copy(const struct shape *shape)
{
    return shape->kind == SHAPE_MESSAGE || shape->kind == SHAPE_LETTER || shape->kind == SHAPE_JOB;
}

/* A hit of a search that has not reached the log. Its copy would run at once, although the
 * original is not due or is cancelled. */
static bool item_is_waiting_hit(const struct shape *shape)
{
    return shape->kind == SHAPE_MESSAGE && answer_has(shape->value, "timer.state");
}

static bool item_names_queue(const struct shape *shape, const char *queue)
{
    struct arena arena = {0};
    bool same = json_present(shape->queue) && slice_is(json_prose(shape->queue, &arena), queue);
    arena_free(&arena);
    return same;
}

static bool item_keeps_id(const struct options *options, const struct shape *shape)
{
    return json_present(shape->transaction_id) && !slice_is(shape->transaction_id.raw, "\"\"") &&
           options->value[OPT_NEW_IDS] == NULL;
}

/* The reason why the value cannot be pushed, or NULL. */
static const char *item_fault(struct arena *arena, const struct options *options,
                              const struct shape *shape)
{
    if (shape->kind == SHAPE_PLAIN)
        return NULL;
    if (shape->payload.type == JSON_ABSENT)
        return "with --items, an item must have a payload";
    if (item_is_copy(shape) && answer_has(shape->value, "decryptionError"))
        return answer_format(arena, "the listing lacks this payload: %s",
                             answer_text(arena, shape->value, "decryptionError"));
    if (item_is_copy(shape) && answer_is_true(shape->value, "dataOmitted"))
        return "the listing lacks this payload, because it is too large";
    if (item_is_copy(shape) && answer_is_true(shape->value, "payloadExpired"))
        return "the listing lacks this payload, because it had expired";
    if ((shape->kind == SHAPE_LETTER || shape->kind == SHAPE_JOB) &&
        shape->payload.type == JSON_NULL &&
        (shape->transaction_id.type == JSON_NULL ||
         answer_get(shape->value, "payloadAvailable").type == JSON_FALSE))
        return "the listing lacks this payload, because the broker could not read the message";
    if (shape->kind == SHAPE_JOB && shape->payload.type == JSON_NULL &&
        answer_get(shape->value, "id").type == JSON_NULL)
        return "the listing lacks this payload, because the job's message is deleted";
    if (!item_is_copy(shape) && json_present(shape->queue) &&
        !item_names_queue(shape, options->queue))
        return answer_format(arena, "the item is for the queue %.*s, not for %s",
                             SLICE_ARGS(shape->queue.raw), options->queue);
    return NULL;
}

static void item_warn_about_copy(struct client *client, const struct options *options,
                                 const struct shape *shape)
{
    struct json_value original = shape->value;
    if (json_present(shape->queue) && !item_names_queue(shape, options->queue))
        client_say_once(client, "note: messages of the queue %.*s are copied to %s",
                        SLICE_ARGS(shape->queue.raw), options->queue);
    if (shape->kind == SHAPE_LETTER)
        client_say_once(client, "note: the dead letters stay listed; remove them with dlq purge");
    if (shape->kind == SHAPE_JOB)
        client_say_once(client, "note: a copy is a new job, without the state, due time and unique "
                                "key of its original; jobs run repeats a dead job in its queue");
    if (answer_has(original, "flow") && options->value[OPT_FLOW] == NULL)
        client_say_once(client, "warning: a copy does not join the flow of its original, so it "
                                "runs at once; --flow gives it a key");
    if (answer_is_true(original, "isEncrypted"))
        client_say_once(client, "note: copies are encrypted only if %s has encryptionEnabled",
                        options->queue);
    if (answer_has(original, "producerSub") || answer_has(original, "replayOf"))
        client_say_once(client, "note: only the broker sets producerSub and replayOf, so they "
                                "are not copied");
    if (options->value[OPT_PARTITION] != NULL && json_present(shape->partition))
        client_say_once(client, "warning: copies keep their partition; --partition applies only "
                                "to items that have none");
    if (options->value[OPT_ID_PREFIX] != NULL && item_keeps_id(options, shape))
        client_say_once(client, "warning: --id-prefix applies only to items that have no "
                                "transactionId, unless you add --new-ids");
}

/* In its own queue, a dead letter would be a duplicate of the message that failed. It gets the id
 * that dlq replay would give it. */
static bool item_write_letter_id(struct client *client, const struct options *options,
                                 const struct shape *shape, struct buf *out)
{
    struct json_value id = answer_get(shape->value, "id");
    if (shape->kind != SHAPE_LETTER || id.type != JSON_STRING ||
        !item_names_queue(shape, options->queue))
        return false;
    client_say_once(client, "note: dead letters return to their queue with the transactionId "
                            "dlq:ID, because their own would be a duplicate; receipts of job.once "
                            "do not cover these copies");
    BUF_PUT_LITERAL(out, "\"dlq:");
    buf_put(out, id.raw.p + 1, id.raw.n - 1);
    return true;
}

/* Every item gets an id, so that a proxy that repeats the request stores nothing twice. */
static void item_write_new_id(const char *prefix, struct place place, struct buf *out)
{
    if (prefix == NULL) {
        struct uuid id = uuid_v7();
        json_write_uuid(out, &id);
        return;
    }
    struct buf id = {0};
    buf_printf(&id, "%s%lld", prefix, place.line);
    if (place.item > 1)
        buf_printf(&id, ".%lld", place.item);
    json_write_string(out, buf_slice(&id));
    buf_free(&id);
}

static void item_write_content(const struct shape *shape, struct buf *out)
{
    BUF_PUT_LITERAL(out, ",\"payload\":");
    buf_put_slice(out, shape->kind == SHAPE_PLAIN ? shape->value.raw : shape->payload.raw);
    if (shape->kind == SHAPE_PLAIN)
        return;
    struct json_value key, value;
    for (struct json_iter it = json_iterate(shape->value); json_next_member(&it, &key, &value);) {
        if (!shape_passes_on(shape, key, value))
            continue;
        buf_putc(out, ',');
        buf_put_slice(out, key.raw);
        buf_putc(out, ':');
        buf_put_slice(out, value.raw);
    }
}

/* An item's own delay or time wins. */
static void item_write_delay(const struct options *options, const struct shape *shape,
                             struct buf *out)
{
    if (shape->kind == SHAPE_ITEM &&
        (answer_has(shape->value, "delaySeconds") || answer_has(shape->value, "deliverAt")))
        return;
    if (options->value[OPT_DELAY] != NULL)
        buf_printf(out, ",\"delaySeconds\":%lld", (long long)options_number(options, OPT_DELAY, 0));
    if (options->value[OPT_AT] != NULL) {
        BUF_PUT_LITERAL(out, ",\"deliverAt\":");
        json_write_string(out, slice_of(options->value[OPT_AT]));
    }
}

/* An item's own flow wins. */
static void item_write_flow(const struct options *options, const struct shape *shape,
                            struct buf *out)
{
    if (options->value[OPT_FLOW] == NULL ||
        (shape->kind == SHAPE_ITEM && answer_has(shape->value, "flow")))
        return;
    BUF_PUT_LITERAL(out, ",\"flow\":{\"key\":");
    json_write_string(out, slice_of(options->value[OPT_FLOW]));
    if (options->value[OPT_FLOW_CONCURRENCY] != NULL)
        buf_printf(out, ",\"concurrency\":%lld",
                   (long long)options_number(options, OPT_FLOW_CONCURRENCY, 0));
    int64_t ms;
    if (options->value[OPT_FLOW_COOLDOWN] != NULL &&
        options_parse_cooldown(options->value[OPT_FLOW_COOLDOWN], &ms))
        buf_printf(out, ",\"cooldownSeconds\":%.8g", (double)ms / DURATION_SECOND_MS);
    if (options->value[OPT_FLOW_AFTER] != NULL)
        buf_printf(out, ",\"after\":\"%s\"", options->value[OPT_FLOW_AFTER]);
    buf_putc(out, '}');
}

bool push_item_add(struct push_batch *batch, const struct options *options,
                   const struct shape *shape, struct place place)
{
    if (item_is_waiting_hit(shape)) {
        batch->skipped++;
        return true;
    }
    struct arena arena = {0};
    const char *fault = item_fault(&arena, options, shape);
    if (fault != NULL)
        push_batch_stop_at(batch, place, fault);
    arena_free(&arena);
    if (batch->stopped)
        return false;
    if (item_is_copy(shape))
        item_warn_about_copy(batch->client, options, shape);

    struct buf item = {0};
    BUF_PUT_LITERAL(&item, "{\"queue\":");
    json_write_string(&item, slice_of(options->queue));
    if (json_present(shape->partition) || options->value[OPT_PARTITION] != NULL)
        BUF_PUT_LITERAL(&item, ",\"partition\":");
    if (json_present(shape->partition))
        buf_put_slice(&item, shape->partition.raw);
    else if (options->value[OPT_PARTITION] != NULL)
        json_write_string(&item, slice_of(options->value[OPT_PARTITION]));
    BUF_PUT_LITERAL(&item, ",\"transactionId\":");
    bool keeps_id = item_keeps_id(options, shape);
    if (!keeps_id)
        item_write_new_id(options->value[OPT_ID_PREFIX], place, &item);
    else if (!item_write_letter_id(batch->client, options, shape, &item))
        buf_put_slice(&item, shape->transaction_id.raw);
    item_write_content(shape, &item);
    item_write_delay(options, shape, &item);
    if (options->value[OPT_UNIQUE_KEY] != NULL &&
        !(shape->kind == SHAPE_ITEM && answer_has(shape->value, "uniqueKey"))) {
        BUF_PUT_LITERAL(&item, ",\"uniqueKey\":");
        json_write_string(&item, slice_of(options->value[OPT_UNIQUE_KEY]));
    }
    item_write_flow(options, shape, &item);
    buf_putc(&item, '}');
    bool added = push_batch_add(batch, buf_slice(&item), place, keeps_id && item_is_copy(shape));
    buf_free(&item);
    return added;
}
