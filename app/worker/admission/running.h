/* The requests of one kind that have started, and whether another may.
 *
 * As many may run as finished within the last window. That keeps a request's time near the window
 * under overload, and leaves room for as large a batch as the database can commit in that time. */
#ifndef WORKER_RUNNING_H
#define WORKER_RUNNING_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

/* In units: a request is one, and one more for every RUNNING_UNIT_BYTES of its body. */
enum {
    RUNNING_UNIT_BYTES = 65536,
    RUNNING_MIN_LIMIT = 128,
    RUNNING_MAX_LIMIT = 1024,
    RUNNING_MAX_OVERDUE = 512, /* of one tenant */
    RUNNING_TENANTS = 256,     /* tenants whose hashes collide share that limit */
};

/* Embedded in a request. */
struct runner {
    /* Private; zero at first. */
    struct running *running; /* NULL once it has finished */
    uint64_t tenant;
    size_t units;
    uint64_t since_ms;
    bool arriving, overdue;
    TAILQ_ENTRY(runner) link;
};

struct running {
    size_t units;
    size_t arriving; /* requests whose bodies are still being read */

    /* Private. */
    TAILQ_HEAD(, runner) runners;
    uint64_t window_ms, window;            /* its length; the number of the current one */
    size_t overdue[RUNNING_TENANTS];       /* units that are not in `units` any more */
    size_t finished[2];                    /* units, in the current window and the one before */
    uint64_t answered_ms[RUNNING_TENANTS]; /* when the tenant last got an answer */
};

size_t running_units(uint64_t body_bytes);

void running_init(struct running *running, uint64_t window_ms);
bool running_has_room(struct running *running, uint64_t now_ms);
/* The tenant has so much overdue work that it may start no more. */
bool running_is_stuck(const struct running *running, uint64_t tenant);
/* Only an answer shows progress: a runner also finishes when it goes on to wait elsewhere. */
void running_note_answer(struct running *running, uint64_t tenant, uint64_t now_ms);
/* The tenant has had no answer for a window. Under overload, it gets some all the time. */
bool running_is_stalled(const struct running *running, uint64_t tenant, uint64_t now_ms);

void running_add(struct running *running, struct runner *runner, uint64_t tenant,
                 uint64_t body_bytes, uint64_t now_ms);
/* These do nothing to a runner that has not started or has finished. */
void runner_arrived(struct runner *runner);
void runner_finished(struct runner *runner, uint64_t now_ms);
/* Ends it without counting its units as finished work. */
void runner_cancel(struct runner *runner);

/* Requests that have run for longer than a window become overdue: they then count only against
 * their own tenant. */
void running_forget_old(struct running *running, uint64_t now_ms);

#endif
