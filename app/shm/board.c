/* What happens on the ready board. Its lists and partitions are in board_tables.h, and
 * board_looks.c enters the answers of PostgreSQL. */
#include "shm/board_tables.h"

#include "base/clock.h"
#include "log/job_id.h"

enum {
    BOARD_LIST_MOST = 4,  /* pushes fill at most one part in four of a shard with one list */
    BOARD_FEW = 1000,     /* ready partitions: with fewer, the next part of a queue is asked for */
    BOARD_REST = 16,      /* a complete answer counts for so many times what it took PostgreSQL */
    BOARD_BUSY_MOST = 32, /* leases that count as consumers */
};

#define MS       UINT64_C(1000)
#define SOON     (20 * MS)  /* claims and questions are normally answered within */
#define PATIENCE (250 * MS) /* of a ready partition, while others are leased again */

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

/* For how long the last answer counts. */
static uint64_t list_term(const struct board_list *list, uint64_t trust)
{
    uint64_t rest = BOARD_REST * list->worked;
    return rest > trust ? rest : trust;
}

/* Whether the last answer is complete and still true. doubted: of every list. */
static bool list_sure(const struct board_list *list, uint64_t doubted, uint64_t trust, uint64_t now)
{
    return list->reached == BOARD_END && !list->acked_elsewhere && list->began > list->doubted &&
           list->began > doubted && now - list->began < list_term(list, trust);
}

/* Whether the last answer is in the last third of its term, and nobody has asked for the next. */
static bool list_is_ageing(const struct board_list *list, uint64_t trust, uint64_t now)
{
    return list->asked <= list->looked && now - list->began >= list_term(list, trust) / 3 * 2;
}

/* Whether a change that nobody announces can wait: the last answer left nothing pending, and what
 * was claimed here since brings a look within `trust`. */
static bool list_is_idle(const struct board_list *list, uint64_t trust, uint64_t now)
{
    return list->due == BOARD_NEVER ||
           (list->soonest == BOARD_NEVER && list->queues[ENTRY_LEASED].length == 0 &&
            list->due - now <= trust);
}

/* How long PostgreSQL's answer of `since` counts, if it left nothing pending. */
static uint64_t board_idle_trust(struct board_head *head, uint64_t trust, struct board_terms terms,
                                 uint64_t since, uint64_t now)
{
    if (terms.idle_trust_ms * MS <= trust)
        return trust;
    atomic_store(&head->watch_wanted, now);
    bool watched = atomic_load(&head->watched_upto) + 2 * trust > now &&
                   atomic_load(&head->watched_from) <= since;
    return watched ? terms.idle_trust_ms * MS : trust;
}

/* A poll that relies on an answer older than `trust` looks again when that stops counting. */
static int64_t idle_pause_ms(uint64_t age, uint64_t trust, uint64_t idle_trust)
{
    return age >= trust && age < idle_trust ? (int64_t)((idle_trust - age) / MS) + 1 : -1;
}

static void list_trust_search(const struct board_visit *v, const struct board_list *list,
                              struct board_head *head, uint64_t trust, struct board_terms terms,
                              struct board_turn *turn)
{
    uint64_t now = clock_mono_us();
    const struct board_entry *e = board_list_search(v, list, atomic_load(&head->doubted), now);
    if (e == NULL)
        return;
    bool idle = e->last == INT64_MAX;
    uint64_t counts = idle ? board_idle_trust(head, trust, terms, e->since, now) : trust;
    if (now - e->since >= counts)
        return;
    turn->answer = BOARD_EMPTY;
    turn->sure = true;
    turn->blocked = e->more;
    turn->again_ms = idle ? idle_pause_ms(now - e->since, trust, counts)
                          : (e->last - (int64_t)now) / (int64_t)MS + 1;
}

/* Only the result of that claim will tell whether more jobs are ready. A claim for all counted jobs
 * leaves none, and a search would only wait for its lock. */
static bool list_claims_uncounted_jobs(const struct board_visit *v, const struct board_list *list)
{
    const struct board_entry *e = board_entry_at(v, list->queues[ENTRY_CLAIMED].first);
    while (e != NULL && !job_id_is(&e->partition))
        e = board_entry_at(v, e->after);
    return e != NULL && (e->last == BOARD_END || list->uncounted_push);
}

