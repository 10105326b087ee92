/* What happens on the ready board. Its lists and partitions are in board_tables.h.
 *
 * What PostgreSQL said is as old as the moment it was asked: it changes nothing that happened here
 * later. */
#include "shm/board_tables.h"

#include "base/clock.h"
#include "log/job_id.h"

enum {
    BOARD_LIST_MOST = 4, /* pushes fill at most one part in four of a shard with one list */
    BOARD_FEW = 1000,    /* ready partitions: with fewer, the next part of a queue is asked for */
    BOARD_FREED_SHARE = 16,
    BOARD_REST = 16, /* a complete answer counts for so many times what it took PostgreSQL */
};

#define MS   UINT64_C(1000)
#define SOON (20 * MS) /* claims and questions are normally answered within */
#define PATIENCE (250 * MS) /* of a ready partition, while others are leased again */

struct board_head {
    _Atomic uint64_t doubted; /* of every list */
    _Atomic uint32_t wanted;  /* the same */
};

static struct board_head *board_head(const struct shm *shm)
{
    return (struct board_head *)(void *)shm->board;
}

/* Whether it is time to ask PostgreSQL again, if the last answer is no longer sure. */
static bool list_is_stale(const struct board_list *list, uint64_t trust, uint64_t now)
{
    bool partial = list->reached != BOARD_END;
    bool enough = list->closed || list->queues[ENTRY_READY].length >= (partial ? BOARD_FEW : 1);
    /* The last question has been answered, and the next one is likely to bring more. */
    bool next = (partial || list->acked_elsewhere) && list->looked > list->asked;
    return now - list->asked >= (enough ? trust : next ? 0 : SOON);
}

static int64_t list_pause_ms(const struct board_list *list, bool sure, uint64_t now)
{
    if (!sure || list->queues[ENTRY_CLAIMED].first != 0)
        return SOON / MS; /* others are about to know more */
    return list->due == BOARD_NEVER ? -1 : (int64_t)((list->due - now) / MS) + 1;
}

/* Whether the last answer is complete and still true. doubted: of every list. */
static bool list_sure(const struct board_list *list, uint64_t doubted, uint64_t trust, uint64_t now)
{
    uint64_t rest = BOARD_REST * list->worked;
    return list->reached == BOARD_END && !list->acked_elsewhere && list->began > list->doubted &&
           list->began > doubted && now - list->began < (rest > trust ? rest : trust);
}

/* doubted: of every list. */
static void list_take(const struct board_visit *v, struct board_list *list, uint64_t doubted,
                      uint64_t trust, struct board_terms terms, struct board_turn *turn)
{
    uint64_t now = clock_mono_us();
    struct board_entry *e;
    list->used = now;
    if (now >= list->due) {
        list->doubted = now;
        list->due = BOARD_NEVER;
    }
    /* Whoever claimed it so long ago is dead, or so slow that another may try. */
    while ((e = board_entry_at(v, list->queues[ENTRY_CLAIMED].first)) != NULL &&
           now - e->since >= trust)
        board_entry_move(v, e, ENTRY_READY, true);
    bool sure = list_sure(list, doubted, trust, now);
    bool serves = board_list_serves(list);
    const struct board_queue *ready = &list->queues[ENTRY_READY];
    e = serves ? board_entry_at(v, ready->first) : NULL;
    bool jobs = e != NULL && job_id_is(&e->partition);
    if (e != NULL && !jobs && terms.least == UINT32_MAX && ready->length > terms.few)
        return; /* PostgreSQL could only add to a backlog, which this pop searches anyway */
    turn->ask = !sure && list_is_stale(list, trust, now);
    if (turn->ask) /* the others go on with what is there */
        list->asked = now;
    turn->from = list->reached != BOARD_END ? list->reached : BOARD_START;
    bool keeps_up = terms.few > 0 && ready->length <= (sure || !terms.all ? terms.few : 0);
    if (terms.least > 1 && ready->length < terms.least && !keeps_up && !jobs)
        return;
    if (e != NULL) {
        turn->backlog = e->more = jobs && e->more;
        if (!turn->backlog)
            board_entry_move(v, e, ENTRY_CLAIMED, false);
        turn->partition = e->partition;
        turn->answer = jobs ? BOARD_JOBS : BOARD_TAKEN;
    } else if (serves) {
        turn->answer = BOARD_EMPTY;
        turn->again_ms = turn->ask ? (int64_t)(trust / MS) : list_pause_ms(list, sure, now);
    }
}

