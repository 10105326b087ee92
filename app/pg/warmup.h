/* The warm-up of a new connection: one statement that makes its session plan the lane's usual
 * calls. The connection counts as up meanwhile, and serves whatever the outcome. Private to app/pg.
 */
#ifndef PG_WARMUP_H
#define PG_WARMUP_H

#include "pg/connection.h"

struct warmup {
    struct connection *connection;
    const char *lane_name;
    uint64_t timeout_ms; /* for a server that does not answer */
    struct pg_job job;   /* in no line, so its state stays PG_JOB_IDLE */
    struct loop_timer unused_timer;
    uint64_t offered_ms;      /* up_since_ms of the last session that was offered a warm-up */
    uint64_t paused_until_ms; /* a warm-up has lost its connection */
};

/* The connection and the name must outlive it. */
void warmup_init(struct warmup *w, struct connection *c, const char *lane_name,
                 uint64_t timeout_ms);

/* Does nothing unless the connection is idle and its session is new. A `spare` one, whose lane has
 * another that serves, starts to warm up now. Any other does so in an early pause between jobs. */
void warmup_offer(struct warmup *w, bool spare);

/* Drops a warm-up that has not started. */
void warmup_stop(struct warmup *w);

/* `job` may be NULL. */
bool warmup_is(const struct pg_job *job);

#endif
