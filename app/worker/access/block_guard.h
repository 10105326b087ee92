/* Refuses the tokens of a blocked subject, and the requests of a suspended tenant. It reads the
 * worker's list, and sends no statement. README.md has the rules. */
#ifndef WORKER_BLOCK_GUARD_H
#define WORKER_BLOCK_GUARD_H

#include "worker/core/worker.h"

#define BLOCK_CODE "client_blocked"

enum block { BLOCK_NONE, BLOCK_OF_CLIENT, BLOCK_OF_TENANT };

/* of_tenant: the request's route acts on a tenant's data. */
enum block block_guard_judge(struct worker *w, struct request *r, bool of_tenant);

/* Whether a block covers this caller when it acts for the tenant. */
bool block_guard_covers(const struct worker *w, const struct uuid *tenant,
                        const struct caller *caller);

bool block_guard_is_suspended(const struct worker *w, const struct uuid *tenant);

/* End a request that has a block. The first is for one whose body is unread. */
void block_guard_refuse(struct request *r, enum block block);
void block_guard_answer(struct request *r, enum block block);

#endif
