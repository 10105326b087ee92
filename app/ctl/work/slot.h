/* A slot does one job at a time: it pops it, keeps its lease while the handler runs, and acks it.
 */
#ifndef CTL_WORK_SLOT_H
#define CTL_WORK_SLOT_H

#include "ctl/work/consumer.h"
#include "ctl/work/handler.h"

#include <pthread.h>

/* What all slots share. */
struct slot_shared {
    struct consumer consumer;
    const struct handler *handler;
    struct outage handler_outage;
    bool json;
    atomic_bool refused; /* the broker refused a pop, and a slot has said so */
};

struct slot {
    struct slot_shared *shared;
    struct client client;
    pthread_t thread;
};

/* The function of a slot's thread. It returns when the worker stops. */
void *slot_run(void *argument);

#endif
