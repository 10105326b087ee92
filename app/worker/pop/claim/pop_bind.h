/* The parameters that several claim statements have in common. */
#ifndef WORKER_POP_BIND_H
#define WORKER_POP_BIND_H

#include "worker/pop/pop.h"

/* Whether autopilot's rules for the size and renewal of a lease apply to the entry. */
static inline bool pop_entry_is_sized(const struct pop_entry *entry)
{
    return entry->default_batch || entry->partitions == 0;
}

/* Such an entry's element of p_chosen of log_pop_serve_v1. */
static inline struct slice pop_entry_chosen(const struct pop_entry *entry)
{
    return slice_of(entry->default_batch ? "batch" : "partitions");
}

/* Binds p_chosen for the targets of the calls. */
void pop_bind_chosen(struct pg_params *params, struct pop_call *const *calls, size_t count);

/* SQL for an array like `values`, but with `otherwise` for each call whose queue no longer has the
 * labels that it asks for. So a stale list of labelled queues delivers nothing wrong. */
#define POP_IF_LABELLED(values, otherwise, queues, namespaces, tasks)                              \
    "case when " namespaces " is null then " values " else queen.pop_if_labelled_v1(" values       \
    ", " otherwise ", " queues ", " namespaces ", " tasks ") end"

/* Binds its namespaces and tasks. */
void pop_bind_labels(struct pg_params *params, struct pop_call *const *calls, size_t count);

#endif
