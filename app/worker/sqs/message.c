/* Stores an SQS message as a payload with headers, and reads it back. */
#include "worker/sqs/message.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/sqs/digest.h"
#include "worker/sqs/text.h"

#include <inttypes.h>
#include <stdio.h>

#define ATTRIBUTES_HEADER "aws.attributes"
#define WRAPPED_HEADER    "aws.wrapped"
#define STRING_TYPE       "String"

enum { BODY_MAX_DEPTH = 100 }; /* the JSON parsers of some native consumers stop soon after */

/* The fields of a message that have a header of their own. */
static const struct mark {
    const char *header;
    size_t offset;
    bool number; /* an int64_t, otherwise a slice */
} marks[] = {
    {"aws.group", offsetof(struct sqs_message, group), false},
    {"aws.deduplication-id", offsetof(struct sqs_message, deduplication_id), false},
    {"aws.trace-header", offsetof(struct sqs_message, trace_header), false},
    {"aws.source", offsetof(struct sqs_message, source), false},
    {"aws.sent", offsetof(struct sqs_message, sent_ms), true},
    {"aws.receives", offsetof(struct sqs_message, receives), true},
};
enum { MARKS = sizeof marks / sizeof *marks };

static bool json_is_shallow(struct slice json)
{
    bool in_string = false;
    int depth = 0;
    for (size_t i = 0; i < json.n && depth <= BODY_MAX_DEPTH; i++) {
        char c = json.p[i];
        if (c == '\\')
            i++;
        else if (c == '"')
            in_string = !in_string;
        else if (!in_string)
            depth += (c == '{' || c == '[') - (c == '}' || c == ']');
    }
    return depth <= BODY_MAX_DEPTH;
}

static bool body_is_payload(struct slice body)
{
    struct json_value value;
    return body.n > 0 && (body.p[0] == '{' || body.p[0] == '[') &&
           json_validate(body, &value, NULL) && value.raw.n == body.n &&
           (body.n / 2 <= BODY_MAX_DEPTH || json_is_shallow(body));
}

static struct slice message_payload(struct arena *arena, const struct sqs_message *message,
                                    bool wrapped)
{
    struct buf json = {0};
    struct slice body = message->json.n > 0 ? message->json : message->body;
    bool plain = message->json.n > 0 || body_is_payload(body);
    if (plain && !wrapped)
        return body;
    if (wrapped)
        BUF_PUT_LITERAL(&json, "{\"body\":");
    if (plain)
        buf_put_slice(&json, body);
    else
        json_write_string(&json, body);
    if (wrapped) {
        BUF_PUT_LITERAL(&json, ",\"attributes\":");
        sqs_attributes_write(message->attributes, message->attribute_count, &json);
        buf_putc(&json, '}');
    }
    return payload_keep(arena, &json);
}

static bool attribute_is_header(const struct sqs_attribute *attribute)
{
    return slice_is(attribute->type, STRING_TYPE) && !sqs_text_begins(attribute->name, "aws.");
}

static void headers_add_marks(struct header_list *headers, const struct sqs_message *message)
{
    for (const struct mark *mark = marks; mark < marks + MARKS; mark++) {
        const void *field = (const char *)message + mark->offset;
        char digits[24] = "";
        if (mark->number && *(const int64_t *)field > 0)
            (void)snprintf(digits, sizeof digits, "%" PRId64, *(const int64_t *)field);
        struct slice text = mark->number ? slice_of(digits) : *(const struct slice *)field;
        if (text.n > 0) /* SQS_MAX_MARK_BYTES leaves room for all */
            (void)!header_list_add(headers, slice_of(mark->header), text, NULL);
    }
}

/* False: they do not fit. */
static bool headers_add_attributes(struct header_list *headers, const struct sqs_message *message)
{
    struct sqs_attribute others[SQS_MAX_STORED_ATTRIBUTES];
    struct buf json = {0};
    size_t count = 0;
    for (size_t i = 0; i < message->attribute_count; i++) {
        const struct sqs_attribute *attribute = &message->attributes[i];
        if (!attribute_is_header(attribute) ||
            !header_list_add(headers, attribute->name, attribute->value, NULL))
            others[count++] = *attribute;
    }
    if (count == 0)
        return true;
    sqs_attributes_write(others, count, &json);
    bool fits = header_list_add(headers, SLICE_LITERAL(ATTRIBUTES_HEADER), buf_slice(&json), NULL);
    buf_free(&json);
    return fits;
}

