/* Segments to be as parameters of a statement. */
#ifndef WORKER_PUSH_BIND_H
#define WORKER_PUSH_BIND_H

#include "shm/dedup_params.h"
#include "worker/push/push.h"

/* Appends p_queues, p_partitions, p_counts, p_hashes, p_verified and p_blobs of log_push_multi_v1,
 * one element a group. vouches: `count` elements, filled; for dedup_put_*() and push_note(), as are
 * the suspects in w->suspects until the next statement is built. */
void push_bind(struct worker *w, const struct push_group *groups, size_t count,
               struct pg_params *params, struct dedup_vouch *vouches);

/* Appends p_counts, p_hashes and p_blobs. */
void push_bind_segments(struct worker *w, const struct push_group *groups, size_t count,
                        struct pg_params *params);

/* What this host can say of the group's hashes, if it is that none of them occurs at some offsets;
 * else from > upto. */
struct dedup_vouch push_vouch(struct worker *w, const struct push_group *group);

/* The group was stored by a statement that was given the vouch: for the next push. news->stored is
 * set. */
void push_note(struct worker *w, const struct push_group *group, const struct dedup_vouch *vouch,
               struct dedup_news *news);

#endif
