/* Tells the keepers of all hosts that this process is still receiving a slow answer. PostgreSQL
 * shows such a session like one whose process is frozen, which a keeper would end
 * (stuck_sessions_end_v1). A process that freezes or dies stops reporting. */
#ifndef PG_PROGRESS_H
#define PG_PROGRESS_H

#include "pg/lane.h"

/* Watches all lanes of the process, and reports on this one, whose own answers must be small. */
void pg_progress_start(struct loop *loop, struct pg_lane *lane);

/* After pg_lane_free() of that lane. */
void pg_progress_stop(void);

#endif
