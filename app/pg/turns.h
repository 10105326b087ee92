/* Which queued job of a lane starts next. Private to app/pg.
 *
 * Each line (enum pg_line) is first come, first served. Between the lines, the one that has held
 * connections for the shortest time goes next. So a line of slow statements gets the same time as
 * one of quick statements, not the same number of turns. A line saves up no time while it is empty.
 * Large jobs never take the last of several connections, because nothing interrupts a statement. */
#ifndef PG_TURNS_H
#define PG_TURNS_H

#include "pg/lane.h"

TAILQ_HEAD(job_list, pg_job);

struct turns_line {
    struct job_list jobs;
    size_t queued, running;
    uint64_t used_ms; /* only the differences between the lines have a meaning */
};

struct turns {
    struct turns_line lines[PG_LINES];
    uint64_t floor_ms; /* the highest used_ms with which a job has started */
};

void turns_init(struct turns *turns);

/* Queues a job at the end of its line, or at its head. */
void turns_add(struct turns *turns, struct pg_job *job, bool first);
void turns_remove(struct turns *turns, struct pg_job *job);

/* Removes the next job and counts it as running, or gives NULL. connections: how many the lane can
 * have. */
struct pg_job *turns_start(struct turns *turns, size_t connections);
/* A job of turns_start() has left its connection. */
void turns_end(struct turns *turns, const struct pg_job *job, uint64_t took_ms);

size_t turns_queued(const struct turns *turns);
/* The queued jobs that wait only for a free connection. */
size_t turns_ready(const struct turns *turns, size_t connections);

#endif
