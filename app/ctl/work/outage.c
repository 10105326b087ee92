/* The reports of an outage, and the pauses between attempts. */
#include "ctl/work/outage.h"

#include "base/clock.h"
#include "ctl/work/report.h"

enum { REPEAT_MS = 60000, PAUSE_MIN_MS = 250, PAUSE_MAX_MS = 4000 };

void outage_report(struct outage *outage, const char *reason)
{
    uint64_t now_ms = clock_mono_ms();
    if (outage->reported_ms != 0 && now_ms - outage->reported_ms < REPEAT_MS)
        return;
    outage->reported_ms = now_ms;
    if (outage->queue != NULL)
        report_note("%s; %s (queue %s)", reason, outage->consequence, outage->queue);
    else
        report_note("%s; %s", reason, outage->consequence);
}

void outage_end(struct outage *outage)
{
    if (outage->reported_ms != 0 && outage->queue != NULL)
        report_note("%s (queue %s)", outage->recovery, outage->queue);
    else if (outage->reported_ms != 0)
        report_note("%s", outage->recovery);
    outage->reported_ms = 0;
}

int64_t outage_next_pause_ms(int64_t previous_ms)
{
    if (previous_ms == 0)
        return PAUSE_MIN_MS;
    return previous_ms * 2 < PAUSE_MAX_MS ? previous_ms * 2 : PAUSE_MAX_MS;
}
