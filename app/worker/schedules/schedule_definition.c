/* Reads, checks and writes the definition of a schedule. */
#include "worker/schedules/schedule_definition.h"

#include "base/clock.h"
#include "wire/duration.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "wire/utf8.h"

#include <ctype.h>

enum { EVERY_MAX_S = 3650 * DAY_SECONDS };

bool schedule_definition_start(struct schedule_definition *def, time_t after, struct err *err)
{
    struct recurrence recurrence;
    bool valid = recurrence_open(&recurrence, def->cron, def->zone, def->every_s, err);
    if (valid)
        def->first = recurrence_next(&recurrence, after);
    return valid;
}

/* Seconds, or a duration such as "5m". */
static bool interval_read(struct json_value every, struct arena *arena, int64_t *seconds,
                          struct err *err)
{
    struct slice text = every.type == JSON_STRING ? json_prose(every, arena) : SLICE_LITERAL("");
    struct slice bare = slice_trim(text);
    if (bare.n == 0 || !isalpha((unsigned char)bare.p[bare.n - 1]))
        return json_field_range(every, "everySeconds", 1, EVERY_MAX_S, seconds, err);
    if (memchr(text.p, '\0', text.n) == NULL &&
        duration_parse(arena_cstr(arena, text), DURATION_SECOND_MS, seconds) && *seconds >= 1 &&
        *seconds <= EVERY_MAX_S)
        return true;
    return err_set(err,
                   "everySeconds must be from 1 to %d seconds, or such a duration as 90s, 1h30m "
                   "or 7d, found \"%.*s\"",
                   (int)EVERY_MAX_S, INPUT_QUOTE(text));
}

static bool timing_read(struct schedule_definition *def, struct arena *arena,
                        struct json_value cron, struct json_value zone, struct json_value every,
                        struct err *err)
{
    if (json_present(cron) == json_present(every))
        return err_set(err, "cron or everySeconds is required, but not both");
    if (json_present(every)) {
        if (json_present(zone))
            input_refuse("timezone applies only to cron");
        def->cron = def->zone = SLICE_LITERAL("");
        return interval_read(every, arena, &def->every_s, err);
    }
    def->zone = SLICE_LITERAL("UTC");
    if (!json_field_text(cron, "cron", arena, &def->cron, err) ||
        !json_field_text(zone, "timezone", arena, &def->zone, err))
        return false;
    def->cron = utf8_plain_spaces(def->cron, arena_alloc(arena, def->cron.n + 1));
    def->zone = slice_trim(utf8_plain_spaces(def->zone, arena_alloc(arena, def->zone.n + 1)));
    return schedule_definition_start(def, clock_wall_us() / SECOND_US, err);
}

int schedule_definition_read(struct schedule_definition *def, const struct admin_call *call,
                             struct json_value object, struct err *err)
{
    struct request *r = call->r;
    struct json_value cron, zone, every, payload, partition, headers, overlap;
    const struct json_field fields[] = {{"cron", &cron},           {"timezone", &zone},
                                        {"everySeconds", &every},  {"payload", &payload},
                                        {"partition", &partition}, {"headers", &headers},
                                        {"overlap", &overlap}};
    size_t limit = (size_t)call->w->settings.timers_max_payload_bytes;
    def->partition = SLICE_LITERAL("Default");
    if (!json_field_pick(object, JSON_FIELDS(fields), err) ||
        !timing_read(def, request_arena(r), cron, zone, every, err) ||
        !json_field_text(partition, "partition", request_arena(r), &def->partition, err))
        return 400;
    if (payload.type == JSON_ABSENT) {
        (void)err_set(err, "payload is required");
        return 400;
    }
    if (payload.raw.n > limit) {
        (void)err_set(err, "payload has %zu bytes, the limit is %zu", payload.raw.n, limit);
        return 413;
    }
    def->skips_overlap = json_present(overlap) && slice_is(overlap.raw, "\"skip\"");
    if (json_present(overlap) && !def->skips_overlap && !slice_is(overlap.raw, "\"allow\""))
        input_refuse("overlap must be \"skip\" or \"allow\", found %.*s", INPUT_QUOTE(overlap.raw));
    def->json = payload.raw;
    def->attributes = payload_read_attributes(r, (struct json_value){.type = JSON_ABSENT}, headers);
    return name_check("partition", def->partition, err);
}

