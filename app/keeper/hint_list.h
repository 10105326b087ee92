/* What a keeper tells other hosts in one notification, and its words of 64 bits:
 *   queue                   there may be work in this queue (struct wake_record.queue)
 *   queue, GROUP, group     beside new messages, only that group has got anything, or with 0 none.
 *                           Polls of other groups that a pause or limit blocks then stay parked.
 *   the same, then EVENT, the partition in two words, last + 2, the number of takers + 1, the
 * takers a struct board_event Older hosts take the words that they do not know for queues that they
 * do not have. None of an event's own words is 0, which would mean every queue. */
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
