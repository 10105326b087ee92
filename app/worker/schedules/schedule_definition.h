/* A schedule as a client defines it: the body of a PUT, or an entry of a queue file.
 * Call time_zone_release() after the last schedule_definition_read() or _start(). */
#ifndef WORKER_SCHEDULE_DEFINITION_H
#define WORKER_SCHEDULE_DEFINITION_H

#include "worker/core/payload.h"
#include "worker/schedules/schedule_row.h"

struct schedule_definition {
    struct slice cron, zone; /* empty with every_s */
    int64_t every_s;         /* 0 with cron */
    struct slice partition, json;
    bool skips_overlap;
    struct attributes attributes;
    time_t first; /* the first tick, if the timing is new */
};

/* Fills a zeroed definition, which lives as long as the request. Returns 0, or the HTTP status with
 * err. */
[[nodiscard]] int schedule_definition_read(struct schedule_definition *def,
                                           const struct admin_call *call, struct json_value object,
                                           struct err *err);

/* The same from a row of SCHEDULE_COLUMNS, into which it points. False if it cannot be decrypted.
 */
[[nodiscard]] bool schedule_definition_load(struct schedule_definition *def,
                                            const struct admin_call *call, const PGresult *r,
                                            int row, struct err *err);

/* Whether the row has this definition, whoever stored it and whichever key encrypted it. */
bool schedule_definition_is_stored(const struct schedule_definition *def,
                                   const struct admin_call *call, const PGresult *r, int row);

/* Sets `first` to the first time after `after`. Also checks the expression and the zone. */
[[nodiscard]] bool schedule_definition_start(struct schedule_definition *def, time_t after,
                                             struct err *err);

/* The time after which a new timing for this row starts, by the database's clock. */
time_t schedule_definition_earliest(const PGresult *r, int row);

/* Warns if the zone's name may not mean what the client expects. */
void schedule_definition_warn(const struct schedule_definition *def);

/* Appends the object without white space, and without the members that have their defaults. */
void schedule_definition_write(const struct schedule_definition *def, struct buf *out);

#endif
