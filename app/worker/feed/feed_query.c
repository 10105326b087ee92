/* Reads the body of POST /api/v1/feed. */
#include "worker/feed/feed_query.h"

#include "wire/json_field.h"
#include "worker/core/payload.h"

#include <inttypes.h>

enum {
    MAX_QUEUES = 256,
    MAX_PARTITIONS = 1000,
    MAX_KINDS = 16,
    MAX_SHARDS = 4096,
    DEFAULT_RECORDS = 1000,
    MAX_RECORDS = 10000,
    DEFAULT_BYTES = 1 << 20,
    MAX_BYTES = 16 << 20,
    MAX_WAIT_MS = 30000,
};

static bool names_read(struct request *r, struct json_value list, const char *field, size_t most,
                       struct feed_names *out, struct err *err)
{
    if (!json_present(list))
        return true;
    if (!json_field_list(list, field, most, &out->count, err))
        return false;
    out->at = arena_zarray(request_arena(r), out->count, sizeof *out->at);
    struct slice *name = out->at;
    struct json_value element;
    for (struct json_iter it = json_iterate(list); json_next(&it, &element); name++) {
        if (!json_field_text(element, field, request_arena(r), name, err) ||
            name_check(field, *name, err) != 0)
            return false;
        *name = request_retain(r, *name);
    }
    return true;
}

static bool name_has_wildcard(struct slice name)
{
    return memchr(name.p, '*', name.n) != NULL || memchr(name.p, '?', name.n) != NULL;
}

static void names_make_patterns(struct feed_names *names, struct arena *arena)
{
    for (struct slice *name = names->at; name < names->at + names->count; name++) {
        struct buf pattern = {0};
        for (size_t i = 0; i < name->n; i++) {
            char c = name->p[i];
            if (c == '%' || c == '_' || c == '\\')
                buf_putc(&pattern, '\\');
            if (c == '*')
                buf_putc(&pattern, '%');
            else if (c == '?')
                buf_putc(&pattern, '_');
            else
                buf_putc(&pattern, c);
        }
        *name = payload_keep(arena, &pattern);
    }
}

/* A pattern only selects among the caller's queues. Returns as scope_queue() does. */
static int names_admit(struct request *r, const struct feed_names *queues, struct err *err)
{
    int status = 0;
    for (size_t i = 0; i < queues->count && status == 0; i++) {
        struct slice name = queues->at[i];
        if (!name_has_wildcard(name))
            status = scope_queue(scope_of(r), "queues", &name, err);
    }
    return status;
}

/* A wake-up names its queue by a hash, so a pattern has to hear of all queues. */
static void query_choose_wakers(struct request *r, struct feed_query *query)
{
    const struct feed_names *queues = &query->queues;
    bool is_exact = queues->count > 0;
    for (size_t i = 0; i < queues->count; i++)
        is_exact &= !name_has_wildcard(queues->at[i]);
    query->waker_count = is_exact ? queues->count : 1;
    query->wakers = arena_zarray(request_arena(r), query->waker_count, sizeof *query->wakers);
    for (size_t i = 0; is_exact && i < queues->count; i++)
        query->wakers[i] =
            table_hash(scope_stored_name(scope_of(r), queues->at[i]), (struct slice){0});
}

static bool from_read(struct json_value value, struct arena *arena, struct feed_query *query,
                      struct err *err)
{
    int64_t *from = &query->from;
    struct slice word = value.type == JSON_STRING ? json_prose(value, arena) : (struct slice){0};
    if (!json_present(value)) {
        *from = query->since.n > 0 ? FEED_FROM_EARLIEST : FEED_FROM_NOW;
        return true;
    }
    if (slice_is(word, "now")) {
        *from = FEED_FROM_NOW;
        return true;
    }
    if (!slice_is(word, "earliest") && !json_field_range(value, "from", 0, INT64_MAX, from, err))
        return err_set(err, "from must be a position of 0 or more, \"earliest\" or \"now\"");
    if (*from == 0)
        *from = FEED_FROM_EARLIEST;
    return true;
}

static bool previous_read(struct json_value value, struct arena *arena, struct feed_query *query,
                          struct err *err)
{
    if (!json_present(value))
        return true;
    if (query->from == FEED_FROM_NOW)
        return err_set(err, "previousTs needs a position in from, because it is the ts of the "
                            "last entry that you read before that position");
    if (query->from == FEED_FROM_EARLIEST) {
        input_ignore("previousTs has no entry before the earliest to check, so it was ignored");
        return true;
    }
    return json_field_time(value, "previousTs", arena, &query->previous_ts, err);
}

