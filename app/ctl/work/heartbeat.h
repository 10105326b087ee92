/* Keeps the runner in the broker's list of workers (sql/functions/workers/README.md). No failure is
 * reported, because the work does not depend on it. */
#ifndef CTL_WORK_HEARTBEAT_H
#define CTL_WORK_HEARTBEAT_H

#include "base/uuid.h"
#include "ctl/work/consumer.h"

struct dispatch;

struct heartbeat {
    char id[UUID_TEXT_SIZE + 1]; /* empty before the first one */
    uint64_t check_ms, sent_ms;  /* the next check, and the last request */
    uint64_t sent_hash;          /* of its body */
    unsigned failures;           /* in a row */
};

/* Sends one if it is due. */
void heartbeat_check(struct dispatch *dispatch);

void heartbeat_end(struct heartbeat *heartbeat, const struct call *call);

/* Blocks for at most two seconds. */
void heartbeat_say_goodbye(struct dispatch *dispatch);

#endif
