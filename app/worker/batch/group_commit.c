/* Decides which waiting requests form a group, and when it starts. */
#include "worker/batch/group_commit.h"

#include "base/table.h"

#include <stdlib.h>

enum {
    GROUP_PATIENCE_MS = 20, /* a slower statement no longer holds back the next one */
    GROUP_MAX_MARKS = 1024,
    MARK_CELLS = 2 * GROUP_MAX_MARKS,
};

/* What the members of a group use so far. */
struct group_load {
    uint64_t marks[MARK_CELLS]; /* open addressing; 0 = free */
    size_t mark_count, kv_count;
};

static uint64_t *load_cell(struct group_load *load, uint64_t mark)
{
    size_t at = (mark >> 1) % MARK_CELLS;
    while (load->marks[at] != 0 && load->marks[at] != (mark | 1))
        at = (at + 1) % MARK_CELLS;
    return &load->marks[at];
}

/* False if the member has a mark in common with an earlier one. */
static bool load_add(struct group_load *load, const struct group_member *m)
{
    for (size_t i = 0; i < m->mark_count; i++)
        if (*load_cell(load, m->marks[i]) != 0)
            return false;
    for (size_t i = 0; i < m->mark_count; i++)
        *load_cell(load, m->marks[i]) = m->marks[i] | 1;
    load->mark_count += m->mark_count;
    load->kv_count += m->kv_count;
    return true;
}

/* Takes the first waiting request and all that can join it. */
static struct group *group_gather(struct group_commit *gc)
{
    struct group *group = mem_zalloc(sizeof *group);
    struct group_load load = {0};
    struct group_member *next = TAILQ_FIRST(&gc->waiting);
    struct slice scope = next->call->job.scope;
    group->owner = gc;
    while (next != NULL && group->count < GROUP_MAX_MEMBERS) {
        struct group_member *m = next;
        next = TAILQ_NEXT(m, link);
        if (load.mark_count + m->mark_count > GROUP_MAX_MARKS ||
            load.kv_count + m->kv_count > gc->max_kv_count)
            break;
        if (m->call->job.withdrawn && group->count > 0)
            continue;
        if (slice_equal(m->call->job.scope, scope) && load_add(&load, m)) {
            TAILQ_REMOVE(&gc->waiting, m, link);
            group->members[group->count++] = m;
        }
        if (m->call->job.withdrawn) /* it runs alone, which ends it */
            break;
    }
    return group;
}

/* Everything that waits goes to the lane, which enforces the deadlines. */
static void group_commit_start(struct loop_task *task)
{
    struct group_commit *gc = TABLE_OWNER(task, struct group_commit, task);
    if (TAILQ_EMPTY(&gc->waiting))
        return;
    memset(gc->mark_counts, 0, sizeof gc->mark_counts);
    gc->most_marked = 0;
    pg_lane_expect(TAILQ_FIRST(&gc->waiting)->call->lane, 0);
    while (!TAILQ_EMPTY(&gc->waiting)) {
        struct group *group = group_gather(gc);
        struct group_member *first = group->members[0];
        loop_timer_set(gc->loop, &gc->patience, loop_now_ms(gc->loop) + GROUP_PATIENCE_MS);
        if (group->count > 1) {
            gc->running = group;
            gc->run_group(group);
        } else {
            free(group);
            gc->running = first;
            gc->run_alone(first);
        }
    }
}

void group_commit_ended(struct group_commit *gc, const void *member)
{
    if (gc->running != member)
        return;
    gc->running = NULL;
    loop_timer_cancel(gc->loop, &gc->patience);
    loop_task_queue(gc->loop, &gc->task);
}

static void group_commit_tired(struct loop_timer *timer)
{
    struct group_commit *gc = TABLE_OWNER(timer, struct group_commit, patience);
    group_commit_ended(gc, gc->running);
}

/* Members with a mark in common need a statement each. Admission must see that work coming. */
static void group_commit_foresee(struct group_commit *gc, const struct group_member *m)
{
    for (size_t i = 0; i < m->mark_count; i++) {
        uint16_t count = ++gc->mark_counts[m->marks[i] % GROUP_MARK_COUNTS];
        if (count > gc->most_marked)
            gc->most_marked = count;
    }
    pg_lane_expect(m->call->lane, gc->most_marked > 0 ? gc->most_marked - 1u : 0);
}

void group_commit_add(struct group_commit *gc, struct loop *loop, struct group_member *member)
{
    if (gc->loop == NULL) {
        gc->loop = loop;
        gc->task.run = group_commit_start;
        gc->patience.fire = group_commit_tired;
        TAILQ_INIT(&gc->waiting);
    }
    if (member->bytes > GROUP_MEMBER_MAX_BYTES || member->mark_count > GROUP_MEMBER_MAX_MARKS ||
        member->kv_count > gc->max_kv_count) {
        gc->run_alone(member);
        return;
    }
    TAILQ_INSERT_TAIL(&gc->waiting, member, link);
    group_commit_foresee(gc, member);
    if (gc->running == NULL)
        loop_task_queue(loop, &gc->task);
}

void group_call_init(const struct group *group, struct pg_call *call)
{
    const struct pg_call *earliest = group->members[0]->call;
    for (size_t i = 1; i < group->count; i++)
        if (group->members[i]->call->job.deadline_ms < earliest->job.deadline_ms)
            earliest = group->members[i]->call;
    pg_call_init(call, group->owner->loop, earliest->lane, earliest->job.deadline_ms);
    call->once = earliest->once;
    call->job.scope = earliest->job.scope;
    call->job.impatient = true;
    for (size_t i = 0; i < group->count; i++)
        group->members[i]->call->merged = call;
}

void group_free(struct group *group)
{
    group_commit_ended(group->owner, group);
    arena_free(&group->arena);
    free(group);
}

void group_dissolve(struct group *group, const struct group_member *culprit)
{
    struct group_commit *gc = group->owner;
    bool withdrawn = group->members[0]->call->merged->job.withdrawn; /* and so never tried */
    for (size_t i = 0; i < group->count; i++) {
        struct group_member *m = group->members[i];
        m->call->merged = NULL;
        if (!withdrawn && (culprit == NULL || m == culprit || m->regrouped)) {
            gc->run_alone(m);
        } else {
            m->regrouped |= !withdrawn;
            group_commit_add(gc, gc->loop, m);
        }
    }
    group_free(group);
}

const struct group_member *group_member_of_kv(const struct group *group, size_t index)
{
    for (size_t i = 0; i < group->count; i++) {
        if (index < group->members[i]->kv_count)
            return group->members[i];
        index -= group->members[i]->kv_count;
    }
    return NULL;
}
