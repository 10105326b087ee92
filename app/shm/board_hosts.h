/* What the ready boards of several hosts learn of each other (keeper/hosts.h). With it, a message
 * that one host delivers costs the others neither a question nor a claim. */
#ifndef SHM_BOARD_HOSTS_H
#define SHM_BOARD_HOSTS_H

#include "shm/board.h"

enum { BOARD_TAKERS_MAX = 16 }; /* a further group may claim in vain on other hosts */

/* A push, or with a group the end of a lease that has left nothing behind. */
struct board_event {
    struct board_key key;
    struct uuid partition;
    int64_t last; /* the last offset that was pushed, or leased */
    size_t taker_count;
    uint64_t takers[BOARD_TAKERS_MAX]; /* groups whose pops have taken the push on its own host */
};

/* Sets the takers of a push that this board has been told of. */
void board_find_takers(struct shm *shm, struct board_event *push);

/* Enters an event of another host. True: its lease has left messages behind after all. */
bool board_heard(struct shm *shm, const struct board_event *event);

/* The last offset known in a leased partition, or -1. */
int64_t board_lease_end(struct shm *shm, struct board_key key, const struct uuid *partition);

/* Before board_released(): PostgreSQL says that nothing follows the lease, which another host may
 * have granted. */
void board_lease_was_last(struct shm *shm, struct board_key key, const struct uuid *partition,
                          int64_t batch_end);

#endif
