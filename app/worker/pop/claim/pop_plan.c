/* Reads the ready board for a call. pop_plan_make() at the end is the entry point. */
#include "worker/pop/claim/pop_plan.h"

#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_refresh.h"
#include "worker/pop/claim/pop_skips.h"
#include "worker/pop/wait/pop_wake.h"

enum {
    PLAN_PLENTY = 4, /* a pop of N partitions uses the board if so many times N are ready */
    PLAN_IDLE_READS = 4,
    PLAN_IDLE_TRUST_MAX_MS = 60000,
};

/* How long the board's knowledge of an idle queue holds, if the call has so many queues. A host
 * then rereads about PLAN_IDLE_READS of them in a fallback interval, and each at least once a
 * minute. That is safe because the keeper announces every change meanwhile. A queue stays idle
 * through a push, and through the claim of a job, which brings its own refresh within a second. */
static uint32_t plan_idle_trust_ms(const struct worker *w, size_t queues)
{
    uint64_t ms = (uint64_t)w->settings.fallback_poll_ms * queues / PLAN_IDLE_READS;
    return ms < PLAN_IDLE_TRUST_MAX_MS ? (uint32_t)ms : PLAN_IDLE_TRUST_MAX_MS;
}

/* Asks the board about one entry, and requests a refresh if the board's knowledge is too old. */
static struct board_turn plan_ask(const struct pop_call *call, const struct pop_entry *entry,
                                  struct board_terms terms)
{
    const struct worker *w = call->w;
    const struct pop_request *request = call->request;
    terms.idle_trust_ms = plan_idle_trust_ms(w, call->attempt.count);
    terms.trusts_search = request->kind != POP_OF_QUEUE && request->trusts_board;
    struct board_turn turn =
        board_take(w->shm, entry->key, (uint32_t)w->settings.fallback_poll_ms, terms);
    if (turn.ask) {
        struct slice group =
            request->kind == POP_OF_LABELS ? request->entries[0].group : entry->group;
        pop_refresh_request(w->pop, entry->queue, group, entry->key, turn.from);
    }
    return turn;
}

static struct pop_plan plan_step(enum pop_step step)
{
    return (struct pop_plan){.action = PLAN_STEP, .step = step};
}

static void plan_note_checked(const struct pop_call *call)
{
    if (call->wait.set != NULL)
        pop_wake_checked(call->wait.set);
}

/* Whether the call has no time to wait for a refresh to wake it. */
static bool plan_is_late(const struct pop_call *call)
{
    return !call->request->wait || loop_now_ms(call->w->loop) >= call->wait.claim_until_ms;
}

/* The board knows of no work. sure: its knowledge is fresh. Otherwise a refresh will wake a long
 * poll, but a call that has no time for that must let SQL search. */
static struct pop_plan plan_no_work(const struct pop_call *call, bool sure)
{
    const struct pop_request *request = call->request;
    if (!request->trusts_board || (plan_is_late(call) && !(sure && request->kind == POP_OF_LIST)))
        return plan_step(POP_SEARCH_ALL);
    plan_note_checked(call);
    return (struct pop_plan){.action = PLAN_EMPTY};
}

/* Which partition */

static struct board_terms plan_terms(const struct pop_call *call)
{
    const struct pop_entry *target = &call->attempt.target;
    const struct pop_set *set = call->wait.set;
    int32_t width = pop_call_width(call);
    uint32_t want = width < POP_BOARD_WIDEST ? (uint32_t)width : POP_BOARD_WIDEST;
    struct board_terms terms = {
        .least = want == 1 ? 1 : PLAN_PLENTY * want,
        .few = set != NULL ? (uint32_t)set->members : call->request->trusts_board,
        .jobs = (uint32_t)width,
        .all = want > 1,
    };
    if (target->partitions == 0 || (target->batch == 0 && want > 1))
        terms.least = UINT32_MAX; /* autopilot has something to choose, unless few are ready */
    return terms;
}

static struct pop_plan plan_partition(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    struct board_turn turn = plan_ask(call, &attempt->target, plan_terms(call));
    switch (turn.answer) {
    case BOARD_TAKEN:
        if (!attempt->filtered)
            plan_note_checked(call);
        attempt->partition = turn.partition;
        return (struct pop_plan){.action = PLAN_CLAIM};
    case BOARD_JOBS: /* the board only decides that it is the jobs' turn; SQL picks them */
        attempt->has_job_partition = true;
        attempt->job_backlog = turn.backlog;
        attempt->partition = turn.partition;
        if (turn.leaves_jobs && call->wait.set != NULL)
            pop_wake_another(call->wait.set);
        return plan_step(POP_SEARCH_ONE);
    case BOARD_CLOSED:
        return plan_step(POP_SEARCH_ONE);
    case BOARD_EMPTY:
        break;
    }
    /* A search waits for its turn. A parked poll would only get one by chance. */
    if (call->attempt.commits_late ? turn.held_backlog : turn.contested && call->request->auto_ack)
        return plan_step(POP_SEARCH_ONE);
    /* A refresh reads a large queue in parts, and the next part is cheaper than a search. */
    if (!call->request->wait && turn.from != BOARD_START && pop_refresh_await(call))
        return plan_step(POP_AWAIT_REFRESH);
    pop_attempt_note_empty(call, attempt->target.key, turn.again_ms, turn.blocked);
    return plan_no_work(call, turn.sure);
}

