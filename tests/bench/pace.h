/* When a producer sends: at once in a closed loop, or at its share of --rate. */
#ifndef BENCH_PACE_H
#define BENCH_PACE_H

#include "bench.h"

struct pace {
    struct loop_io timer; /* a timerfd: the loop's own timers are late by up to a millisecond */
    uint64_t interval_us, next_us; /* 0 in a closed loop */
    /* Set by the owner. Late or not, the latency counts from due_us. */
    void (*send)(void *owner, uint64_t due_us);
    void *owner;
};

/* Schedules the first send of producer `number` among `count`. */
void pace_start(struct pace *p, const struct bench *b, int number, int count);
/* Schedules the next one; call it when the last one is answered. */
void pace_continue(struct pace *p);

#endif