struct board_turn board_take(struct shm *shm, struct board_key key, uint32_t trust_ms,
                             struct board_terms terms)
{
    struct board_turn turn = {.answer = BOARD_CLOSED, .again_ms = -1};
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list == NULL)
        list = board_list_new(&v, key);
    if (list != NULL)
        list_take(&v, list, atomic_load(&board_head(shm)->doubted), trust_ms * MS, terms, &turn);
    v.shard->taken += turn.answer == BOARD_TAKEN;
    v.shard->asked += turn.ask;
    board_leave(&v);
    return turn;
}

/* -1: the board does not serve the key. */
static int64_t board_count_ready(struct shm *shm, struct board_key key)
{
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    bool serves = board_list_serves(list);
    int64_t count = serves ? (int64_t)list->queues[ENTRY_READY].length : -1;
    board_leave(&v);
    return count;
}

bool board_is_idle(struct shm *shm, struct board_key key)
{
    return board_count_ready(shm, key) == 0;
}

bool board_has_ready(struct shm *shm, struct board_key key)
{
    return board_count_ready(shm, key) > 0;
}

bool board_is_drained(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    bool serves = board_list_serves(list);
    const struct board_entry *e = serves ? board_entry_find(&v, list, partition) : NULL;
    bool drained = serves && (e == NULL || e->state == ENTRY_GONE);
    board_leave(&v);
    return drained;
}

/* doubted: of every list. */
static bool list_may_continue(const struct board_visit *v, const struct board_list *list,
                              uint64_t doubted, uint64_t trust, bool others_wait)
{
    uint64_t now = clock_mono_us();
    const struct board_entry *oldest = board_entry_at(v, list->queues[ENTRY_READY].first);
    return board_list_serves(list) && now < list->due &&
           (oldest == NULL ? !others_wait : now - oldest->since < PATIENCE) &&
           (list_sure(list, doubted, trust, now) || !list_is_stale(list, trust, now));
}

static bool is_recent(uint32_t wanted, uint32_t trust_ms)
{
    return wanted != 0 && (uint32_t)clock_mono_ms() - wanted <= trust_ms;
}

bool board_may_continue(struct shm *shm, struct board_key key, const struct uuid *partition,
                        uint32_t trust_ms, bool others_wait)
{
    struct board_head *head = board_head(shm);
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    const struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    bool may = e != NULL && e->state == ENTRY_LEASED && e->more &&
               list_may_continue(&v, list, atomic_load(&head->doubted), trust_ms * MS,
                                 others_wait || is_recent(list->wanted, trust_ms) ||
                                     is_recent(atomic_load(&head->wanted), trust_ms));
    board_leave(&v);
    return may;
}

void board_want(struct shm *shm, struct board_key key)
{
    uint32_t now = (uint32_t)clock_mono_ms();
    if (key.queue == 0) {
        atomic_store(&board_head(shm)->wanted, now);
        return;
    }
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL)
        list->wanted = now;
    board_leave(&v);
}

static void list_served(const struct board_visit *v, struct board_list *list,
                        const struct uuid *partition, uint64_t lease, int64_t batch_end, bool more)
{
    struct board_entry *e = board_entry_find(v, list, partition);
    bool told = e != NULL; /* of pushes while the claim was on its way, which the batch may have */
    if (!told)
        e = board_entry_new(v, list, partition, ENTRY_LEASED);
    if (e == NULL)
        return;
    e->more = more || !told || e->last > batch_end;
    e->last = e->last > batch_end ? e->last : batch_end;
    if (lease == 0 && !e->more) {
        board_entry_done(v, e);
        return;
    }
    board_entry_move(v, e, lease == 0 ? ENTRY_READY : ENTRY_LEASED, false);
    if (lease != 0 && e->since + lease < list->due)
        list->due = e->since + lease;
}

void board_served(struct shm *shm, struct board_key key, const struct uuid *partition,
                  uint64_t lease_ms, int64_t batch_end, bool more)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && !list->closed)
        list_served(&v, list, partition, lease_ms * MS, batch_end, more);
    board_leave(&v);
}

void board_returned(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    if (e != NULL && e->state == ENTRY_CLAIMED)
        board_entry_move(&v, e, ENTRY_READY, true);
    board_leave(&v);
}

void board_missed(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    if (e != NULL && e->state == ENTRY_CLAIMED) {
        if (e->more)
            board_entry_move(&v, e, ENTRY_READY, false);
        else
            board_entry_missed(&v, e);
    }
    /* It may be empty, or locked by another call, or not be the group's: PostgreSQL knows. */
    if (list != NULL)
        list->doubted = clock_mono_us();
    v.shard->missed++;
    board_leave(&v);
}

