/* queenctl push --wait: follows the pushed jobs to their end, and prints their results. */
#ifndef CTL_REMOTE_PUSH_WAIT_H
#define CTL_REMOTE_PUSH_WAIT_H

#include "ctl/remote/client.h"

/* Starts zeroed. */
struct push_wait {
    struct arena arena;
    struct buf jobs;
    const char *group; /* NULL = the queue has none yet */
};

/* Call it before the first push, so that a wait that cannot work leaves no job behind. */
[[nodiscard]] bool push_wait_check(struct push_wait *wait, struct client *client,
                                   const struct options *options);

/* Notes a job by its push item and the broker's result for that item. */
void push_wait_add(struct push_wait *wait, struct slice item, struct json_value result);

/* False, with the reason printed, unless every job completes in time. */
[[nodiscard]] bool push_wait_run(struct push_wait *wait, struct client *client,
                                 const struct options *options);

void push_wait_free(struct push_wait *wait);

#endif
