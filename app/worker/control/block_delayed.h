/* Counts or cancels the delayed messages of a blocked subject. Only a worker can read a message's
 * producer, so it reads the tenant's timers, a page at a time, for half of a request's time. */
#ifndef WORKER_BLOCK_DELAYED_H
#define WORKER_BLOCK_DELAYED_H

#include "wire/json.h"
#include "worker/call/admin.h"

/* In the request's arena, zeroed. All members are private. */
struct block_delayed {
    struct admin_call call;
    struct slice sub;
    bool cancels, is_complete;
    int64_t found, cancelled;
    uint64_t until_ms;
    void (*done)(struct block_delayed *delayed);
    struct arena page;       /* holds the rest */
    struct slice queue, key; /* the last timer that was read */
    struct delayed_message *matches;
    size_t match_count;
};

/* Reads the request's fields cancelDelayed and after. */
[[nodiscard]] bool block_delayed_read(struct block_delayed *delayed, struct request *r,
                                      struct json_value cancel, struct json_value after,
                                      struct err *err);

/* Ends in done(), or answers the request with a failure. */
void block_delayed_run(struct block_delayed *delayed, struct worker *w, struct request *r,
                       struct slice sub, void (*done)(struct block_delayed *delayed));

/* From done(): appends the members of the answer, each after a comma. */
void block_delayed_write(const struct block_delayed *delayed, struct buf *out);

#endif
