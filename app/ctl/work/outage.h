/* Reports that the broker or the handler is unavailable. */
#ifndef CTL_WORK_OUTAGE_H
#define CTL_WORK_OUTAGE_H

#include <stdint.h>

struct outage {
    const char *consequence, *recovery; /* the texts after a reason, and at the end */
    const char *queue;                  /* to be named in each line, or NULL */
    uint64_t reported_ms;               /* 0 = there is no outage */
};

#define OUTAGE_OF_HANDLER                                                                          \
    ((struct outage){.consequence = "jobs wait, and use no retries",                               \
                     .recovery = "the handler is available again"})

/* Prints the reason when the outage begins, and then once a minute. */
void outage_report(struct outage *outage, const char *reason);

/* Prints the recovery, if there was an outage. */
void outage_end(struct outage *outage);

/* The pause after one of `previous_ms`, which is 0 at first. It grows to a few seconds. */
int64_t outage_next_pause_ms(int64_t previous_ms);

#endif
