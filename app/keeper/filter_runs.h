/* The copies of one claim for a filtered group. The matches of each segment of the source form a
 * run, which becomes a segment with the same time. */
#ifndef KEEPER_FILTER_RUNS_H
#define KEEPER_FILTER_RUNS_H

#include "base/arena.h"
#include "store/store.h"

/* Where a copy comes from. */
struct filter_origin {
    struct uuid partition_id;
    struct slice partition;
    int64_t base_offset; /* of its segment */
    int64_t offset;
};

/* Zero-initialise to start. */
struct filter_runs {
    struct arena arena;
    struct buf messages; /* struct store_message */
    struct buf origins;  /* struct filter_origin, one for each message */
    struct slice hidden; /* the stored name of their queue; empty = the reader is no filter */
    /* Set by filter_runs_bind(), in the arena. */
    struct store_segment *views;
    size_t count;
};

/* Copies the message's bytes. Call it in the order of the source. */
void filter_runs_add(struct filter_runs *runs, struct store_message message,
                     struct filter_origin origin);

/* $1 to $5 of filter_commit_v1. */
#define FILTER_RUNS_TYPES PG_COMPOSITE, PG_BYTEA_ARRAY, PG_UUID_ARRAY, PG_INT8_ARRAY, PG_TEXT
void filter_runs_bind(struct filter_runs *runs, struct store store, struct pg_params *params);

void filter_runs_clear(struct filter_runs *runs);

#endif
