/* The ticks of one round of timers.c: turns due schedules into messages, and binds the statements
 * that store them or put them off. Nothing is kept between rounds, so a crash, a lost answer or a
 * race with another host only costs another read. */
#ifndef KEEPER_TICKS_H
#define KEEPER_TICKS_H

#include "base/arena.h"
#include "log/cipher.h"
#include "store/store.h"

#include <time.h>

struct tick {
    struct slice queue, key;
    int64_t version; /* of the schedule as it was read */
    time_t at, next; /* of this tick and of the following one */
    struct store_message message;
    bool resealed;     /* the payload was encrypted anew, and replaces the schedule's */
    const char *error; /* why it cannot fire */
    bool lacks_key;    /* that is because this host has no encryption key */
    bool refused;      /* PostgreSQL did not store it */
};

/* Zero-initialise to start. Everything is in the arena. */
struct ticks {
    struct arena arena;
    struct tick *ready, *failed;
    struct store_segment *segments; /* one for each ready tick */
    size_t ready_count, failed_count;
};

/* Fills empty ticks from these columns of schedules_due_v1. cipher is NULL without a key. */
#define TICKS_DUE_COLUMNS                                                                          \
    "queue, key, version, coalesce(cron, ''), coalesce(timezone, ''), coalesce(every_seconds, 0)," \
    " next_at, read_at, payload, needs_key"
void ticks_read(struct ticks *ticks, const PGresult *r, struct cipher *cipher);

/* Moves the last ready tick, which PostgreSQL refused, to the failed ones. The error is copied. */
void ticks_refuse_last(struct ticks *ticks, const char *error);

/* The parameters of schedules_fire_v1, and those of schedules_defer_v1. */
void ticks_bind_ready(const struct ticks *ticks, struct store store, struct pg_params *params);
void ticks_bind_failed(const struct ticks *ticks, struct pg_params *params);

void ticks_clear(struct ticks *ticks);

#endif
