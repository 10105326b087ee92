/* The checks of a flow. outbox_flow_v1 has the same rules for a push from SQL. */
#include "worker/items/flow_params.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/core/scope.h"
#include "worker/timers/timer_ops.h"

static constexpr int FLOW_KEY_MAX_BYTES = 512;
static constexpr int FLOW_MAX_CONCURRENCY = 10000;
static constexpr int FLOW_MAX_COOLDOWN_S = 86400;

struct flow {
    struct slice key, after; /* after is empty if it was not given */
    int64_t concurrency;     /* 0 = not given */
    double cooldown_s;       /* negative = not given */
    bool strict;             /* has no effect, and is only echoed */
};

/* A misspelt limit must not let the job run at once, so an unknown member is an error. */
static bool flow_members_are_known(struct arena *arena, struct json_value object,
                                   const struct json_field *fields, size_t count, struct err *err)
{
    struct json_value name, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &name, &value);) {
        struct slice text = json_prose(name, arena);
        bool known = !json_present(value);
        for (size_t i = 0; i < count; i++)
            known |= slice_is_any_case(text, fields[i].name);
        if (!known)
            return err_set(err,
                           "flow.%.*s is unknown; a flow has key, concurrency, cooldownSeconds "
                           "and after",
                           INPUT_QUOTE(text));
    }
    return true;
}

static bool flow_read(struct arena *arena, struct json_value object, struct flow *flow,
                      struct err *err)
{
    struct json_value key, concurrency, cooldown, after, strict;
    const struct json_field fields[] = {{"key", &key},
                                        {"concurrency", &concurrency},
                                        {"cooldownSeconds", &cooldown},
                                        {"after", &after},
                                        {"strict", &strict}};
    if (!flow_members_are_known(arena, object, JSON_FIELDS(fields), err) ||
        !json_field_peek(object, JSON_FIELDS(fields), err))
        return false;
    if (!json_field_text(key, "flow.key", arena, &flow->key, err) || flow->key.n == 0 ||
        flow->key.n > FLOW_KEY_MAX_BYTES)
        return err_set(err, "flow.key must be a string of 1 to %d bytes, without NUL",
                       FLOW_KEY_MAX_BYTES);
    if (!json_field_range(concurrency, "flow.concurrency", 1, FLOW_MAX_CONCURRENCY,
                          &flow->concurrency, err))
        return err_set(err, "flow.concurrency must be a whole number from 1 to %d, found %.*s",
                       FLOW_MAX_CONCURRENCY, INPUT_QUOTE(concurrency.raw));
    if (json_present(cooldown) &&
        !(json_field_number(cooldown, "flow.cooldownSeconds", arena, &flow->cooldown_s, err) &&
          flow->cooldown_s >= 0 && flow->cooldown_s <= FLOW_MAX_COOLDOWN_S))
        return err_set(err, "flow.cooldownSeconds must be a number from 0 to %d, found %.*s",
                       FLOW_MAX_COOLDOWN_S, INPUT_QUOTE(cooldown.raw));
    if (json_present(after) &&
        !(json_field_text(after, "flow.after", arena, &flow->after, err) &&
          (slice_is(flow->after, "completed") || slice_is(flow->after, "ended"))))
        return err_set(err, "flow.after must be \"completed\" or \"ended\", found %.*s",
                       INPUT_QUOTE(after.raw));
    flow->strict = slice_is(strict.raw, "true");
    if (json_present(strict) && !flow->strict)
        input_ignore("flow.strict was ignored: every flow is strict, so remove it");
    return true;
}

static bool flow_fits_item(const struct flow *flow, const struct push_item *item, struct err *err)
{
    if (flow->cooldown_s >= 0 && flow->concurrency == 0)
        return err_set(err, "flow.cooldownSeconds needs flow.concurrency");
    if (flow->concurrency > 0 && flow->after.n > 0)
        return err_set(err, "give flow.concurrency or flow.after, not both");
    if (item->key != NULL)
        return err_set(err, "give flow or uniqueKey, not both");
    if (!slice_is(item->partition, "Default"))
        return err_set(err, "give flow or partition, not both");
    return true;
}

static struct slice flow_json(struct arena *arena, const struct flow *flow)
{
    struct buf out = {0};
    BUF_PUT_LITERAL(&out, "{\"key\":");
    json_write_string(&out, flow->key);
    if (flow->concurrency > 0)
        buf_printf(&out, ",\"concurrency\":%lld", (long long)flow->concurrency);
    if (flow->cooldown_s >= 0)
        buf_printf(&out, ",\"cooldownSeconds\":%.15g", flow->cooldown_s);
    if (flow->after.n > 0)
        buf_printf(&out, ",\"after\":\"%.*s\"", SLICE_ARGS(flow->after));
    if (flow->strict)
        BUF_PUT_LITERAL(&out, ",\"strict\":true");
    buf_putc(&out, '}');
    struct slice json = arena_copy(arena, buf_slice(&out));
    buf_free(&out);
    return json;
}

int flow_parse(struct request *r, struct json_value flow, const struct push_item *item,
               struct slice *json, struct err *err)
{
    struct flow read = {.cooldown_s = -1};
    if (flow.type != JSON_OBJECT) {
        input_refuse("flow must be an object with a key, found %s", json_type_name(flow.type));
        return 0;
    }
    if (scope_is_confined(scope_of(r))) {
        request_set_code(r, SCOPE_DENIED);
        (void)err_set(err, "flow needs a token for all queues, because a key spans them");
        return 403;
    }
    if (!flow_read(request_arena(r), flow, &read, err) || !flow_fits_item(&read, item, err))
        return 400;
    *json = flow_json(request_arena(r), &read);
    return 0;
}

void flow_write_echo(struct buf *out, const struct push_item *item)
{
    if (item->timer == NULL || item->timer->flow.n == 0)
        return;
    BUF_PUT_LITERAL(out, ",\"flow\":");
    buf_put_slice(out, item->timer->flow);
}

void flow_warn_duplicates(struct request *r, const struct push_item *items, size_t count)
{
    for (const struct push_item *item = items; item < items + count; item++)
        if (item->timer != NULL && item->timer->flow.n > 0 &&
            (item->status == PUSH_DUPLICATE || item->leader != NULL)) {
            request_warn(r, "a duplicate joins no flow: the job keeps that of its first push");
            return;
        }
}