void sqs_message_store(struct sqs_call *call, const struct sqs_message *message,
                       struct slice *payload, struct attributes *attributes)
{
    struct arena *arena = request_arena(call->r);
    struct header_list headers = {0};
    headers_add_marks(&headers, message);
    bool wrapped = !headers_add_attributes(&headers, message);
    if (wrapped) {
        buf_free(&headers.json);
        headers = (struct header_list){0};
        (void)!header_list_add(&headers, SLICE_LITERAL(WRAPPED_HEADER), slice_of("true"), NULL);
        headers_add_marks(&headers, message);
    }
    *payload = message_payload(arena, message, wrapped);
    *attributes = (struct attributes){.trace_id = message->trace_id,
                                      .headers = header_list_close(&headers, arena)};
    if (message->source.n == 0) {
        attributes->producer = scope_caller(call->r)->producer_json;
    } else if (message->sender.n > 0) {
        struct buf sender = {0};
        json_write_string(&sender, message->sender);
        attributes->producer = payload_keep(arena, &sender);
    }
}

/* False: the header is no mark, or not a valid one. */
static bool mark_read(const struct sqs_attribute *header, struct sqs_message *message)
{
    const struct mark *mark = marks;
    while (mark < marks + MARKS && !slice_is(header->name, mark->header))
        mark++;
    if (mark == marks + MARKS || header->value.n == 0 || header->value.n > SQS_MAX_MARK_BYTES)
        return false;
    void *field = (char *)message + mark->offset;
    if (!mark->number) {
        *(struct slice *)field = header->value;
        return true;
    }
    /* The bound leaves room to add to the number. */
    struct json_value value;
    int64_t number;
    if (!json_validate(header->value, &value, NULL) || !json_int64(value, &number) || number <= 0 ||
        number > INT64_MAX / 2000)
        return false;
    *(int64_t *)field = number;
    return true;
}

/* Replaces the attribute `name` by those of the object. False, without a change: the object is not
 * valid, or repeats a name. */
static bool message_expand(struct arena *arena, struct sqs_message *message, const char *name,
                           struct json_value object)
{
    struct sqs_attribute all[SQS_MAX_STORED_ATTRIBUTES];
    size_t kept = 0, added;
    for (size_t i = 0; i < message->attribute_count; i++)
        if (!slice_is(message->attributes[i].name, name))
            all[kept++] = message->attributes[i];
    if (!sqs_attributes_read(arena, object, SQS_ATTRIBUTES_STORED, all + kept,
                             SQS_MAX_STORED_ATTRIBUTES - kept, &added, NULL) ||
        sqs_attributes_sort(all, kept + added) != NULL)
        return false;
    message->attribute_count = kept + added;
    message->attributes = arena_zarray(arena, kept + added + 1, sizeof *all);
    memcpy(message->attributes, all, (kept + added) * sizeof *all);
    return true;
}

/* Returns the body of a wrapped payload, and takes its attributes. Any other payload is returned
 * unchanged. */
static struct json_value message_unwrap(struct arena *arena, struct sqs_message *message,
                                        struct json_value payload)
{
    struct json_value body, attributes, unmatched;
    const struct json_field fields[] = {{"body", &body}, {"attributes", &attributes}};
    struct json_iter it = json_at(payload);
    bool wrapped = payload.type == JSON_OBJECT &&
                   json_next_match(&it, JSON_FIELDS(fields), &unmatched, NULL) &&
                   unmatched.type == JSON_ABSENT && body.type != JSON_ABSENT &&
                   message_expand(arena, message, WRAPPED_HEADER, attributes);
    return wrapped ? body : payload;
}

/* Copies stored JSON. Only its first byte is read, so every scalar but a string counts as null. */
static struct json_value stored_value(struct arena *arena, struct slice json)
{
    json = slice_trim(json);
    if (json.n < 2)
        return (struct json_value){JSON_NULL, arena_copy(arena, json)};
    enum json_kind type = *json.p == '"' ? JSON_STRING : *json.p == '{' ? JSON_OBJECT : JSON_NULL;
    return (struct json_value){type, arena_copy(arena, json)};
}

