/* The parameters and results of maxSize. When they are used is in push_limit.c. */
#include "worker/append/push_room.h"

#include "pg/result.h"
#include "worker/core/queue_list.h"

#include <inttypes.h>

const struct pg_statement push_room_look = {
    .name = "room_look",
    .sql = "select request, refused, queue, max_size, pending, pushed"
           " from queen.queue_room_look_v1($1, $2, $3, p_acked_by => $4, p_acked => $5)",
    .param_count = 5,
    .types = {PUSH_ROOM_TYPES, PG_UUID_ARRAY}};
enum { LOOK_REQUEST, LOOK_REFUSED, LOOK_QUEUE, LOOK_MAX_SIZE, LOOK_PENDING, LOOK_PUSHED };

const struct slice *push_room_limited(const struct worker *w, const struct push_demand *demand)
{
    for (size_t i = 0; i < demand->group_count; i++)
        if (queue_list_max_size(w->limited_queues, demand->groups[i].queue) > 0)
            return &demand->groups[i].queue;
    return NULL;
}

/* An array with the value for each `i` of each request `n`. */
#define DEMANDS_ARRAY(element, length, value)                                                      \
    do {                                                                                           \
        pg_array_begin(params, element);                                                           \
        for (size_t n = 0; n < count; n++)                                                         \
            for (size_t i = 0; i < demands[n]->length; i++)                                        \
                element##_APPEND(params, value);                                                   \
        pg_array_end(params);                                                                      \
    } while (0)

void push_room_bind(const struct push_demand *const *demands, size_t count,
                    struct pg_params *params)
{
    DEMANDS_ARRAY(PG_TEXT, group_count, demands[n]->groups[i].queue);
    DEMANDS_ARRAY(PG_INT4, group_count, (int32_t)demands[n]->groups[i].count);
    DEMANDS_ARRAY(PG_INT4, group_count, (int32_t)n);
    DEMANDS_ARRAY(PG_INT4, acked_count, (int32_t)n);
}

void push_room_look_bind(const struct push_demand *const *demands, size_t count,
                         struct pg_params *params)
{
    push_room_bind(demands, count, params);
    DEMANDS_ARRAY(PG_UUID, acked_count, &demands[n]->acked[i]);
}

size_t push_room_look_read(const PGresult *r, int row, struct push_refusal *refusal)
{
    *refusal = (struct push_refusal){
        .why = PUSH_NO_ROOM,
        .queue = pg_get_bytes(r, row, LOOK_QUEUE),
        .max_size = pg_get_int8(r, row, LOOK_MAX_SIZE),
        .pending = pg_get_int8(r, row, LOOK_PENDING),
        .pushed = pg_get_int8(r, row, LOOK_PUSHED),
        .behind = !pg_get_bool(r, row, LOOK_REFUSED),
    };
    return (size_t)pg_get_int4(r, row, LOOK_REQUEST);
}

void push_refusal_text(const struct push_refusal *refusal, struct err *text)
{
    if (refusal->why == PUSH_CONFLICT)
        push_conflict_text(refusal->conflict, text);
    else if (refusal->why == PUSH_UNCHECKED)
        (void)err_set(text, "timeout: a push with expectedOffset cannot be spooled, and PostgreSQL "
                            "cannot take it now; nothing was done");
    else if (refusal->why != PUSH_NO_ROOM)
        (void)err_set(text, "timeout: maxSize could not be checked; nothing was done");
    else if (refusal->behind)
        (void)err_set(text, "the queue is full: earlier requests take the rest of maxSize %" PRId64,
                      refusal->max_size);
    else
        (void)err_set(
            text, "%s: %" PRId64 " pending and %" PRId64 " new messages exceed maxSize %" PRId64,
            push_refusal_can_fit(refusal) ? "the queue is full" : "split the request",
            refusal->pending, refusal->pushed, refusal->max_size);
}