/* The consumers that work on a batch, as far as this host has seen. Another host may have acked a
 * lease unnoticed, so only recent ones count, and only a few. */
static uint32_t list_count_busy(const struct board_visit *v, const struct board_list *list,
                                uint64_t trust, uint64_t now)
{
    uint32_t busy = 0;
    uint64_t counted = BOARD_NEVER;
    for (const struct board_entry *e = board_entry_at(v, list->queues[ENTRY_LEASED].last);
         e != NULL && now - e->since < trust && busy < BOARD_BUSY_MOST;
         e = board_entry_at(v, e->before)) {
        busy += e->since != counted;
        counted = e->since;
    }
    return busy;
}

/* Whether so few partitions are ready that a search would choose no more than the board gives. For
 * a pop of one partition, that holds below two for each consumer (log_pop_autopilot_v1). */
static bool list_has_few(const struct board_visit *v, const struct board_list *list, uint64_t trust,
                         struct board_terms terms, uint64_t now)
{
    uint32_t ready = list->queues[ENTRY_READY].length;
    if (terms.few == 0 || terms.all)
        return ready <= terms.few;
    uint32_t share = ready / 2;
    return share < terms.few || (share < terms.few + BOARD_BUSY_MOST &&
                                 share < terms.few + list_count_busy(v, list, trust, now));
}

static bool list_last_has_more(const struct board_visit *v, const struct board_list *list,
                               enum board_state state)
{
    const struct board_entry *last = board_entry_at(v, list->queues[state].last);
    return last != NULL && last->more;
}

