/* The probes of a handler that cannot be reached, and the pauses between them. */
#include "ctl/work/reach.h"

void reach_open(struct reach *reach, bool probe_first)
{
    *reach = (struct reach){.blocked = probe_first, .outage = OUTAGE_OF_HANDLER};
}

void reach_probe(struct reach *reach, struct slots *slots)
{
    if (!reach->blocked || reach->probing ||
        !consumer_is_due(slots->consumer, reach->failed_ms + (uint64_t)reach->pause_ms))
        return;
    reach->probing = true;
    slots_start(slots, mem_zalloc(sizeof(struct task)));
}

void reach_report(struct reach *reach, struct job *job)
{
    outage_report(&reach->outage, arena_cstr(&job->arena, buf_slice(&job->error)));
}

void reach_finish(struct reach *reach, struct task *task)
{
    bool probe = task->source == NULL;
    if (probe)
        reach->probing = reach->blocked = false;
    if (task->job.outcome == JOB_UNSTARTED) {
        if (probe)
            reach_report(reach, &task->job);
        if (!reach->blocked)
            reach->pause_ms = outage_next_pause_ms(reach->pause_ms);
        reach->blocked = true;
        reach->failed_ms = clock_mono_ms();
    } else if (!probe && !reach->blocked && task->answered) {
        reach->pause_ms = 0;
        outage_end(&reach->outage);
    }
}
