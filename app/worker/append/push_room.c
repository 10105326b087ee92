/* The SQL parameters of maxSize, and the texts of refusals. */
#include "worker/append/push_limit.h"

#include "worker/core/queue_list.h"

#include <inttypes.h>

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
