/* Requests that this host did not serve because of its load, by class and reason. Any process adds
 * to the counts without a lock. */
#ifndef SHM_REFUSALS_H
#define SHM_REFUSALS_H

#include "shm/shm.h"

/* What a request does for the backlog; see worker/admission/README.md. */
enum request_class {
    CLASS_SETTLING,  /* acks, and renewals of leases and locks */
    CLASS_PRODUCING, /* pushes, transactions and other writes */
    CLASS_WAITING,   /* pops and fetches */
    CLASS_REPORTING, /* listings, figures and administration */
    REQUEST_CLASSES,
};

enum refusal_reason {
    REFUSED_FRONT,   /* nginx had too many requests of the class at a time */
    REFUSED_BACKLOG, /* the wait for a turn would be, or was, too long */
    REFUSED_MEMORY,  /* the worker had no memory for the body */
    REFUSED_TENANT_RATE,
    REFUSED_TENANT_POLLS,
    REFUSED_QUEUE_FULL,
    REFUSED_STORAGE_FULL,
    REFUSED_CLIENT_LEFT,
    REFUSED_CLIENT_RATE, /* the message rate of its token */
    REFUSAL_REASONS,
};

enum { REFUSAL_VOTE_CELLS = 256 };

/* The values of the metric's labels. */
extern const char *const request_class_names[REQUEST_CLASSES];
extern const char *const refusal_reason_names[REFUSAL_REASONS];

void refusals_add(struct shm *shm, enum request_class kind, enum refusal_reason reason);
uint64_t refusals_count(const struct shm *shm, enum request_class kind, enum refusal_reason reason);

/* Counts a vote for the subject, a hash, and returns its votes so far. Another subject may take its
 * place at any time, which loses them. */
size_t refusals_vote(struct shm *shm, uint64_t subject);

#endif
