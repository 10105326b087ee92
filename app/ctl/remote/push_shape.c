/* Recognises push items and queenctl's own output by their members. */
#include "ctl/remote/push_shape.h"

#include "ctl/remote/answer.h"
#include "wire/json_field.h"

#include <ctype.h>

static const char *const item_members[] = {
    "queue", "partition", "transactionId", "payload", "headers", "traceId", NULL};

/* The members that describe where a stored message is and what happened to it. */
static const char *const history_members[] = {
    "id",           "partitionId", "offset",   "ts",          "createdAt",
    "groups",       "producerSub", "replayOf", "isEncrypted", "consumerGroup",
    "errorMessage", "retryCount",  "failedAt", "inLog",       "moreGroups",
    "inReplay",     "timer",       NULL};

static bool key_among(struct json_value key, const char *const *names)
{
    for (; *names != NULL; names++)
        if (slice_is_any_case((struct slice){key.raw.p + 1, key.raw.n - 2}, *names))
            return true;
    return false;
}

static bool shape_has(const struct shape *shape, const char *member)
{
    return answer_get(shape->value, member).type != JSON_ABSENT;
}

static bool key_spells(struct slice key, const char *wanted)
{
    for (size_t i = 0; i < key.n; i++) {
        if (key.p[i] == '_' || key.p[i] == '-')
            continue;
        if (*wanted == '\0' || tolower((unsigned char)key.p[i]) != *wanted++)
            return false;
    }
    return *wanted == '\0';
}

bool shape_key_is_condition(struct slice key)
{
    return key_spells(key, "\"expectedoffset\"") || key_spells(key, "\"expectedpartitionid\"");
}

bool shape_has_condition(struct json_value value)
{
    if (value.type != JSON_OBJECT)
        return false;
    struct json_value key, member;
    for (struct json_iter it = json_iterate(value); json_next_member(&it, &key, &member);)
        if (member.type != JSON_NULL && shape_key_is_condition(key.raw))
            return true;
    return false;
}

bool shape_is_job(struct json_value value)
{
    return answer_has(value, "state") && answer_get(value, "attempts").type != JSON_ABSENT &&
           answer_get(value, "lastError").type != JSON_ABSENT;
}

/* An order with "items" is no list, so the first element must be what such a list holds. */
static bool shape_find_list(struct shape *shape)
{
    struct json_value message = answer_first(shape->value, "messages");
    bool listing = json_present(message)
                       ? answer_has(message, "partitionId") || answer_has(message, "timer.state")
                       : shape_has(shape, "pagination") || shape_has(shape, "progress");
    if (listing)
        shape->list = answer_get(shape->value, "messages");
    else if (shape_has(shape, "counts") && shape_has(shape, "consumerGroups"))
        shape->list = answer_get(shape->value, "jobs");
    else if (shape->other_members == 1 &&
             answer_get(answer_first(shape->value, "items"), "payload").type != JSON_ABSENT)
        shape->list = answer_get(shape->value, "items");
    return shape->list.type == JSON_ARRAY;
}

static enum shape_kind shape_find_kind(struct shape *shape, size_t members)
{
    if (shape->other_members == 0)
        return members > 0 ? SHAPE_ITEM : SHAPE_PLAIN;
    if (shape->payload.type != JSON_ABSENT)
        return shape_has(shape, "offset") && shape_has(shape, "ts") ? SHAPE_MESSAGE : SHAPE_ITEM;
    if (shape_has(shape, "data") && shape_has(shape, "partitionId")) {
        shape->payload = answer_get(shape->value, "data");
        if (shape_is_job(shape->value))
            return SHAPE_JOB;
        return shape_has(shape, "failedAt") ? SHAPE_LETTER : SHAPE_MESSAGE;
    }
    return shape_find_list(shape) ? SHAPE_LIST : SHAPE_PLAIN;
}

bool shape_read(struct json_value value, struct shape *out, struct err *err)
{
    *out = (struct shape){.value = value};
    if (value.type != JSON_OBJECT)
        return true;
    const struct json_field fields[] = {{"queue", &out->queue},
                                        {"partition", &out->partition},
                                        {"transactionId", &out->transaction_id},
                                        {"payload", &out->payload}};
    if (!json_field_peek(value, JSON_FIELDS(fields), err))
        return false;
    size_t members = 0;
    struct json_value key, member;
    for (struct json_iter it = json_iterate(value); json_next_member(&it, &key, &member); members++)
        out->other_members += !key_among(key, item_members);
    out->kind = shape_find_kind(out, members);
    return true;
}

bool shape_passes_on(const struct shape *shape, struct json_value key, struct json_value value)
{
    const char *at = value.raw.p;
    if (shape->kind == SHAPE_JOB && !key_among(key, item_members))
        return false;
    return value.type != JSON_NULL && at != shape->payload.raw.p && at != shape->queue.raw.p &&
           at != shape->partition.raw.p && at != shape->transaction_id.raw.p &&
           (shape->kind == SHAPE_ITEM || !key_among(key, history_members));
}
