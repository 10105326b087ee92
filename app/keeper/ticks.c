/* Turns due schedules into messages. */
#include "keeper/ticks.h"

#include "base/clock.h"
#include "log/attributes.h"
#include "pg/result.h"
#include "wire/recurrence.h"
#include "wire/time_zone.h"

/* TICKS_DUE_COLUMNS */
enum {
    DUE_QUEUE,
    DUE_KEY,
    DUE_VERSION,
    DUE_CRON,
    DUE_ZONE,
    DUE_EVERY,
    DUE_NEXT_AT,
    DUE_NOW,
    DUE_PAYLOAD,
    DUE_NEEDS_KEY,
};

/* The latest missed time stands for all of them. */
static bool tick_find_times(struct tick *tick, const PGresult *r, int row, struct err *err)
{
    struct recurrence recurrence;
    if (!recurrence_open(&recurrence, pg_get_bytes(r, row, DUE_CRON),
                         pg_get_bytes(r, row, DUE_ZONE), pg_get_int4(r, row, DUE_EVERY), err))
        return false;
    tick->at = recurrence_latest(&recurrence, pg_get_time_us(r, row, DUE_NEXT_AT) / SECOND_US,
                                 pg_get_time_us(r, row, DUE_NOW) / SECOND_US);
    tick->next = recurrence_next(&recurrence, tick->at);
    return true;
}

/* Encrypts a plain payload whose queue is now encrypted, and moves an envelope to the current key.
 * A host without a key copies an envelope as it is. */
static bool tick_seal(struct tick *tick, struct arena *arena, struct cipher *cipher, bool needs_key,
                      struct err *err)
{
    struct attributes attributes;
    struct slice content = attributes_split(tick->message.payload, &attributes);
    bool encrypted = cipher_is_envelope(content);
    if (encrypted ? cipher == NULL || cipher_is_current(cipher, content) : !needs_key)
        return true;
    tick->lacks_key = cipher == NULL;
    if (tick->lacks_key)
        return err_set(err, "the queue is encrypted, and this host has no QUEEN_ENCRYPTION_KEY");
    struct buf plain = {0}, sealed = {0};
    tick->resealed = !encrypted || cipher_open(cipher, content, &plain, err);
    if (tick->resealed) {
        cipher_seal(cipher, encrypted ? buf_slice(&plain) : content, &sealed);
        attributes_append(&sealed, &attributes);
        tick->message.payload = arena_copy(arena, buf_slice(&sealed));
    }
    buf_free(&plain);
    buf_free(&sealed);
    return tick->resealed;
}

static void tick_name(struct tick *tick, struct arena *arena)
{
    char time[CLOCK_ISO_SIZE];
    struct buf id = {0};
    clock_iso_utc(tick->at * SECOND_US, time);
    buf_put_slice(&id, tick->key);
    buf_printf(&id, "@%s", time);
    tick->message.transaction_id = arena_copy(arena, buf_slice(&id));
    tick->message.hash = txn_hash_of(tick->message.transaction_id);
    tick->message.id = uuid_v7_ordered();
    buf_free(&id);
}

static void ticks_fail_last(struct ticks *ticks, const char *error)
{
    struct tick *tick = &ticks->failed[ticks->failed_count++];
    *tick = ticks->ready[--ticks->ready_count];
    tick->error = arena_cstr(&ticks->arena, slice_of(error));
}

void ticks_read(struct ticks *ticks, const PGresult *r, struct cipher *cipher)
{
    struct arena *arena = &ticks->arena;
    size_t count = (size_t)PQntuples(r);
    ticks->ready = arena_zarray(arena, count, sizeof *ticks->ready);
    ticks->failed = arena_zarray(arena, count, sizeof *ticks->failed);
    ticks->segments = arena_zarray(arena, count, sizeof *ticks->segments);
    for (int row = 0; row < PQntuples(r); row++) {
        struct err err;
        struct tick *tick = &ticks->ready[ticks->ready_count];
        *tick =
            (struct tick){.queue = arena_copy(arena, pg_get_bytes(r, row, DUE_QUEUE)),
                          .key = arena_copy(arena, pg_get_bytes(r, row, DUE_KEY)),
                          .version = pg_get_int8(r, row, DUE_VERSION),
                          .message.payload = arena_copy(arena, pg_get_bytes(r, row, DUE_PAYLOAD))};
        ticks->segments[ticks->ready_count++] =
            (struct store_segment){.list = &tick->message, .count = 1};
        if (tick_find_times(tick, r, row, &err) &&
            tick_seal(tick, arena, cipher, pg_get_bool(r, row, DUE_NEEDS_KEY), &err))
            tick_name(tick, arena);
        else
            ticks_fail_last(ticks, err.text);
    }
    time_zone_release();
}

void ticks_refuse_last(struct ticks *ticks, const char *error)
{
    ticks->ready[ticks->ready_count - 1].refused = true;
    ticks_fail_last(ticks, error);
}

static void ticks_bind_rows(const struct tick *list, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_TEXT, count, list[i].queue);
    PG_ARRAY(params, PG_TEXT, count, list[i].key);
    PG_ARRAY(params, PG_INT8, count, list[i].version);
}

void ticks_bind_ready(const struct ticks *ticks, struct store store, struct pg_params *params)
{
    const struct tick *list = ticks->ready;
    size_t count = ticks->ready_count;
    store_bind_segments(store, ticks->segments, count, STORE_FRAMES_ONLY, params);
    ticks_bind_rows(list, count, params);
    PG_ARRAY(params, PG_TIMESTAMPTZ, count, list[i].at * SECOND_US - CLOCK_PG_EPOCH_US);
    PG_ARRAY(params, PG_TIMESTAMPTZ, count, list[i].next * SECOND_US - CLOCK_PG_EPOCH_US);
    PG_ARRAY_IF(params, PG_BYTEA, count, list[i].resealed, list[i].message.payload);
}

void ticks_bind_failed(const struct ticks *ticks, struct pg_params *params)
{
    const struct tick *list = ticks->failed;
    ticks_bind_rows(list, ticks->failed_count, params);
    PG_ARRAY(params, PG_TEXT, ticks->failed_count, slice_of(list[i].error));
    PG_ARRAY(params, PG_BOOL, ticks->failed_count, list[i].lacks_key);
    PG_ARRAY(params, PG_BOOL, ticks->failed_count, list[i].refused);
}

void ticks_clear(struct ticks *ticks)
{
    arena_free(&ticks->arena);
    *ticks = (struct ticks){0};
}