static bool kinds_check(struct request *r, struct json_value list, struct err *err)
{
    struct feed_names kinds = {0};
    if (!names_read(r, list, "kinds", MAX_KINDS, &kinds, err))
        return false;
    for (size_t i = 0; i < kinds.count; i++)
        if (!slice_is(kinds.at[i], "push"))
            return err_set(err, "kinds can only have \"push\"");
    return true;
}

static bool shard_read(struct request *r, struct json_value shard, struct feed_query *query,
                       struct err *err)
{
    struct json_value count, index, queues;
    const struct json_field fields[] = {{"count", &count}, {"index", &index}, {"queues", &queues}};
    if (!json_present(shard))
        return true;
    if (shard.type != JSON_OBJECT)
        return err_set(err, "shard must be an object with count and index");
    if (!json_field_pick(shard, JSON_FIELDS(fields), err))
        return err_prefix(err, "shard");
    if (!json_present(count) || !json_present(index))
        return err_set(err, "shard needs both count and index");
    return json_field_range(count, "shard.count", 1, MAX_SHARDS, &query->shard_count, err) &&
           json_field_range(index, "shard.index", 0, query->shard_count - 1, &query->shard_index,
                            err) &&
           names_read(r, queues, "shard.queues", MAX_QUEUES, &query->shard_queues, err);
}

static bool limit_read(struct json_value value, const char *field, int64_t low, int64_t high,
                       int64_t *limit, struct err *err)
{
    if (!json_field_int(value, field, limit, err))
        return false;
    if (*limit < low)
        return err_set(err, "%s must be from %" PRId64 " to %" PRId64, field, low, high);
    *limit = input_cap(field, *limit, low, high);
    return true;
}

static bool body_read(struct request *r, struct feed_query *out, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value from, since, queues, namespace, partitions, where, kinds, shard;
    struct json_value records, bytes, wait, previous;
    const struct json_field fields[] = {
        {"from", &from},           {"since", &since},           {"queues", &queues},
        {"namespace", &namespace}, {"partitions", &partitions}, {"where", &where},
        {"kinds", &kinds},         {"shard", &shard},           {"maxRecords", &records},
        {"maxBytes", &bytes},      {"maxWaitMs", &wait},        {"previousTs", &previous}};
    return json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) &&
           json_field_time(since, "since", arena, &out->since, err) &&
           from_read(from, arena, out, err) && previous_read(previous, arena, out, err) &&
           names_read(r, queues, "queues", MAX_QUEUES, &out->queues, err) &&
           json_field_text(namespace, "namespace", arena, &out->namespace, err) &&
           (out->namespace.n == 0 || name_check("namespace", out->namespace, err) == 0) &&
           names_read(r, partitions, "partitions", MAX_PARTITIONS, &out->partitions, err) &&
           (where_parse_for_feed(where, arena, &out->where, err) || err_prefix(err, "where")) &&
           kinds_check(r, kinds, err) && shard_read(r, shard, out, err) &&
           limit_read(records, "maxRecords", 1, MAX_RECORDS, &out->max_records, err) &&
           limit_read(bytes, "maxBytes", 1, MAX_BYTES, &out->max_bytes, err) &&
           limit_read(wait, "maxWaitMs", 0, MAX_WAIT_MS, &out->wait_ms, err);
}

/* An ignored field would be a filter that does not apply. */
static bool field_refuse(const struct input_screen *, struct slice name, struct slice,
                         struct err *err)
{
    return err_set(err, "unknown field \"%.*s\"", INPUT_QUOTE(name));
}

int feed_query_read(struct request *r, struct feed_query *out, struct err *err)
{
    static const struct input_screen no_other_fields = {field_refuse};
    input_current()->screen = &no_other_fields;
    *out = (struct feed_query){.max_records = DEFAULT_RECORDS, .max_bytes = DEFAULT_BYTES};
    if (!body_read(r, out, err)) {
        (void)err_prefix(err, "bad body");
        return 400;
    }
    int status = names_admit(r, &out->queues, err);
    if (status != 0)
        return status;
    out->previous_ts = request_retain(r, out->previous_ts);
    out->since = request_retain(r, out->since);
    out->namespace = request_retain(r, out->namespace);
    query_choose_wakers(r, out);
    names_make_patterns(&out->queues, request_arena(r));
    names_make_patterns(&out->shard_queues, request_arena(r));
    return 0;
}
