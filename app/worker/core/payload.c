/* Validates message attributes, and seals and opens stored payloads. */
#include "worker/core/payload.h"

#include "log/cipher.h"
#include "wire/header_name.h"
#include "wire/hex.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/core/queue_list.h"
#include "worker/core/task_header.h"

enum {
    HEADERS_MAX_BYTES = 8192,     /* names and values together */
    SCRATCH_KEPT_BYTES = 1 << 20, /* a larger scratch buffer is freed after use */
};

struct slice payload_keep(struct arena *arena, struct buf *bytes)
{
    struct slice kept = arena_copy(arena, buf_slice(bytes));
    buf_free(bytes);
    return kept;
}

/* OpenTelemetry writes a trace id as the 32 digits of a UUID, without the hyphens. */
static bool id_read(struct slice text, struct uuid *id)
{
    return text.n == 2 * sizeof id->bytes ? hex_decode(text, id->bytes) : uuid_read(text, id);
}

bool payload_read_id(struct arena *arena, const char *field, struct json_value value,
                     struct uuid *id)
{
    struct slice text;
    if (value.type == JSON_STRING && json_string(value, arena, &text, NULL) && id_read(text, id))
        return true;
    /* Queen MQ's PHP library and its command line pass on any traceId unchecked. */
    if (json_present(value) && !slice_is(value.raw, "\"\""))
        input_ignore("%s is not a UUID and was ignored", field);
    return false;
}

static bool header_list_has(const struct header_list *list, struct slice name)
{
    for (size_t i = 0; i < list->count; i++)
        if (slice_equal(name, list->names[i]))
            return true;
    return false;
}

#define RESERVED_PREFIX "queen-"

static bool header_is_reserved(struct slice name)
{
    size_t n = strlen(RESERVED_PREFIX);
    return name.n >= n && strncasecmp(name.p, RESERVED_PREFIX, n) == 0;
}

static bool header_check_name(const struct header_list *list, struct slice name, struct err *err)
{
    if (!header_name_check(name, err))
        return false;
    if (header_is_reserved(name))
        return err_set(err, "names that begin with " RESERVED_PREFIX " are reserved");
    return !header_list_has(list, name) || err_set(err, "an earlier header has the same name");
}

static bool header_check_count(const struct header_list *list, struct err *err)
{
    return list->count < HEADERS_MAX_COUNT ||
           err_set(err, "the limit is %d headers", HEADERS_MAX_COUNT);
}

static bool header_append(struct header_list *list, struct slice name, struct slice text,
                          struct err *err)
{
    if (list->bytes + name.n + text.n > HEADERS_MAX_BYTES)
        return err_set(err, "the limit is %d bytes of names and values", HEADERS_MAX_BYTES);
    buf_putc(&list->json, list->count == 0 ? '{' : ',');
    json_write_string(&list->json, name);
    buf_putc(&list->json, ':');
    json_write_string(&list->json, text);
    list->bytes += name.n + text.n;
    list->names[list->count++] = name;
    return true;
}

bool header_list_add(struct header_list *list, struct slice name, struct slice text,
                     struct err *err)
{
    return header_check_count(list, err) && header_check_name(list, name, err) &&
           header_append(list, name, text, err);
}

struct slice header_list_close(struct header_list *list, struct arena *arena)
{
    if (list->count > 0)
        buf_putc(&list->json, '}');
    return payload_keep(arena, &list->json);
}

static bool header_add(struct header_list *list, struct arena *arena, struct slice name,
                       struct json_value value, struct err *err)
{
    struct slice text = value.raw; /* of a number or a boolean */
    if (!header_check_count(list, err))
        return false;
    if (value.type == JSON_ARRAY || value.type == JSON_OBJECT)
        return err_set(err, "expected a string, a number or a boolean, found %s",
                       json_type_name(value.type));
    name = header_name_fold(arena, name);
    if (!header_check_name(list, name, err) ||
        (value.type == JSON_STRING && !json_string(value, arena, &text, err)))
        return false;
    return header_append(list, name, text, err);
}

/* The valid headers as a JSON object, or empty text if there are none. */
static struct slice headers_read(struct arena *arena, struct json_value headers, bool has_key)
{
    struct header_list list = {0};
    struct json_value key, value;
    struct err err;
    if (headers.type != JSON_OBJECT) {
        input_refuse("headers must be an object, found %s", json_type_name(headers.type));
        return (struct slice){0};
    }
    for (struct json_iter it = json_iterate(headers); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, arena);
        if (has_key && slice_is_any_case(name, UNIQUE_KEY_HEADER))
            continue;
        if (!json_present(value) || header_add(&list, arena, name, value, &err))
            continue;
        if (header_is_reserved(name)) /* a program may forward the broker's own headers */
            input_ignore("header \"%.*s\" was ignored: %s", INPUT_QUOTE(name), err.text);
        else
            input_refuse("header \"%.*s\": %s", INPUT_QUOTE(name), err.text);
    }
    return header_list_close(&list, arena);
}

