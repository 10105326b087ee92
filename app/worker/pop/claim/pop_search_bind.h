/* The statements by which SQL searches for claims, and their parameters. */
#ifndef WORKER_POP_SEARCH_BIND_H
#define WORKER_POP_SEARCH_BIND_H

#include "worker/pop/claim/pop_line.h"

enum { POP_SEARCH_MAX = 64 }; /* calls in one statement */

struct pop_search {
    struct pg_job job;
    struct pop_line *line;
    uint64_t asked_us; /* clock_mono_us() before it was sent */
    size_t count;      /* 1, unless each call's step is POP_SEARCH_ONE */
    struct pop_call *calls[POP_SEARCH_MAX];
};

/* Sets the statement, its scope and its build() for the step of the first call. */
void pop_search_prepare(struct pop_search *search, const struct pop_call *first);

/* How many entries a call's search of several covers, and the index of each. */
static inline size_t pop_search_count(const struct pop_call *call)
{
    return call->attempt.step == POP_SEARCH_SOME ? call->attempt.pick_count : call->attempt.count;
}

static inline size_t pop_search_pick(const struct pop_call *call, size_t i)
{
    return call->attempt.step == POP_SEARCH_SOME ? call->attempt.picks[i] : i;
}

#endif
