/* The kinds of operation that opt in to merging, each with its conditions. */
#include "worker/transaction/transaction_mergeable.h"

struct slice transaction_cursor_lease(const struct txn_request *req, const struct txn_cursor *c)
{
    if (c->lease.n > 0)
        return c->lease;
    if (c->recognised)
        return c->batch_lease;
    return req->lease_count == 1 ? req->leases[0] : (struct slice){0};
}

static size_t mergeable_acks(const struct txn_request *req)
{
    size_t count = 0;
    for (size_t i = 0; i < req->cursor_count; i++) {
        const struct txn_cursor *c = req->cursors[i];
        if (c->all_completed && (!req->names_leases || transaction_cursor_lease(req, c).n > 0))
            count += c->count;
    }
    return count;
}

/* Counts only what transaction_member_init() marks and transaction_merge() copies. */
static size_t mergeable_operations(const struct transaction *t)
{
    const struct txn_request *req = &t->request;
    size_t pushes = t->attempt.checks_keys ? 0 : req->push_count - req->links.count;
    size_t kv = req->kv.unmarked ? 0 : req->kv.count;
    return pushes + mergeable_acks(req) + kv + transaction_timer_riders(req);
}

bool transaction_can_merge(const struct transaction *t)
{
    return mergeable_operations(t) == transaction_operation_count(&t->request) &&
           !transaction_seeks_leases(&t->request);
}
