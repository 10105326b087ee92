/* The reading queues that an erase covers, and what its answer says of those that it leaves. */
#ifndef WORKER_ERASE_PLAN_H
#define WORKER_ERASE_PLAN_H

#include "pg/result.h"
#include "worker/core/worker.h"

/* A queue in which the call erases the partition. It is in the request's arena. */
struct erase_target {
    struct erase_target *next;
    struct slice queue;  /* the stored name */
    struct slice counts; /* a JSON object, once it is erased */
};

/* These take the rows of erase_readers_v1 as `plan`. */

/* Appends the readers to erase that the list lacks. Returns the first of them, or NULL. */
struct erase_target *erase_plan_extend(const PGresult *plan, struct erase_target *list,
                                       struct arena *arena);

/* False if a queue may keep copies. */
bool erase_plan_is_complete(const PGresult *plan);

/* Appends ,"readers":[...],"reasons":{...} for those queues, unless the caller may see none. */
void erase_plan_write_left(const PGresult *plan, struct buf *body);

/* Appends a list of them for a sentence, with or without the reasons. */
void erase_plan_describe_left(const PGresult *plan, bool with_reasons, struct buf *text);

#endif