/* Reads the marks, and makes an attribute of every other header. */
static void message_open_headers(struct arena *arena, struct slice stored, struct sqs_message *out)
{
    struct json_value key, value;
    struct json_iter it = json_iterate(stored_value(arena, stored));
    out->attributes = arena_alloc(arena, HEADERS_MAX_COUNT * sizeof *out->attributes);
    while (out->attribute_count < HEADERS_MAX_COUNT && json_next_member(&it, &key, &value)) {
        struct sqs_attribute header = {json_prose(key, arena), SLICE_LITERAL(STRING_TYPE),
                                       json_prose(value, arena)};
        if (!mark_read(&header, out))
            out->attributes[out->attribute_count++] = header;
    }
    (void)sqs_attributes_sort(out->attributes, out->attribute_count);
}

static struct slice message_attribute(const struct sqs_message *message, const char *name)
{
    for (size_t i = 0; i < message->attribute_count; i++)
        if (slice_is(message->attributes[i].name, name))
            return message->attributes[i].value;
    return (struct slice){0};
}

void sqs_message_open(struct arena *arena, const struct payload *payload, struct sqs_message *out)
{
    const struct attributes *stored = &payload->attributes;
    struct json_value body =
        stored_value(arena, payload->content.n > 0 ? payload->content : SLICE_LITERAL("null"));
    struct json_value listed;
    *out = (struct sqs_message){0};
    if (stored->producer.n > 0)
        out->sender = json_prose(stored_value(arena, stored->producer), arena);
    if (stored->trace_id.n > 0)
        out->trace_id = arena_copy(arena, stored->trace_id);
    if (stored->headers.n > 0)
        message_open_headers(arena, stored->headers, out);
    /* Both are looked up first, because what they expand to may have these names again. */
    struct slice list = message_attribute(out, ATTRIBUTES_HEADER);
    bool wrapped = slice_is(message_attribute(out, WRAPPED_HEADER), "true");
    if (list.n > 0 && json_validate(list, &listed, NULL))
        (void)message_expand(arena, out, ATTRIBUTES_HEADER, listed);
    if (wrapped)
        body = message_unwrap(arena, out, body);
    out->json = body.raw;
    out->body = json_prose(body, arena);
}

/* A pattern is All, a name, or a prefix before "*" or ".*". */
static bool pattern_selects(struct slice pattern, struct slice name)
{
    if (slice_is(pattern, "All") || slice_is(pattern, ".*"))
        return true;
    if (pattern.n == 0 || pattern.p[pattern.n - 1] != '*')
        return slice_equal(pattern, name);
    size_t n = pattern.n - (pattern.n > 1 && pattern.p[pattern.n - 2] == '.' ? 2 : 1);
    return name.n >= n && memcmp(name.p, pattern.p, n) == 0;
}

static size_t message_select(const struct sqs_message *message, struct json_value wanted,
                             struct sqs_attribute *selected)
{
    bool chosen[SQS_MAX_STORED_ATTRIBUTES] = {0};
    struct arena scratch = {0};
    struct json_value element;
    size_t count = 0;
    for (struct json_iter it = json_iterate(wanted); json_next(&it, &element);) {
        struct slice pattern = json_prose(element, &scratch);
        for (size_t i = 0; i < message->attribute_count; i++)
            chosen[i] |= pattern_selects(pattern, message->attributes[i].name);
    }
    arena_free(&scratch);
    for (size_t i = 0; i < message->attribute_count; i++)
        if (chosen[i])
            selected[count++] = message->attributes[i];
    return count;
}

void sqs_message_write(const struct sqs_message *message, struct json_value wanted, struct buf *out)
{
    struct sqs_attribute selected[SQS_MAX_STORED_ATTRIBUTES];
    size_t count = message->attribute_count > 0 ? message_select(message, wanted, selected) : 0;
    BUF_PUT_LITERAL(out, "\"MD5OfBody\":\"");
    sqs_digest_write(SQS_MD5, message->body, out);
    BUF_PUT_LITERAL(out, "\",\"Body\":");
    json_write_string(out, message->body);
    if (count == 0)
        return;
    BUF_PUT_LITERAL(out, ",\"MD5OfMessageAttributes\":\"");
    sqs_attributes_write_md5(selected, count, out);
    BUF_PUT_LITERAL(out, "\",\"MessageAttributes\":");
    sqs_attributes_write(selected, count, out);
}