/* Returns whether there were any. */
static bool list_miss_ready(const struct board_visit *v, const struct board_list *list,
                            uint64_t asked_us)
{
    const struct board_queue *ready = &list->queues[ENTRY_READY];
    uint32_t before = ready->length;
    for (struct board_entry *e = board_entry_at(v, ready->first), *next; e != NULL; e = next) {
        next = board_entry_at(v, e->after);
        if (e->since < asked_us && !board_entry_heard_since(e, asked_us))
            board_entry_missed(v, e);
    }
    return ready->length < before;
}

void board_missed_all(struct shm *shm, struct board_key key, uint64_t asked_us)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && list_miss_ready(&v, list, asked_us))
        list->doubted = clock_mono_us();
    board_leave(&v);
}

bool board_list_released(const struct board_visit *v, struct board_list *list,
                         const struct uuid *partition, bool again)
{
    if (job_id_is(partition)) {
        if (again)
            (void)board_jobs_ready(v, list, partition, BOARD_END);
        return again;
    }
    struct board_entry *e = board_entry_find(v, list, partition);
    if (e == NULL) { /* leased by who did not tell: what is left there is not known */
        (void)board_entry_new(v, list, partition, ENTRY_READY);
        return true;
    }
    board_entry_hear(e);
    if (e->state == ENTRY_GONE)
        board_entry_move(v, e, ENTRY_READY, false);
    if (e->state != ENTRY_LEASED)
        return true;
    again |= e->more;
    /* An answer leaves out what is leased, so it cannot have shown a write during the lease. */
    bool unsure = !again && e->since <= list->ended;
    if (again)
        board_entry_move(v, e, ENTRY_READY, false);
    else
        board_entry_done(v, e);
    if (unsure)
        list->doubted = clock_mono_us();
    return again || unsure;
}

bool board_released(struct shm *shm, struct board_key key, const struct uuid *partition, bool again)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    bool ready = list == NULL || list->closed || board_list_released(&v, list, partition, again);
    board_leave(&v);
    return ready;
}

void board_list_pushed(const struct shm *shm, const struct board_visit *v, struct board_list *list,
                       const struct uuid *partition, int64_t last)
{
    uint64_t now = clock_mono_us(), doubted = atomic_load(&board_head(shm)->doubted);
    if (now - list->used > BOARD_UNUSED) {
        board_list_free(v, list);
        return;
    }
    if (list->closed) {
        list->doubted = now; /* an answer from before must not open it as if it knew all */
        return;
    }
    if (job_id_is(partition)) {
        (void)board_jobs_ready(v, list, partition, last);
        return;
    }
    struct board_entry *e = board_entry_find(v, list, partition);
    if (e == NULL && list->entries >= v->entry_cap / BOARD_LIST_MOST) {
        struct board_entry *gone = board_entry_at(v, list->queues[ENTRY_GONE].first);
        if (gone == NULL) {
            list->due = now; /* PostgreSQL names it when its turn comes */
            return;
        }
        board_entry_free(v, gone);
    }
    if (e == NULL)
        e = board_entry_new(v, list, partition, ENTRY_READY);
    if (e != NULL && e->state == ENTRY_GONE)
        board_entry_move(v, e, ENTRY_READY, false);
    /* Its lease may be over without our knowing: by a seek, or an ack on another host. Asked once:
     * from now on it counts as leased anew. */
    if (e != NULL && e->state == ENTRY_LEASED && (e->since <= list->ended || e->since <= doubted)) {
        list->doubted = now;
        board_entry_move(v, e, ENTRY_LEASED, false);
    }
    if (e != NULL)
        board_entry_hear(e);
    if (e != NULL && e->last < last) {
        e->last = last;
        e->more = true;
    }
}

void board_pushed(struct shm *shm, uint64_t queue, const struct uuid *partition, int64_t last)
{
    struct board_visit v = board_enter(shm, queue);
    struct board_list *next;
    for (struct board_list *l = board_list_at(&v, *board_list_bucket(&v, queue)); l != NULL;
         l = next) {
        next = board_list_at(&v, l->next);
        if (l->key.queue == queue)
            board_list_pushed(shm, &v, l, partition, last);
    }
    board_leave(&v);
}

/* Drops the partitions that are gone, unless another host may still hold them. */
static void list_prune(const struct board_visit *v, const struct board_list *list,
                       const struct board_look *look)
{
    struct board_entry *e, *next;
    bool complete = look->from == BOARD_START && look->reached == BOARD_END;
    for (e = board_entry_at(v, list->queues[ENTRY_GONE].first); e != NULL; e = next) {
        next = board_entry_at(v, e->after);
        bool held = e->more && (look->next_ms >= 0 || !complete || e->since > look->asked_us);
        if (!held || e->since + BOARD_UNUSED < look->asked_us)
            board_entry_free(v, e);
    }
}

/* Puts what PostgreSQL named in front, the oldest first; or behind what earlier parts of the answer
 * named. False: there is no room for it. */
