/* The worker's cache of queues. A missing queue is never remembered, and a request is told that
 * there is none only by a statement that was sent after it asked. */
#include "worker/sqs/queue.h"

#include "base/clock.h"
#include "base/named_timer.h"
#include "pg/result.h"
#include "shm/board.h"
#include "worker/admission/admission.h"
#include "worker/call/admin.h"

#include <stdlib.h>

enum {
    MAX_ENTRIES = 10000,
    PATIENCE_MS = 1000, /* a request waits this long for news before it uses an old entry */
};

PG_STATEMENT(find_statement, "sqs_queue_find", "select * from queen.sqs_queue_find_v1($1)",
             PG_TEXT);
enum {
    FIND_ID,
    FIND_ORDERED,
    FIND_FIFO,
    FIND_CONTENT_DEDUPLICATION,
    FIND_BY_GROUP,
    FIND_VISIBILITY,
    FIND_DELAY,
    FIND_WAIT,
    FIND_MAX_BYTES,
    FIND_TARGET,
    FIND_MAX_RECEIVES,
};

/* In the request's arena. The request is not parked, so it lasts until it is answered. */
struct waiter {
    TAILQ_ENTRY(waiter) link;
    struct loop_timer timer;
    struct entry *entry;
    struct sqs_call *call;
    uint64_t tries; /* the entry's, when it began to wait */
    bool refreshes; /* its request has an old copy */
    void *context;
    void (*done)(void *context, const struct sqs_queue *queue);
};
TAILQ_HEAD(waiters, waiter);

struct entry {
    struct table_node node;
    TAILQ_ENTRY(entry) link;
    struct worker *w;
    struct pg_call pg;
    struct waiters waiters;
    bool asking;
    bool known;         /* queue is filled */
    bool overdue;       /* a request has waited for the running statement in vain */
    bool changed;       /* this worker has changed the queue since that statement was sent */
    uint64_t tries;     /* statements sent */
    uint64_t asked_ms;  /* when the last one was sent */
    uint64_t deletions; /* of any queue on this host, until then */
    uint64_t trusted_until_ms;
    struct sqs_queue queue;
    struct buf target; /* the bytes of queue.dead_letter_queue */
    char stored[];
};

static bool entry_is(const struct table_node *node, const void *stored)
{
    return slice_equal(TABLE_OWNER(node, struct entry, node)->queue.stored,
                       *(const struct slice *)stored);
}

static struct table entries = {.equal = entry_is};
/* Those that run no statement, the least recently read first. */
static TAILQ_HEAD(, entry) resting = TAILQ_HEAD_INITIALIZER(resting);

static struct entry *entry_find(struct slice stored)
{
    struct table_node *node = table_find(&entries, table_hash(stored, (struct slice){0}), &stored);
    return node != NULL ? TABLE_OWNER(node, struct entry, node) : NULL;
}

static void entry_drop(struct entry *e)
{
    TAILQ_REMOVE(&resting, e, link);
    table_remove(&entries, &e->node);
    buf_free(&e->target);
    free(e);
}

static struct entry *entry_add(struct worker *w, struct slice stored)
{
    if (entries.count >= MAX_ENTRIES && !TAILQ_EMPTY(&resting))
        entry_drop(TAILQ_FIRST(&resting));
    struct entry *e = mem_alloc(sizeof *e + stored.n);
    *e = (struct entry){.w = w, .queue.stored = {e->stored, stored.n}};
    memcpy(e->stored, stored.p, stored.n);
    TAILQ_INIT(&e->waiters);
    TAILQ_INSERT_TAIL(&resting, e, link);
    table_insert(&entries, &e->node, table_hash(stored, (struct slice){0}));
    return e;
}

static void entry_read(struct entry *e, const PGresult *r)
{
    buf_clear(&e->target);
    buf_put_slice(&e->target, pg_get_bytes_or_empty(r, 0, FIND_TARGET));
    e->queue =
        (struct sqs_queue){.id = pg_get_uuid(r, 0, FIND_ID),
                           .stored = e->queue.stored,
                           .ordered = pg_get_bool(r, 0, FIND_ORDERED),
                           .fifo = pg_get_bool(r, 0, FIND_FIFO),
                           .content_deduplication = pg_get_bool(r, 0, FIND_CONTENT_DEDUPLICATION),
                           .deduplication_by_group = pg_get_bool(r, 0, FIND_BY_GROUP),
                           .visibility_seconds = pg_get_int4(r, 0, FIND_VISIBILITY),
                           .delay_seconds = pg_get_int4(r, 0, FIND_DELAY),
                           .wait_seconds = pg_get_int4(r, 0, FIND_WAIT),
                           .max_message_bytes = pg_get_int4(r, 0, FIND_MAX_BYTES),
                           .dead_letter_queue = buf_slice(&e->target),
                           .max_receive_count = pg_get_int4(r, 0, FIND_MAX_RECEIVES)};
}

static const struct sqs_queue *entry_copy(const struct entry *e, struct request *r)
{
    if (!e->known)
        return NULL;
    struct arena *arena = request_arena(r);
    struct sqs_queue *copy = arena_alloc(arena, sizeof *copy);
    *copy = e->queue;
    copy->stored = arena_copy(arena, e->queue.stored);
    copy->name = scope_plain_name(copy->stored);
    copy->dead_letter_queue = arena_copy(arena, e->queue.dead_letter_queue);
    return copy;
}

