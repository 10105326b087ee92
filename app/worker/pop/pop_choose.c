/* The one choice of a pop's way; pop_choose() reads from top to bottom. Where the ready board is
 * not sure which queue goes first, it only leaves out those without work, and SQL decides. */
#include "worker/pop/pop_choose.h"

#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_refresh.h"
#include "worker/pop/pop_skips.h"

enum { CHOOSE_PLENTY = 4 }; /* a call takes several partitions if so many times more are ready */

static struct board_turn choose_ask(const struct pop_call *call, const struct pop_entry *entry,
                                    struct board_terms terms)
{
    const struct worker *w = call->w;
    terms.idle_trust_ms = pop_idle_trust_ms(w, call->count);
    terms.believes = call->kind != POP_OF_QUEUE && pop_call_trusts_board(call);
    struct board_turn turn =
        board_take(w->shm, entry->key, (uint32_t)w->settings.fallback_poll_ms, terms);
    if (turn.ask)
        pop_refresh_ask(w->pop, entry->queue,
                        call->kind == POP_OF_LABELS ? call->at.group : entry->group, entry->key,
                        turn.from);
    return turn;
}

/* Of the entries that a survey has picked. */
struct survey {
    size_t ready, closed, unsure; /* entries */
    size_t best;                  /* the index of the ready one that goes first */
    uint64_t best_since_us;       /* as in struct board_turn */
};

/* Between queues by labels, the higher priority goes first, and then the longer wait. An unknown
 * wait counts as the longest. */
static void survey_rank(struct survey *s, const struct pop_call *call, size_t i, uint64_t since_us)
{
    int32_t rank = call->entries[i].rank, best = call->entries[s->best].rank;
    if (s->ready++ == 0 || rank > best || (rank == best && since_us < s->best_since_us)) {
        s->best = i;
        s->best_since_us = since_us;
    }
}

/* A statement costs more than a further queue in it. So the entries whose answers run out soon go
 * with a question that is asked anyway, and from then on run out together. */
static void survey_ask_early(const struct pop_call *call)
{
    for (size_t i = 0; i < call->count; i++)
        (void)choose_ask(call, &call->entries[i],
                         (struct board_terms){.least = 1, .peek = true, .early = true});
}

/* Picks the entries that may have to supply the answer. In a list, those end at the first with
 * work, but include every entry whose group may still have to be registered. */
static struct survey choose_survey(struct pop_call *call)
{
    struct survey s = {0};
    const struct pop_skips *skips = pop_skips_of(call);
    bool asked = false;
    if (call->picks == NULL)
        call->picks = mem_alloc((call->count + 1) * sizeof *call->picks);
    call->pick_count = 0;
    for (size_t i = 0; i < call->count; i++) {
        const struct pop_entry *entry = &call->entries[i];
        if (pop_skips_have(skips, entry->key.queue))
            continue;
        struct board_turn turn =
            choose_ask(call, entry, (struct board_terms){.least = 1, .peek = true});
        asked |= turn.ask;
        bool outranked = s.ready > 0 && call->kind == POP_OF_LIST;
        if (turn.answer == BOARD_EMPTY) {
            pop_outlook_add(call, entry->key, turn.again_ms, turn.blocked);
            if (turn.sure || outranked)
                continue;
            s.unsure++;
        } else if (outranked && turn.known) {
            call->rest.has_work = true;
            continue;
        } else if (turn.answer == BOARD_CLOSED) {
            s.closed++;
        } else {
            survey_rank(&s, call, i, turn.since_us);
        }
        call->picks[call->pick_count++] = (uint32_t)i;
    }
    if (asked)
        survey_ask_early(call);
    return s;
}