bool pop_plan_take_more(const struct pop_call *call, struct uuid *partition)
{
    struct board_turn turn =
        plan_ask(call, &call->attempt.target, (struct board_terms){.least = 1, .further = true});
    *partition = turn.partition;
    return turn.answer == BOARD_TAKEN;
}

/* Which queue */

/* The entries that may have to supply the answer, counted by what the board says of them. */
struct candidates {
    size_t ready;           /* have a claimable partition */
    size_t closed;          /* can only be searched by SQL */
    size_t unsure;          /* had no work, but need a refresh */
    size_t best;            /* the index of the ready entry that goes first */
    uint64_t best_since_us; /* as in struct board_turn */
};

/* Among labelled queues, the higher priority goes first, and then the longer wait. An unknown wait
 * counts as the longest. */
static void candidates_add_ready(struct candidates *found, const struct pop_entry *entries,
                                 size_t i, uint64_t since_us)
{
    int32_t rank = entries[i].rank, best_rank = entries[found->best].rank;
    if (found->ready++ == 0 || rank > best_rank ||
        (rank == best_rank && since_us < found->best_since_us)) {
        found->best = i;
        found->best_since_us = since_us;
    }
}

/* A statement costs more than a further queue in it. So a refresh that is needed anyway takes along
 * the entries that would need one soon, and from then on they expire together. */
static void plan_refresh_early(const struct pop_call *call)
{
    for (size_t i = 0; i < call->attempt.count; i++)
        (void)plan_ask(call, &call->attempt.entries[i],
                       (struct board_terms){.least = 1, .peek = true, .early = true});
}

/* Puts the candidates into attempt.picks. In a list, they end at the first entry with work, but
 * include every entry whose group may still have to be registered. */
static struct candidates plan_candidates(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    const struct pop_skips *skips = pop_skips_of(call);
    struct candidates found = {0};
    bool refreshes = false;
    pop_attempt_clear_picks(attempt);
    for (size_t i = 0; i < attempt->count; i++) {
        const struct pop_entry *entry = &attempt->entries[i];
        if (pop_skips_have(skips, entry->key.queue))
            continue;
        struct board_turn turn =
            plan_ask(call, entry, (struct board_terms){.least = 1, .peek = true});
        refreshes |= turn.ask;
        bool outranked = found.ready > 0 && call->request->kind == POP_OF_LIST;
        if (turn.answer == BOARD_EMPTY) {
            pop_attempt_note_empty(call, entry->key, turn.again_ms, turn.blocked);
            if (turn.sure)
                continue;
            if (outranked) {
                attempt->recheck.work_left |= plan_is_late(call);
                continue;
            }
            found.unsure++;
        } else if (outranked && turn.known) {
            attempt->recheck.work_left = true;
            continue;
        } else if (turn.answer == BOARD_CLOSED) {
            found.closed++;
        } else {
            candidates_add_ready(&found, attempt->entries, i, turn.since_us);
        }
        attempt->picks[attempt->pick_count++] = (uint32_t)i;
    }
    if (refreshes)
        plan_refresh_early(call);
    return found;
}

static struct pop_plan plan_queue(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    struct candidates found = plan_candidates(call);
    if (found.ready + found.closed == 0 && (call->request->wait || found.unsure == 0))
        return plan_no_work(call, found.unsure == 0);
    if (found.unsure > 0 && attempt->refresh_serial == 0 && pop_refresh_await(call))
        return plan_step(POP_AWAIT_REFRESH); /* at most once in an attempt */
    plan_note_checked(call);

    /* A pop by labels that takes several partitions may span queues, which needs SQL. */
    bool board_decides =
        found.closed + found.unsure == 0 &&
        (found.ready == 1 || (found.best_since_us != 0 && pop_call_width(call) == 1));
    if (!board_decides && (attempt->pick_count > 1 || call->request->kind == POP_OF_LABELS))
        return plan_step(POP_SEARCH_SOME);
    attempt->recheck.work_left |= attempt->pick_count > 1;
    pop_attempt_select(call, board_decides ? found.best : attempt->picks[0]);
    return board_decides ? plan_partition(call) : plan_step(POP_SEARCH_ONE);
}

struct pop_plan pop_plan_make(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    pop_attempt_return_job_partition(call);
    if (!pop_attempt_uses_board(call))
        return plan_step(POP_SEARCH_ALL);
    pop_attempt_update_entries(call);
    attempt->recheck = (struct pop_recheck){.after_ms = -1};
    attempt->filtered = !call->request->single;
    return attempt->filtered ? plan_queue(call) : plan_partition(call);
}
