/* No data is taken that PostgreSQL may have no room for: a full disk would stop acks as well. */
#include "worker/core/worker.h"

#include "pg/retry.h"

/* A look is one system call, so a busy worker can afford many. */
enum { LOOK_MS = 10, LOOK_BYTES = 256 * 1024 };

void storage_look(struct worker *w)
{
    struct storage *s = &w->storage;
    s->pending = slot_storage_pending(w->shm);
    s->space = space_look(w->shm, &w->settings, s->taken);
    s->taken = 0;
    s->looked_ms = loop_now_ms(w->loop);
}

void storage_answer_full(struct request *r)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"error\":\"" STORAGE_FULL "\",\"code\":\"" STORAGE_FULL "\"}");
    request_answer(r, 507, NULL, (struct slice){0}, &body);
}

/* The request counts as pending before the look, so two workers cannot both miss the other's. */
static const struct space *storage_ask(struct worker *w, struct request *r)
{
    struct storage *s = &w->storage;
    size_t bytes = request_charge(r, &w->slot.counters->storage_pending);
    if (s->taken + bytes >= LOOK_BYTES || loop_now_ms(w->loop) >= s->looked_ms + LOOK_MS)
        storage_look(w);
    return &s->space;
}

/* What is pending will be written twice, to its table and to the WAL, and must leave `keep` free.
 */
static bool storage_lacks(struct worker *w, struct request *r, bool full, uint64_t keep)
{
    struct storage *s = &w->storage;
    const struct disk *d = &s->space.disk;
    if (full || (d->measured && d->free < keep + 2 * s->pending)) {
        if (!full)
            s->looked_ms = 0; /* this request is no longer pending */
        return true;
    }
    s->taken += request_reserved(r);
    return false;
}

/* Pending data may take a quarter of the reserve. */
static uint64_t storage_keep(const struct space *space)
{
    return space->disk.reserve - space->disk.reserve / 4 - space_credit(space);
}

bool storage_is_full(struct worker *w, struct request *r)
{
    const struct space *space = storage_ask(w, r);
    return storage_lacks(w, r, space->full, storage_keep(space));
}

bool storage_refuses(struct worker *w, struct request *r)
{
    bool full = storage_is_full(w, r);
    if (full)
        storage_answer_full(r);
    return full;
}

bool storage_refuses_values(struct worker *w, struct request *r, bool settles)
{
    if (!settles && *w->settings.data_dir == '\0')
        return storage_refuses(w, r);
    bool full = storage_lacks(w, r, storage_ask(w, r)->exhausted, 0);
    if (full)
        storage_answer_full(r);
    return full;
}

bool storage_stopped(struct worker *w, const struct pg_outcome *outcome, bool unsettled)
{
    if (!pg_outcome_is_disk_full(outcome))
        return false;
    space_note_database_full(w->shm);
    return !unsettled;
}

bool storage_failed(struct worker *w, struct request *r, const struct pg_call *call,
                    const struct pg_outcome *outcome)
{
    if (!storage_stopped(w, outcome, call->unsettled))
        return false;
    storage_answer_full(r);
    return true;
}
