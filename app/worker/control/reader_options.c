/* SQL decides everything that depends on other queues, including the caller's right to them. */
#include "worker/control/reader_options.h"

#include "where/doubt.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/core/filter_condition.h"

enum { SOURCES_MAX = 16 };

struct sources {
    struct slice names[SOURCES_MAX];
    size_t count;
};

/* Returns false. The caller has set the text. */
static bool fault_set(struct reader_fault *fault, const char *code)
{
    fault->code = code;
    return false;
}

/* The text is empty if there is no condition. */
static bool condition_read(struct arena *arena, struct json_value value, struct slice *text,
                           struct reader_fault *fault)
{
    return filter_condition_of_json(value, arena, text, &fault->text) ||
           fault_set(fault, "bad_where");
}

static bool source_read_name(struct arena *arena, struct json_value value, struct sources *sources,
                             struct err *err)
{
    struct slice *name = &sources->names[sources->count];
    if (value.type != JSON_STRING)
        return err_set(err, "expected the name of a queue or {\"queue\",\"where\"}, found %s",
                       value.type == JSON_ABSENT ? "no queue" : json_type_name(value.type));
    if (!json_string(value, arena, name, err) || name_check("queue", *name, err) != 0)
        return false;
    for (size_t i = 0; i < sources->count; i++)
        if (slice_equal(sources->names[i], *name))
            return err_set(err, "\"%.*s\" is listed twice", INPUT_QUOTE(*name));
    sources->count++;
    return true;
}

/* Any other member is refused, because a misspelled `where` would let every message through. */
static bool source_pick(struct arena *arena, struct json_value source, struct json_value *queue,
                        struct json_value *where, struct err *err)
{
    const struct json_field fields[] = {{"queue", queue}, {"where", where}};
    struct json_value key, value;
    for (struct json_iter it = json_iterate(source); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, arena);
        if (json_present(value) && !slice_is(name, "queue") && !slice_is(name, "where"))
            return err_set(err, "\"%.*s\" is unknown; a source has only queue and where",
                           INPUT_QUOTE(name));
    }
    return json_pick(source, JSON_FIELDS(fields), err);
}

static bool source_write(struct arena *arena, struct json_value source, struct sources *sources,
                         struct buf *out, struct reader_fault *fault)
{
    struct json_value queue = source, where = {0};
    struct slice condition;
    if ((source.type == JSON_OBJECT && !source_pick(arena, source, &queue, &where, &fault->text)) ||
        !source_read_name(arena, queue, sources, &fault->text))
        return fault_set(fault, "bad_source");
    if (!condition_read(arena, where, &condition, fault))
        return false;
    buf_putc(out, sources->count == 1 ? '[' : ',');
    if (condition.n > 0)
        BUF_PUT_LITERAL(out, "{\"queue\":");
    json_write_string(out, sources->names[sources->count - 1]);
    if (condition.n > 0) {
        BUF_PUT_LITERAL(out, ",\"where\":");
        json_write_string(out, condition);
        buf_putc(out, '}');
    }
    return true;
}

static bool from_write(struct arena *arena, struct json_value from, struct buf *out,
                       struct reader_fault *fault)
{
    struct sources sources = {0};
    struct json_value source;
    if (from.type == JSON_ARRAY) {
        for (struct json_iter it = json_iterate(from); json_next(&it, &source);) {
            size_t index = sources.count;
            if (index == SOURCES_MAX) {
                (void)err_set(&fault->text, "from: the limit is %d sources", SOURCES_MAX);
                return fault_set(fault, "too_many_sources");
            }
            if (!source_write(arena, source, &sources, out, fault))
                return err_prefix(&fault->text, "from[%zu]", index);
        }
    } else if (json_present(from) && !source_write(arena, from, &sources, out, fault)) {
        return err_prefix(&fault->text, "from");
    }
    buf_put_slice(out, sources.count > 0 ? SLICE_LITERAL("]") : SLICE_LITERAL("null"));
    return true;
}

static bool where_option_write(struct arena *arena, struct json_value where, struct buf *out,
                               struct reader_fault *fault)
{
    struct slice condition;
    if (!condition_read(arena, where, &condition, fault))
        return false;
    if (condition.n > 0)
        json_write_string(out, condition);
    else
        BUF_PUT_LITERAL(out, "null");
    return true;
}

/* SQL refuses a value that is no path. */
static bool partition_by_check(struct arena *arena, struct json_value value,
                               struct reader_fault *fault)
{
    struct field field;
    if (value.type != JSON_STRING ||
        !field_parse(json_string_bytes(value, arena), arena, &field, NULL) ||
        doubt_field(&field, &fault->text))
        return true;
    (void)err_prefix(&fault->text, "partitionBy");
    return fault_set(fault, "bad_where");
}

bool reader_options_check(struct request *r, struct json_value *options, struct reader_fault *fault)
{
    struct arena *arena = request_arena(r);
    struct json_value key, value;
    struct buf out = {0};
    bool valid = true, found = false;
    struct json_iter it = json_iterate(*options);
    while (valid && json_next_member(&it, &key, &value)) {
        struct slice name = json_prose(key, arena);
        bool is_from = slice_is(name, "from"), is_where = slice_is(name, "where");
        found |= is_from || is_where;
        if (slice_is(name, "partitionBy"))
            valid = partition_by_check(arena, value, fault);
        buf_putc(&out, out.n == 0 ? '{' : ',');
        buf_put_slice(&out, key.raw);
        buf_putc(&out, ':');
        if (is_from)
            valid = from_write(arena, value, &out, fault);
        else if (is_where)
            valid = where_option_write(arena, value, &out, fault);
        else
            buf_put_slice(&out, value.raw);
    }
    buf_putc(&out, '}');
    if (valid && found)
        options->raw = arena_copy(arena, buf_slice(&out));
    buf_free(&out);
    return valid;
}
