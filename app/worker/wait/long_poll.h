/* A statement that is run again until it finds something or its time is up: fetches and pops of
 * ephemeral queues. Between runs the request holds no database connection. */
#ifndef WORKER_LONG_POLL_H
#define WORKER_LONG_POLL_H

#include "worker/call/admin.h"

/* Wake-ups can be lost, and an expiring lease sends none. */
enum { LONG_POLL_FALLBACK_MS = 1000 };

/* From render(): the poll ends without an answer, and restart() takes over the request. */
enum { LONG_POLL_RESTART = -1 };
/* From render(), which may have changed the call's statement: the run goes on with that one. */
enum { LONG_POLL_NEXT = -2 };

/* Embedded in a zeroed object of the request's arena, and set up with admin_call_init(). */
struct long_poll {
    struct admin_call call;
    /* Returns the status of the answer in body, or 0 to wait on, which `last` forbids. */
    int (*render)(struct long_poll *poll, const PGresult *result, struct buf *body);
    void (*restart)(struct long_poll *poll); /* may answer, or call long_poll_run() again */
    /* Polls with the same key compete for the same messages, so only the oldest of them runs.
     * 0 = competes with none. */
    uint64_t key;
    uint64_t partition; /* a hash: wake-ups for other partitions are ignored; 0 = any */
    uint64_t gap_ms;    /* least time between two runs */
    uint64_t again_ms;  /* render() may lower it: time until the next run without a wake-up */
    bool last;          /* this run must answer */

    /* Private. */
    struct fair_entry entry; /* its list is NULL unless it waits */
    struct loop_timer timer;
    uint64_t until_ms, ran_ms;
    bool running, woken;
};

/* queues: the hashes whose wake-ups (wake.h) make the statement run again. In a stopping worker,
 * a woken poll answers. The poll must not point into the request's body, which parking frees. */
void long_poll_run(struct long_poll *poll, int64_t wait_ms, const uint64_t *queues, size_t count);

/* Ends the waits of blocked subjects and suspended tenants. */
void long_polls_end_blocked(struct worker *w);

#endif
