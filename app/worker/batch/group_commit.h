/* Group commit: independent requests that arrive during a commit run as one larger request.
 *
 * A group commits as a whole. If it is refused, or waits long for a lock, it has written nothing
 * and is dissolved. A request is therefore refused only by a statement that ran it alone. */
#ifndef WORKER_GROUP_COMMIT_H
#define WORKER_GROUP_COMMIT_H

#include "base/arena.h"
#include "pg/call.h"

enum {
    GROUP_MAX_MEMBERS = 128,
    GROUP_MEMBER_MAX_MARKS = 256,
    GROUP_MARK_COUNTS = 2048,
    GROUP_MEMBER_MAX_BYTES = 128 * 1024, /* a larger request gains little from a shared commit */
};

/* Embedded in a request. */
struct group_member {
    struct pg_call *call; /* its own, not running: gives the lane, scope and deadline */
    /* Hashes of what it reads or writes. Members of a group have none in common. */
    const uint64_t *marks;
    size_t mark_count;
    size_t bytes; /* of the request body */
    size_t kv_count;

    /* Private; zero at first. */
    TAILQ_ENTRY(group_member) link;
    bool regrouped;
};

/* Two or more members of one scope, in order of arrival. */
struct group {
    struct group_commit *owner;
    struct arena arena; /* freed with the group */
    struct group_member *members[GROUP_MAX_MEMBERS];
    size_t count;
};

/* Gathers one kind of request. */
struct group_commit {
    /* Runs a request by itself, and calls group_commit_ended() with it when that is over. */
    void (*run_alone)(struct group_member *member);
    /* Runs a group, and ends with group_free() or group_dissolve(). */
    void (*run_group)(struct group *group);
    size_t max_kv_count; /* of one statement */

    /* Private; zero at first. */
    struct loop *loop;
    TAILQ_HEAD(, group_member) waiting;
    uint16_t mark_counts[GROUP_MARK_COUNTS], most_marked; /* of those waiting, by hash */
    const void *running; /* the member or group that started last, while others wait for it */
    struct loop_task task;
    struct loop_timer patience;
};

/* When nothing is running, the request starts at the end of the loop's current round. */
void group_commit_add(struct group_commit *gc, struct loop *loop, struct group_member *member);
void group_commit_ended(struct group_commit *gc, const void *member);

/* Prepares the call that runs a group's statement. */
void group_call_init(const struct group *group, struct pg_call *call);

/* For a group whose members have all been answered. */
void group_free(struct group *group);
/* For a group that certainly wrote nothing. The culprit runs alone and the others get one more
 * chance in a group. If the culprit is NULL (unknown), all run alone. A group that was withdrawn
 * forms again without the members whose clients left. Frees the group. */
void group_dissolve(struct group *group, const struct group_member *culprit);

/* The member that sent the group's key/value operation number `index`, or NULL. */
const struct group_member *group_member_of_kv(const struct group *group, size_t index);

#endif
