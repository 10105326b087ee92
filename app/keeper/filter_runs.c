/* Keeps the copies in one list, and divides that when it is bound. */
#include "keeper/filter_runs.h"

void filter_runs_add(struct filter_runs *runs, struct store_message message,
                     struct filter_origin origin)
{
    message.transaction_id = arena_copy(&runs->arena, message.transaction_id);
    message.payload = arena_copy(&runs->arena, message.payload);
    origin.partition = arena_copy(&runs->arena, origin.partition);
    buf_put(&runs->messages, &message, sizeof message);
    buf_put(&runs->origins, &origin, sizeof origin);
}

static bool origins_share_segment(const struct filter_origin *a, const struct filter_origin *b)
{
    return a->base_offset == b->base_offset && uuid_equal(&a->partition_id, &b->partition_id);
}

void filter_runs_bind(struct filter_runs *runs, struct store store, struct pg_params *params)
{
    const struct store_message *messages = (const void *)runs->messages.p;
    const struct filter_origin *origins = (const void *)runs->origins.p;
    size_t copies = runs->origins.n / sizeof *origins;
    struct uuid *partition_ids = arena_zarray(&runs->arena, copies + 1, sizeof *partition_ids);
    runs->views = arena_zarray(&runs->arena, copies + 1, sizeof *runs->views);
    runs->count = 0;
    for (size_t i = 0; i < copies; i++) {
        if (i == 0 || !origins_share_segment(&origins[i - 1], &origins[i])) {
            partition_ids[runs->count] = origins[i].partition_id;
            runs->views[runs->count++] = (struct store_segment){
                .queue = runs->hidden, .partition = origins[i].partition, .list = &messages[i]};
        }
        runs->views[runs->count - 1].count++;
    }
    store_bind_segments(store, runs->views, runs->count, STORE_FRAMES_ONLY, params);
    PG_ARRAY(params, PG_UUID, runs->count, &partition_ids[i]);
    PG_ARRAY(params, PG_INT8, copies, origins[i].offset);
    pg_param_text(params, runs->hidden);
}

void filter_runs_clear(struct filter_runs *runs)
{
    arena_free(&runs->arena);
    buf_free(&runs->messages);
    buf_free(&runs->origins);
    *runs = (struct filter_runs){0};
}