time_t schedule_definition_earliest(const PGresult *r, int row)
{
    int64_t after_us = pg_get_time_us(r, row, SCHEDULE_NOW);
    if (!pg_is_null(r, row, SCHEDULE_LAST_TICK_AT) &&
        pg_get_time_us(r, row, SCHEDULE_LAST_TICK_AT) > after_us)
        after_us = pg_get_time_us(r, row, SCHEDULE_LAST_TICK_AT); /* the clock was set back */
    return after_us / SECOND_US;
}

void schedule_definition_warn(const struct schedule_definition *def)
{
    if (def->every_s == 0)
        time_zone_warn_all_year("timezone", def->zone, clock_wall_us() / SECOND_US);
}

bool schedule_definition_load(struct schedule_definition *def, const struct admin_call *call,
                              const PGresult *r, int row, struct err *err)
{
    struct payload payload;
    struct buf json = {0};
    payload_open(&(struct frame){.payload = pg_get_bytes(r, row, SCHEDULE_PAYLOAD)}, &payload);
    bool readable = payload_write_json(call->w, &payload, &json, err);
    *def = (struct schedule_definition){
        .cron = pg_get_bytes(r, row, SCHEDULE_CRON),
        .zone = pg_get_bytes(r, row, SCHEDULE_ZONE),
        .every_s = pg_get_int4(r, row, SCHEDULE_EVERY),
        .partition = pg_get_bytes(r, row, SCHEDULE_PARTITION),
        .skips_overlap = pg_get_bool(r, row, SCHEDULE_SKIPS_OVERLAP),
        .json = arena_copy(request_arena(call->r), buf_slice(&json)),
        .attributes.headers = payload.attributes.headers,
    };
    buf_free(&json);
    return readable;
}

bool schedule_definition_is_stored(const struct schedule_definition *def,
                                   const struct admin_call *call, const PGresult *r, int row)
{
    struct schedule_definition stored;
    struct err err;
    if (!schedule_definition_load(&stored, call, r, row, &err))
        return false;
    struct buf old = {0}, wanted = {0};
    schedule_definition_write(&stored, &old);
    schedule_definition_write(def, &wanted);
    bool same = slice_equal(buf_slice(&old), buf_slice(&wanted));
    buf_free(&old);
    buf_free(&wanted);
    return same;
}

void schedule_definition_write(const struct schedule_definition *def, struct buf *out)
{
    if (def->every_s > 0) {
        buf_printf(out, "{\"everySeconds\":%lld", (long long)def->every_s);
    } else {
        BUF_PUT_LITERAL(out, "{\"cron\":");
        json_write_string(out, def->cron);
    }
    if (def->every_s == 0 && !slice_is(def->zone, "UTC")) {
        BUF_PUT_LITERAL(out, ",\"timezone\":");
        json_write_string(out, def->zone);
    }
    if (!slice_is(def->partition, "Default")) {
        BUF_PUT_LITERAL(out, ",\"partition\":");
        json_write_string(out, def->partition);
    }
    if (def->attributes.headers.n > 0) {
        BUF_PUT_LITERAL(out, ",\"headers\":");
        buf_put_slice(out, def->attributes.headers);
    }
    if (def->skips_overlap)
        BUF_PUT_LITERAL(out, ",\"overlap\":\"skip\"");
    BUF_PUT_LITERAL(out, ",\"payload\":");
    json_write_compact(out, def->json);
    buf_putc(out, '}');
}
