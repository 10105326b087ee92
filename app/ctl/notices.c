/* Finds the notices of this host, and words them. */
#include "ctl/notices.h"

#include "base/run_file.h"
#include "base/version.h"
#include "shm/slots.h"

#include <inttypes.h>
#include <stdio.h>

size_t notices_find(const struct settings *s, struct shm *shm, struct notice out[NOTICES_MOST])
{
    struct slot_counters sum;
    size_t count = 0;
    slot_counters_sum(shm, &sum);
    if (run_file_exists(s, RUN_FILE_DRAINING))
        out[count++] = (struct notice){.topic = "draining",
                                       .text = "/health fails, and the balancer uses other hosts. "
                                               "A restart or queenctl drain --undo ends that."};
    if (sum.stale_includes > 0)
        out[count++] = (struct notice){.topic = "nginx includes", .text = QUEEN_STALE_INCLUDES};
    if (sum.slow_requests > 0) {
        struct notice *slow = &out[count++];
        *slow = (struct notice){.topic = "slow requests", .is_past = sum.slow_running == 0};
        (void)snprintf(slow->text, sizeof slow->text,
                       "%" PRIu64 " running, %" PRIu64
                       " since the start. Search the workers' log for \"slow request\".",
                       sum.slow_running, sum.slow_requests);
    }
    return count;
}
