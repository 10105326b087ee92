/* Tells what a JSON value in the input of queenctl push is. */
#ifndef CTL_REMOTE_PUSH_SHAPE_H
#define CTL_REMOTE_PUSH_SHAPE_H

#include "wire/json.h"

enum shape_kind {
    SHAPE_PLAIN,   /* none of the others */
    SHAPE_ITEM,    /* a push item, perhaps without its payload */
    SHAPE_MESSAGE, /* a stored message, as tail and search print it */
    SHAPE_LETTER,  /* a dead letter, as dlq list prints it */
    SHAPE_JOB,     /* a job, as jobs prints it */
    SHAPE_LIST,    /* an answer that lists messages, dead letters or jobs, or the body of a push */
};

/* The members point into the value. Those that it lacks are JSON_ABSENT. */
struct shape {
    enum shape_kind kind;
    struct json_value value;
    struct json_value payload, queue, partition, transaction_id;
    struct json_value list; /* the array of a SHAPE_LIST */
    size_t other_members;   /* those that a push item cannot have */
};

/* Fails if a member of a push item stands twice. */
[[nodiscard]] bool shape_read(struct json_value value, struct shape *out, struct err *err);

/* Whether a key, with its quotes, is expectedOffset or expectedPartitionId, in any case and with
 * any _ or -. */
bool shape_key_is_condition(struct slice key);

/* Whether the value is an object with such a member that is not null. */
bool shape_has_condition(struct json_value value);

bool shape_is_job(struct json_value value);

/* Whether a member goes into the push item as it is. The broker warns about unknown ones. */
bool shape_passes_on(const struct shape *shape, struct json_value key, struct json_value value);

#endif
