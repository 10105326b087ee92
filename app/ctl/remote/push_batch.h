/* Sends the items of queenctl push, one request at a time so that their order is kept. */
#ifndef CTL_REMOTE_PUSH_BATCH_H
#define CTL_REMOTE_PUSH_BATCH_H

#include "ctl/remote/push_wait.h"

enum { BATCH_ITEMS = 1000 };

/* An item's place in the input, as --from-line and --from-item name it. */
struct place {
    long long line; /* on which the item, or the list that holds it, begins; from 1 */
    long long item; /* among the items of that line, from 1 */
};

struct push_batch {
    struct client *client;
    const struct options *options;
    struct push_wait *wait; /* gets each stored item; may be NULL */
    int64_t max_wait_s; /* for one request that the broker keeps refusing with 429; -1 = default */
    long long pushed, duplicates, buffered;
    long long duplicate_copies; /* duplicates that have the id of a stored message */
    long long skipped;          /* hits of a search that have not reached the log */
    bool stopped;               /* an error was printed, and nothing more may be sent */

    /* Private. */
    struct buf text; /* each item is followed by a comma */
    struct batch_item {
        size_t start, end;
        struct place place;
        bool copy;
    } *items;
    size_t count, room;
    size_t in_doubt; /* the items before this index were in a request whose outcome is unknown */
    uint64_t repeat_until_ms; /* so long the queue takes them for duplicates */
    bool has_waited;
    bool whole; /* the items are, or will be, one request of the input that has a condition */
};

/* Adds an item's JSON, and sends the batch if it is full. `copy`: see duplicate_copies. */
[[nodiscard]] bool push_batch_add(struct push_batch *batch, struct slice item, struct place place,
                                  bool copy);

/* Sends the items, unless they belong to a whole request that has not ended. */
[[nodiscard]] bool push_batch_flush(struct push_batch *batch);

/* The items that are added between these two are sent in one request of their own, or not at all.
 */
[[nodiscard]] bool push_batch_begin_whole(struct push_batch *batch);
[[nodiscard]] bool push_batch_end_whole(struct push_batch *batch);

/* Sends the items before a bad one, except those of its whole request, then
 * says why and where the run stopped. Returns false. */
bool push_batch_stop_at(struct push_batch *batch, struct place place, const char *reason);

void push_batch_free(struct push_batch *batch);

#endif