bool payload_override_headers(struct arena *arena, struct slice *headers, struct slice own,
                              struct err *err)
{
    if (own.n == 0 || headers->n == 0) {
        *headers = own.n > 0 ? own : *headers;
        return true;
    }
    const struct slice sources[] = {own, *headers};
    struct header_list list = {0};
    struct json_value key, value;
    bool whole = true;
    for (size_t i = 0; i < 2; i++) {
        struct json_iter it = json_iterate((struct json_value){JSON_OBJECT, sources[i]});
        while (json_next_member(&it, &key, &value)) {
            struct slice name = json_prose(key, arena);
            whole &= header_list_has(&list, name) || header_add(&list, arena, name, value, err);
        }
    }
    buf_putc(&list.json, '}');
    *headers = payload_keep(arena, &list.json);
    return whole;
}

static struct attributes attributes_read(struct request *r, struct json_value trace_id,
                                         struct json_value headers, bool has_key)
{
    struct arena *arena = request_arena(r);
    struct uuid id;
    struct attributes attributes = {.producer = scope_caller(r)->producer_json};
    if (payload_read_id(arena, "traceId", trace_id, &id))
        attributes.trace_id = payload_quote_id(&id, arena_alloc(arena, UUID_TEXT_SIZE + 2));
    if (json_present(headers))
        attributes.headers = headers_read(arena, json_field_as_object(headers), has_key);
    return attributes;
}

struct attributes payload_read_attributes(struct request *r, struct json_value trace_id,
                                          struct json_value headers)
{
    return attributes_read(r, trace_id, headers, false);
}

struct attributes payload_read_push_attributes(struct request *r, struct json_value trace_id,
                                               struct json_value headers)
{
    return attributes_read(r, trace_id, headers, true);
}

static struct slice payload_pack(struct worker *w, struct arena *arena, bool encrypt,
                                 struct slice content, const struct attributes *attributes)
{
    struct buf *stored = &w->sealing;
    buf_clear(stored);
    if (encrypt)
        cipher_seal(w->cipher, content, stored);
    else
        buf_put_slice(stored, content);
    attributes_append(stored, attributes);
    return stored->n > SCRATCH_KEPT_BYTES ? payload_keep(arena, stored)
                                          : arena_copy(arena, buf_slice(stored));
}

struct slice payload_seal(struct worker *w, struct request *r, struct slice queue,
                          struct slice json, const struct attributes *attributes)
{
    struct arena *arena = request_arena(r);
    bool encrypt = worker_has_key(w) && (request_is_of_encrypted_task(r) ||
                                         queue_list_may_have(w->encrypted_queues, queue));
    return encrypt || attributes_any(attributes) ? payload_pack(w, arena, encrypt, json, attributes)
                                                 : json;
}

struct slice payload_seal_any(struct worker *w, struct arena *arena, struct slice json)
{
    return worker_has_key(w) ? payload_pack(w, arena, true, json, &(struct attributes){0}) : json;
}

struct slice payload_copy(struct worker *w, struct arena *arena, struct slice queue,
                          const struct payload *payload)
{
    struct slice content = payload->content.n > 0 ? payload->content : SLICE_LITERAL("null");
    bool secret = worker_has_key(w) &&
                  (payload->encrypted || queue_list_may_have(w->encrypted_queues, queue));
    struct attributes attributes = payload->attributes;
    attributes.retry = (struct slice){0};
    return payload_pack(w, arena, secret && !cipher_is_envelope(content), content, &attributes);
}

struct slice payload_reseal(struct worker *w, struct arena *arena, struct slice queue,
                            struct slice stored, struct slice replay_of)
{
    struct payload payload;
    payload_open(&(struct frame){.payload = stored}, &payload);
    if (payload.attributes.replay_of.n == 0)
        payload.attributes.replay_of = replay_of;
    return payload_copy(w, arena, queue, &payload);
}

bool payload_write_json(struct worker *w, const struct payload *payload, struct buf *out,
                        struct err *err)
{
    if (!payload->encrypted) {
        buf_put_slice(out, payload->content.n > 0 ? payload->content : SLICE_LITERAL("null"));
        return true;
    }
    if (cipher_open(w->cipher, payload->content, out, err))
        return true;
    BUF_PUT_LITERAL(out, "null");
    return false;
}

void payload_write_data(struct worker *w, const struct payload *payload, struct buf *out)
{
    struct err err;
    BUF_PUT_LITERAL(out, ",\"data\":");
    if (payload_write_json(w, payload, out, &err))
        return;
    BUF_PUT_LITERAL(out, ",\"decryptionError\":");
    json_write_string(out, slice_of(err.text));
}

static void attribute_write(struct buf *out, struct slice key, struct slice json, bool as_null)
{
    if (json.n == 0 && !as_null)
        return;
    buf_put_slice(out, key);
    buf_put_slice(out, json.n > 0 ? json : SLICE_LITERAL("null"));
}

void payload_write_attributes(const struct payload *payload, unsigned shown, unsigned as_null,
                              struct buf *out)
{
    const struct attributes *a = &payload->attributes;
    if (shown & SHOW_TRACE)
        attribute_write(out, SLICE_LITERAL(",\"traceId\":"), a->trace_id, as_null & SHOW_TRACE);
    if (shown & SHOW_PRODUCER)
        attribute_write(out, SLICE_LITERAL(",\"producerSub\":"), a->producer,
                        as_null & SHOW_PRODUCER);
    if (shown & SHOW_HEADERS)
        attribute_write(out, SLICE_LITERAL(",\"headers\":"), a->headers, as_null & SHOW_HEADERS);
    if (shown & SHOW_REPLAY)
        attribute_write(out, SLICE_LITERAL(",\"replayOf\":"), a->replay_of, as_null & SHOW_REPLAY);
}
