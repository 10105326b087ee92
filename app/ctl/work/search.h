/* What a request asks for when it fetches jobs, and its form as a list or as a single pop. */
#ifndef CTL_WORK_SEARCH_H
#define CTL_WORK_SEARCH_H

#include "ctl/work/source.h"

/* One queue of a list. */
struct entry {
    struct source *source;
    int64_t lease_s;
    bool batches; /* it may fill all slots of the search, and otherwise one */
};

/* A search for jobs, which asks one list of queues after the other. */
struct search {
    size_t slots;          /* reserved for what it finds; 0 = there is no search */
    bool lists;            /* it uses the route for lists; otherwise each list is one queue */
    struct entry *entries; /* of the list that it has reached */
    size_t entry_count;
    size_t next;           /* the index of the queue with which the next list begins */
    bool whole;            /* there is no other list */
    bool partial;          /* it has left out a queue that must pause */
    bool separate;         /* it did not begin with an ack */
    bool final;            /* if it finds nothing, no job is ready or running */
    bool unpopped;         /* it only reads depths, because no job can start */
    struct source *source; /* of a request about one queue */
};

/* Sets the path of a pop, and writes its body if it has one. `wait_ms` is 0 for no long poll. */
void search_write_pop(const struct search *search, int wait_ms, struct client *client,
                      struct buf *body);

/* Writes the value of an ack's `next`. */
void search_write_next(const struct search *search, struct buf *body);

/* The entry from which a pop's answer comes, or NULL. */
const struct entry *search_find_entry(const struct search *search, struct json_value answer);

#endif
