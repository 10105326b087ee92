/* Keeps the leases of the held tasks, with one renewal for all jobs of a pop. */
#ifndef CTL_WORK_LEASE_H
#define CTL_WORK_LEASE_H

#include "ctl/work/consumer.h"

/* The broker has granted or renewed the lease at this time. */
void lease_confirm(struct task *task, uint64_t at_ms);

/* Sends the renewals that are due. */
void lease_renew_due(struct consumer *consumer, const struct tasks *held);

/* Ends an earlier run of the same job, without waiting for its next renewal. */
void lease_note_delivery(const struct task *delivered, const struct tasks *held);

void lease_end_renewal(const struct call *call, const struct tasks *held);

#endif
