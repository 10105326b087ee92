/* Attempts to connect that have logged in, and whose set-up has no answer yet. Private to app/pg.
 *
 * A pooler with no free session queues them, and does not notice when one is closed: it counts
 * against max_client_conn until its turn comes. So such an attempt is kept here when its connection
 * gives up, and the next attempt of that lane at that server continues it. */
#ifndef PG_BACKLOG_H
#define PG_BACKLOG_H

#include "base/loop.h"

#include <libpq-fe.h>

struct attempt {
    PGconn *pg;
    uint64_t since_ms; /* it logged in */
};

/* Takes over the attempt. Closes it when the server answers, or when it is too old. */
void backlog_keep(struct loop *loop, const char *lane, unsigned server, struct attempt attempt);

/* Gives an attempt back; its pg is NULL if there is none. */
struct attempt backlog_take(const char *lane, unsigned server);

/* Closes all attempts. */
void backlog_clear(void);

#endif
