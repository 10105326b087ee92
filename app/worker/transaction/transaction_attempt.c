/* The pushes and acks of a transaction's attempt. */
#include "worker/transaction/transaction_attempt.h"

#include "worker/ack/ack_offsets.h"
#include "worker/append/push_prepare.h"

enum { TXN_LEASES_TRIED = 8 }; /* in the registry, for a cursor whose acks carry none */

static void group_pushes(struct transaction *t)
{
    struct arena *arena = request_arena(t->r);
    struct txn_request *req = &t->request;
    struct txn_attempt *attempt = &t->attempt;
    attempt->groups = push_items_group(arena, req->pushes, req->push_count, &attempt->group_count);
    (void)push_conditions_derive(arena, req->pushes, req->push_count);
    attempt->segments = NULL;
    t->limit.demand.groups = attempt->groups;
    t->limit.demand.group_count = attempt->group_count;
}

void transaction_arrange(struct transaction *t)
{
    struct txn_request *req = &t->request;
    push_items_spread(t->w, t->r, req->pushes, req->push_count);
    push_links_mark_repeats(&req->links, request_arena(t->r), req->pushes, req->push_count);
    for (const struct push_item *item = req->pushes; item < req->pushes + req->push_count; item++)
        if (item->link == NULL && item->leader != NULL && item->leader->link != NULL)
            item->leader->link->stands_for_push = true;
    group_pushes(t);
}

/* An acked whole batch that this host delivered: SQL may take it by position. */
static void recognise(struct transaction *t, struct txn_cursor *c)
{
    struct worker *w = t->w;
    size_t tried = 0;
    if (!c->all_completed)
        return;
    struct txn_hash *hashes = arena_alloc(request_arena(t->r), c->count * sizeof *hashes);
    for (size_t i = 0; i < c->count; i++)
        hashes[i] = c->acks[i]->hash;
    struct txn_hash fingerprint = txn_hash_fingerprint(hashes, c->count);
    const struct slice *leases = c->lease.n > 0 ? &c->lease : t->request.leases;
    size_t count = c->lease.n > 0 ? 1 : t->request.lease_count;
    for (size_t i = 0; i < count && tried < TXN_LEASES_TRIED && !c->recognised; i++) {
        struct uuid lease;
        tried++;
        if (!uuid_read(leases[i], &lease))
            continue;
        struct uuid key = scope_registry_key(t->pg.job.scope, &c->partition_id);
        c->recognised = registry_take(w->shm, &key, c->group, &lease, &fingerprint, &c->batch);
        c->batch_lease = leases[i];
    }
    struct registry_part whole = {.count = c->batch.message_count, .upto = c->batch.batch_end};
    c->recognised = c->recognised && ack_offsets_confirm(c->acks, c->count, &c->batch, &whole);
}

void transaction_recognise_acks(struct transaction *t)
{
    for (size_t i = 0; i < t->request.cursor_count && t->w->settings.ack_registry; i++)
        recognise(t, t->request.cursors[i]);
}

void transaction_renew_id(struct transaction *t)
{
    t->attempt.id = uuid_v7();
    t->pg.unsettled = false;
}

void transaction_drop_duplicates(struct transaction *t)
{
    transaction_renew_id(t);
    group_pushes(t);
}

void transaction_release_keys(struct transaction *t)
{
    struct txn_request *req = &t->request;
    (void)push_keys_release(req->pushes, req->push_count, PUSH_QUEUED);
    t->attempt.checks_keys = false;
    req->timers.count -= req->timers.pushed;
    req->timers.pushed = 0;
    transaction_arrange(t);
    push_delays_collect(request_arena(t->r), req->pushes, req->push_count, &req->timers);
    transaction_renew_id(t);
}