static bool list_enter(const struct board_visit *v, struct board_list *list,
                       const struct board_look *look)
{
    bool front = look->from == BOARD_START;
    size_t freed = 0;
    for (size_t i = 0; i < look->count; i++) {
        const struct uuid *partition = &look->partitions[front ? look->count - 1 - i : i];
        struct board_entry *e = board_entry_find(v, list, partition);
        if (e == NULL)
            e = board_entry_new(v, list, partition, ENTRY_READY);
        if (e == NULL)
            return false;
        if (job_id_is(partition))
            (void)board_jobs_ready(v, list, partition, BOARD_END);
        freed += e->state == ENTRY_LEASED && e->since < look->asked_us;
        if ((e->state == ENTRY_READY && front) ||
            (e->state >= ENTRY_LEASED && e->since < look->asked_us))
            board_entry_move(v, e, ENTRY_READY, front);
        if (e->state == ENTRY_READY)
            board_entry_hear(e);
    }
    /* Asking again and again pays only while an answer frees a good part of the leases. */
    list->acked_elsewhere = front && look->reached == BOARD_END && freed > 1 &&
                            freed * BOARD_FREED_SHARE >= list->queues[ENTRY_LEASED].length;
    list_prune(v, list, look);
    return true;
}

static void list_looked(const struct board_visit *v, struct board_list *list,
                        const struct board_look *look)
{
    uint64_t now = clock_mono_us();
    uint64_t next = look->next_ms < 0 ? BOARD_NEVER : now + (uint64_t)look->next_ms * MS;
    if (look->from == BOARD_START) {
        list->began = look->asked_us;
        list->worked = 0;
        list->soonest = BOARD_NEVER;
    }
    list->looked = look->asked_us;
    if (look->from != BOARD_START || look->reached != BOARD_END)
        list->worked += now - look->asked_us;
    list->reached = look->reached;
    list->soonest = next < list->soonest ? next : list->soonest;
    if (look->reached != BOARD_END)
        return;
    const struct board_entry *leased = board_entry_at(v, list->queues[ENTRY_LEASED].last);
    bool later = leased != NULL && leased->since >= list->began; /* it may end sooner */
    const struct board_entry *gone = board_entry_at(v, list->queues[ENTRY_GONE].last);
    later |= gone != NULL && gone->since >= list->began; /* a job may be due sooner */
    list->due = later && list->due < list->soonest ? list->due : list->soonest;
}

void board_looked(struct shm *shm, struct board_key key, const struct board_look *look)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    bool next = list != NULL && (look->from == BOARD_START || look->from == list->reached);
    if (next && look->asked_us > list->looked) {
        list_looked(&v, list, look);
        list->closed = look->closed || !list_enter(&v, list, look);
        if (list->closed)
            board_list_clear(&v, list);
    }
    board_leave(&v);
}

void board_forget(struct shm *shm, struct board_key key, uint64_t asked_us)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && asked_us > list->looked)
        board_list_free(&v, list);
    board_leave(&v);
}

static void lists_doubt(struct shm *shm, struct board_key key, bool ended)
{
    uint64_t now = clock_mono_us();
    struct board_visit v = board_enter(shm, key.queue);
    for (struct board_list *l = board_list_at(&v, *board_list_bucket(&v, key.queue)); l != NULL;
         l = board_list_at(&v, l->next))
        if (l->key.queue == key.queue && (key.group == 0 || l->key.group == key.group)) {
            l->doubted = now;
            l->ended = ended ? now : l->ended;
        }
    board_leave(&v);
}

void board_doubt(struct shm *shm, struct board_key key)
{
    uint64_t now = clock_mono_us();
    if (key.queue == 0) {
        _Atomic uint64_t *doubted = &board_head(shm)->doubted;
        uint64_t before = atomic_load(doubted);
        while (before < now && !atomic_compare_exchange_weak(doubted, &before, now))
            ;
        return;
    }
    lists_doubt(shm, key, true);
}

void board_written(struct shm *shm, uint64_t queue)
{
    lists_doubt(shm, (struct board_key){queue, 0}, false);
}

void board_stats(struct shm *shm, struct board_stats *out)
{
    *out = (struct board_stats){.capacity = (uint64_t)shm->board_entries * BOARD_SHARDS};
    for (size_t i = 0; i < BOARD_SHARDS; i++) {
        struct board_visit v = board_shard_enter(shm, i);
        out->lists += v.shard->lists;
        out->entries += v.shard->entries;
        out->taken += v.shard->taken;
        out->missed += v.shard->missed;
        out->asked += v.shard->asked;
        out->overflows += v.shard->overflows;
        out->shards_emptied += v.shard->emptied;
        board_leave(&v);
    }
}