static struct board_terms choose_terms(const struct pop_call *call)
{
    int32_t width = pop_call_width(call);
    uint32_t want = width < POP_BOARD_WIDEST ? (uint32_t)width : POP_BOARD_WIDEST;
    struct board_terms terms = {.least = want == 1 ? 1 : CHOOSE_PLENTY * want,
                                .few = call->set != NULL ? (uint32_t)call->set->members
                                                         : pop_call_trusts_board(call),
                                .jobs = (uint32_t)width,
                                .all = want > 1};
    if (call->at.partitions == 0 || (call->at.batch == 0 && want > 1))
        terms.least = UINT32_MAX; /* under a backlog, autopilot has something to choose */
    return terms;
}

static bool choose_step(struct pop_call *call, enum pop_step step)
{
    pop_call_queue(call, step, false);
    return false;
}

/* This look sees every wake-up so far. */
static void choose_looked(struct pop_call *call)
{
    if (call->set != NULL)
        call->set->again = call->set->again_for_room = false;
}

/* The board knows of no work. A call that has no time to wait for a refresh asks PostgreSQL,
 * unless it is a list that trusts the board, and the board is sure. */
static bool choose_nothing(struct pop_call *call, bool sure)
{
    bool late = !call->wait || loop_now_ms(call->w->loop) >= call->claim_until_ms;
    if (!pop_call_trusts_board(call) || (late && !(sure && call->kind == POP_OF_LIST)))
        return choose_step(call, POP_SEARCH_ALL);
    choose_looked(call);
    call->looked = true;
    pop_call_empty_in_part(call);
    return false;
}

bool pop_choose(struct pop_call *call, struct uuid *partition)
{
    pop_call_return_turn(call);
    if (!pop_ready_serves(call))
        return choose_step(call, POP_SEARCH_ALL);
    pop_call_relist(call);
    call->rest = (struct pop_outlook){.again_ms = -1};
    call->partial = !pop_call_is_single(call);

    /* Which queue? */
    if (call->partial) {
        struct survey s = choose_survey(call);
        if (s.ready + s.closed == 0 && (call->wait || s.unsure == 0))
            return choose_nothing(call, s.unsure == 0);
        if (s.unsure > 0 && !call->awaited && pop_refresh_await(call))
            return false;
        choose_looked(call);
        /* An answer by labels that takes several partitions may span queues. */
        bool plain = s.closed + s.unsure == 0 &&
                     (s.ready == 1 || (s.best_since_us != 0 && pop_call_width(call) == 1));
        if (!plain && (call->pick_count > 1 || call->kind == POP_OF_LABELS))
            return choose_step(call, POP_SEARCH_SOME);
        call->rest.has_work |= call->pick_count > 1;
        pop_call_select(call, plain ? s.best : call->picks[0]);
        if (!plain)
            return choose_step(call, POP_SEARCH_ONE);
    }

    /* Which partition? */
    struct board_turn turn = choose_ask(call, &call->at, choose_terms(call));
    switch (turn.answer) {
    case BOARD_TAKEN:
        if (!call->partial)
            choose_looked(call);
        call->looked = true;
        *partition = turn.partition;
        return true;
    case BOARD_JOBS:
        call->has_jobs_turn = true;
        call->jobs_backlog = turn.backlog;
        call->job_partition = turn.partition;
        if (turn.leaves_jobs && call->set != NULL)
            pop_park_wake_next(call->set);
        return choose_step(call, POP_SEARCH_ONE);
    case BOARD_CLOSED:
        return choose_step(call, POP_SEARCH_ONE);
    case BOARD_EMPTY:
        break;
    }
    if (!call->wait && turn.from != BOARD_START && pop_refresh_await(call))
        return false; /* the next part of a large queue is cheaper than a search */
    pop_outlook_add(call, call->at.key, turn.again_ms, turn.blocked);
    return choose_nothing(call, turn.sure);
}

bool pop_choose_more(const struct pop_call *call, struct uuid *partition)
{
    struct board_turn turn =
        choose_ask(call, &call->at, (struct board_terms){.least = 1, .further = true});
    *partition = turn.partition;
    return turn.answer == BOARD_TAKEN;
}
