/* The hints that a keeper sends to other hosts in one notification, as words of 64 bits. Queues and
 * groups are hashes, as in struct wake_record. A hint has one of three forms:
 *
 *   queue
 *       Any group may have work in this queue. The queue 0 means every queue.
 *
 *   queue, HINT_GROUP_FOLLOWS, group
 *       The queue may have new messages. Any other change concerns only this group, or none if it
 *       is 0. So the polls of other groups stay parked if a pause or a limit blocks them.
 *
 *   queue, HINT_GROUP_FOLLOWS, group, HINT_EVENT_FOLLOWS, partition (two words), last,
 *   taker_count, takers...
 *       A struct board_event: a push, or the end of a lease.
 */
#ifndef KEEPER_HINT_LIST_H
#define KEEPER_HINT_LIST_H

#include "shm/board_hosts.h"
#include "shm/fifo.h"

enum {
    HINT_WORDS_MAX = PIPE_BUF / sizeof(struct wake_record), /* more queues: "every queue" */
    HINT_EVENTS_MAX = 16,                                   /* further ones only name their queue */
};

struct hint {
    uint64_t queue;
    uint64_t group; /* whom more than new messages concerns; 0 = nobody */
};

/* Zero at first. */
struct hint_list {
    struct hint queues[HINT_WORDS_MAX];
    struct board_event events[HINT_EVENTS_MAX];
    size_t queue_count, event_count;
};

void hint_list_add(struct hint_list *list, const struct wake_record *record);
void hint_list_add_event(struct hint_list *list, const struct board_event *event);

/* Empties the list into words, and returns their number. The first is 0 if every queue is meant. */
size_t hint_list_take(struct hint_list *list, struct shm *shm, uint64_t words[HINT_WORDS_MAX]);

/* Tells the ready board what another host's words say. Returns the number of wake-ups that follow,
 * which is at most that of the words. What this host knows better goes into `replies`. */
size_t hint_words_enter(struct hint_list *replies, struct shm *shm, const uint64_t *words,
                        size_t count, struct wake_record *records);

#endif