static bool entry_is_trusted(const struct entry *e)
{
    return loop_now_ms(e->w->loop) < e->trusted_until_ms &&
           e->deletions == board_deletions(e->w->shm);
}

/* `answered`: PostgreSQL has told whether the queue exists. */
static void waiter_end(struct waiter *waiter, bool answered)
{
    struct entry *e = waiter->entry;
    TAILQ_REMOVE(&e->waiters, waiter, link);
    loop_timer_cancel(e->w->loop, &waiter->timer);
    if (answered || e->known || waiter->refreshes)
        waiter->done(waiter->context, entry_copy(e, waiter->call->r));
    else
        admin_answer_away(waiter->call->r);
}

static void waiter_expired(struct loop_timer *timer)
{
    struct waiter *waiter = TABLE_OWNER(timer, struct waiter, timer);
    waiter->entry->overdue = true;
    waiter_end(waiter, false);
}

static void entry_build(struct pg_job *job, struct pg_params *params)
{
    struct entry *e = TABLE_OWNER(job, struct entry, pg.job);
    e->tries++;
    e->asked_ms = clock_mono_ms();
    e->deletions = board_deletions(e->w->shm);
    e->trusted_until_ms = 0;
    e->changed = false;
    pg_param_text(params, e->queue.stored);
}

static void entry_answered(struct pg_job *job, const struct pg_outcome *outcome);

/* The pop lane always has a connection, and its statements wait for no locks. */
static void entry_ask(struct entry *e)
{
    pg_call_init(&e->pg, e->w->loop, e->w->pop_lane, worker_deadline_ms(e->w));
    e->pg.reads = true;
    pg_call_run(&e->pg, &find_statement, entry_build, entry_answered);
}

static void entry_answered(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct entry *e = TABLE_OWNER(job, struct entry, pg.job);
    bool answered = outcome->status == PG_DONE;
    if (answered) {
        e->known = PQntuples(outcome->result) > 0;
        e->overdue = false;
        uint64_t trust_ms = named_timer_ms("sqs-trust", SQS_QUEUE_TRUST_MS);
        e->trusted_until_ms = e->known && !e->changed ? e->asked_ms + trust_ms : 0;
        if (e->known)
            entry_read(e, outcome->result);
    }
    /* A waiter's done() may ask again, and then joins the end of the list. */
    bool trusted = entry_is_trusted(e);
    bool closing = pg_lane_closing(e->pg.lane);
    uint64_t tries = e->tries;
    e->tries += !answered;
    for (struct waiter *waiter; (waiter = TAILQ_FIRST(&e->waiters)) != NULL;) {
        if (!trusted && !closing && waiter->tries >= tries + !answered) {
            entry_ask(e);
            return;
        }
        waiter_end(waiter, answered);
    }
    e->asking = false;
    TAILQ_INSERT_TAIL(&resting, e, link);
    if (!e->known)
        entry_drop(e);
}

static void queue_find(struct sqs_call *call, struct slice stored, bool refreshes, void *context,
                       void (*done)(void *context, const struct sqs_queue *queue))
{
    struct worker *w = call->w;
    uint64_t now = loop_now_ms(w->loop);
    struct entry *e = entry_find(stored);
    if (e == NULL)
        e = entry_add(w, stored);
    bool trusted = entry_is_trusted(e);
    if (!trusted && !e->asking) {
        e->asking = true;
        TAILQ_REMOVE(&resting, e, link);
        entry_ask(e);
    }
    if (trusted || (e->known && (e->overdue || pg_lane_in_outage(w->pop_lane)))) {
        done(context, entry_copy(e, call->r));
        return;
    }
    struct waiter *waiter = arena_alloc(request_arena(call->r), sizeof *waiter);
    *waiter = (struct waiter){.timer.fire = waiter_expired,
                              .entry = e,
                              .call = call,
                              .tries = e->tries,
                              .refreshes = refreshes,
                              .context = context,
                              .done = done};
    TAILQ_INSERT_TAIL(&e->waiters, waiter, link);
    loop_timer_set(w->loop, &waiter->timer,
                   e->known || refreshes ? now + named_timer_ms("sqs-patience", PATIENCE_MS)
                                         : admission_deadline_ms(call->r));
}

void sqs_queue_find(struct sqs_call *call, struct slice stored, void *context,
                    void (*done)(void *context, const struct sqs_queue *queue))
{
    queue_find(call, stored, false, context, done);
}

void sqs_queue_refresh(struct sqs_call *call, void *context,
                       void (*done)(void *context, const struct sqs_queue *queue))
{
    queue_find(call, call->queue->stored, true, context, done);
}

bool sqs_queue_recall(struct sqs_call *call, struct slice stored)
{
    const struct entry *e = entry_find(stored);
    call->queue = e != NULL ? entry_copy(e, call->r) : NULL;
    return call->queue != NULL;
}

void sqs_queue_forget(struct slice stored)
{
    struct entry *e = entry_find(stored);
    if (e != NULL) {
        e->trusted_until_ms = 0;
        e->changed = true;
    }
}
