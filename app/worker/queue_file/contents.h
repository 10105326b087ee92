/* What a queue file contains. Its options stay JSON, because SQL judges them. */
#ifndef WORKER_QUEUE_FILE_CONTENTS_H
#define WORKER_QUEUE_FILE_CONTENTS_H

#include "worker/schedules/schedule_definition.h"

/* What a group's entry has beside its options. filters.h checks it. */
struct file_filter {
    struct slice group;
    struct json_value where, start, conflation;
};

struct file_queue {
    struct slice name; /* stored */
    struct json_value options, schedules;
    struct json_value groups; /* an object with the options of each group */
    bool lists_groups;        /* otherwise its groups stay as they are */
    struct file_filter *filters;
    size_t filter_count;
    /* The caller sets these. */
    struct slice filters_json; /* from filters_write() */
    bool encrypted;            /* once these options apply */
};

struct file_schedule {
    const struct file_queue *queue;
    struct slice key;
    struct schedule_definition def;
    /* The caller sets these. */
    struct slice stored; /* the payload and attributes, sealed */
    int64_t same_us;     /* updated_at of a stored schedule that is the same; 0 = none */
    int64_t matched_us;  /* likewise, if it also has the current encryption */
    time_t earliest;     /* a new timing starts after this */
};

struct contents {
    struct file_queue *queues;       /* by name */
    struct file_schedule *schedules; /* by queue and key */
    size_t queue_count, group_count, schedule_count;
    struct json_value dry_run;
};

/* Reads the request's body into its arena. Returns 0, or the HTTP status with err, which names the
 * place. What another route would ignore with a warning is an error. */
[[nodiscard]] int contents_read(struct contents *file, const struct admin_call *call,
                                struct err *err);

/* NULL if the file has no such schedule. */
struct file_schedule *contents_find(const struct contents *file, struct slice queue,
                                    struct slice key);

#endif