static void list_take(const struct board_visit *v, struct board_list *list, struct board_head *head,
                      uint64_t trust, struct board_terms terms, struct board_turn *turn)
{
    uint64_t now = clock_mono_us();
    struct board_entry *e;
    list->used = now;
    if (terms.trusts_search)
        atomic_store_explicit(&head->lists_served, now, memory_order_relaxed);
    if (now >= list->due) {
        list->doubted = now;
        list->due = BOARD_NEVER;
    }
    /* Whoever claimed it so long ago is dead, or so slow that another may try. */
    while ((e = board_entry_at(v, list->queues[ENTRY_CLAIMED].first)) != NULL &&
           now - e->since >= trust)
        board_entry_move(v, e, ENTRY_READY, true);
    const struct board_queue *ready = &list->queues[ENTRY_READY];
    bool idle = list_is_idle(list, trust, now);
    uint64_t counts = idle ? board_idle_trust(head, trust, terms, list->began, now) : trust;
    bool sure = list_sure(list, atomic_load(&head->doubted), counts, now);
    bool serves = board_list_serves(list);
    e = serves ? board_entry_at(v, ready->first) : NULL;
    if (e != NULL && terms.further && job_id_is(&e->partition))
        e = board_entry_at(v, e->after);
    bool jobs = e != NULL && job_id_is(&e->partition);
    turn->known = list->looked != 0;
    bool few = terms.least > 1 && list_has_few(v, list, trust, terms, now);
    if (e != NULL && !jobs && terms.least == UINT32_MAX && !few)
        return; /* PostgreSQL could only add to a backlog, which this pop searches anyway */
    turn->ask = !sure && list_is_stale(list, trust, now);
    turn->ask |= terms.early && sure && list_is_ageing(list, counts, now);
    if (turn->ask) /* the others go on with what is there */
        list->asked = now;
    turn->from = list->reached != BOARD_END ? list->reached : BOARD_START;
    if (!serves && terms.trusts_search)
        list_trust_search(v, list, head, trust, terms, turn);
    bool keeps_up = terms.few > 0 && few && (sure || !terms.all || ready->length == 0);
    if (terms.least > 1 && ready->length < terms.least && !keeps_up && !jobs)
        return;
    if (e != NULL) {
        e->more = jobs && e->more;
        turn->leaves_jobs = terms.jobs > 0 && e->jobs > terms.jobs;
        turn->backlog = e->more || turn->leaves_jobs;
        if (!terms.peek)
            board_jobs_count(e, turn->leaves_jobs ? e->jobs - terms.jobs : 0);
        turn->since_us = jobs || e->last >= 0 ? e->since : 0;
        if (!turn->backlog && !terms.peek) {
            board_entry_move(v, e, ENTRY_CLAIMED, false);
        } else if (!terms.peek) {
            board_jobs_line_up(v, list, e);
            e->since = now;
        }
        turn->partition = e->partition;
        turn->answer = jobs ? BOARD_JOBS : BOARD_TAKEN;
    } else if (serves) {
        turn->answer = BOARD_EMPTY;
        turn->contested = list->queues[ENTRY_CLAIMED].first != 0 && now - list->shared < trust;
        turn->held_backlog =
            list_last_has_more(v, list, ENTRY_CLAIMED) || list_last_has_more(v, list, ENTRY_LEASED);
        turn->sure = sure && !(terms.peek && list_claims_uncounted_jobs(v, list));
        turn->again_ms = turn->ask ? (int64_t)(trust / MS) : list_pause_ms(list, sure, now);
        int64_t idle_ms = idle_pause_ms(now - list->began, trust, counts);
        if (turn->again_ms < 0 || (idle_ms >= 0 && idle_ms < turn->again_ms))
            turn->again_ms = idle_ms;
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
        list_take(&v, list, board_head(shm), trust_ms * MS, terms, &turn);
    v.shard->taken += turn.answer == BOARD_TAKEN && !terms.peek;
    v.shard->asked += turn.ask;
    board_leave(&v);
    return turn;
}

/* -1: SQL would have to search. */
static int64_t board_count_ready(struct shm *shm, struct board_key key)
{
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    int64_t count = -1;
    if (board_list_serves(list))
        count = list->queues[ENTRY_READY].length;
    else if (list != NULL &&
             board_list_search(&v, list, atomic_load(&board_head(shm)->doubted), clock_mono_us()))
        count = 0;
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

bool board_awaits_claim(struct shm *shm, struct board_key key)
{
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    bool awaits = list != NULL && list->queues[ENTRY_CLAIMED].length > 0;
    board_leave(&v);
    return awaits;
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
    if (lease == 0)
        list->shared = e->since;
    if (lease != 0 && e->since + lease < list->due)
        list->due = e->since + lease;
}

void board_served(struct shm *shm, struct board_key key, const struct uuid *partition,
                  uint64_t lease_ms, int64_t batch_end, bool more)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && list->closed)
        board_list_stir(list);
    else if (list != NULL)
        list_served(&v, list, partition, lease_ms * MS, batch_end, more);
    board_leave(&v);
}

void board_served_further(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    if (e != NULL && e->state == ENTRY_LEASED && e->before != 0)
        e->since = board_entry_at(&v, e->before)->since;
    board_leave(&v);
}

void board_returned(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    if (e != NULL && e->state == ENTRY_CLAIMED) {
        struct board_entry *first = board_entry_at(&v, list->queues[ENTRY_READY].first);
        board_entry_move(&v, e, ENTRY_READY, true);
        if (first != NULL && job_id_is(&first->partition))
            board_entry_move(&v, first, ENTRY_READY, true);
    }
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
    if (list != NULL && list->closed)
        board_list_stir(list);
    board_leave(&v);
    return ready;
}

void board_list_pushed(const struct shm *shm, const struct board_visit *v, struct board_list *list,
                       const struct uuid *partition, int64_t last, size_t count)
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
        struct board_entry *jobs = board_jobs_ready(v, list, partition, last);
        list->uncounted_push |= count == 0;
        if (jobs != NULL)
            board_jobs_count(jobs, jobs->jobs + (int64_t)count);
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

void board_pushed(struct shm *shm, uint64_t queue, const struct uuid *partition, int64_t last,
                  size_t count)
{
    struct board_visit v = board_enter(shm, queue);
    struct board_list *next;
    for (struct board_list *l = board_list_at(&v, *board_list_bucket(&v, queue)); l != NULL;
         l = next) {
        next = board_list_at(&v, l->next);
        if (l->key.queue == queue)
            board_list_pushed(shm, &v, l, partition, last, count);
    }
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
