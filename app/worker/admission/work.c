/* The table of the kinds of work. */
#include "worker/admission/work.h"

#include "worker/admission/answer_room.h"

#define LANE(name) offsetof(struct worker, name##_lane)

static const struct {
    size_t lane;
    struct work_rules rules;
} works[WORK_KINDS] = {
    [WORK_ACK] = {LANE(ack), {CLASS_SETTLING, PACE_FUSED, .patient = true}},
    [WORK_RENEWAL] = {LANE(ack), {CLASS_SETTLING, PACE_LANE, PG_LINE_RENEWALS, .patient = true}},
    [WORK_PUSH] = {LANE(push), {CLASS_PRODUCING, .pace = PACE_FUSED}},
    [WORK_TRANSACTION] = {LANE(transaction),
                          {CLASS_PRODUCING, .pace = PACE_LANE, .answers = ANSWERS_ITEMS}},
    [WORK_KEYS] = {LANE(kv), {CLASS_PRODUCING, .pace = PACE_LANE, .answers = ANSWERS_ITEMS}},
    [WORK_STREAM] = {LANE(streams), {CLASS_PRODUCING, .pace = PACE_LANE, .answers = ANSWERS_ITEMS}},
    [WORK_POP] = {LANE(pop), {CLASS_WAITING, .pace = PACE_FREE}}, /* pops have their own lines */
    [WORK_EPHEMERAL_POP] = {LANE(kv), {CLASS_WAITING, .pace = PACE_LANE, .answers = ANSWERS_ITEMS}},
    [WORK_FETCH] = {LANE(streams), {CLASS_WAITING, PACE_LANE, .reads = true}},
    [WORK_LARGE_FETCH] = {LANE(streams),
                          {CLASS_WAITING, PACE_SLOW, .patient = true, .reads = true}},
    [WORK_CONTROL] = {LANE(admin),
                      {CLASS_REPORTING, PACE_LANE, .patient = true, .answers = ANSWERS_ITEMS}},
    [WORK_GLANCE] = {LANE(admin),
                     {CLASS_REPORTING, PACE_SLOW, .patient = true, .reads = true,
                      .answers = ANSWERS_ITEMS}},
    [WORK_REPORT] = {LANE(report),
                     {CLASS_REPORTING, PACE_SLOW, .reads = true, .answers = ANSWERS_PAGES}},
    [WORK_LARGE_PAGE] = {LANE(report),
                         {CLASS_REPORTING, PACE_SLOW, .patient = true, .reads = true}},
    [WORK_BULK] = {LANE(report),
                   {CLASS_REPORTING, PACE_SLOW, .patient = true, .answers = ANSWERS_ITEMS}},
    [WORK_WATCH] = {LANE(admin), {CLASS_REPORTING, .pace = PACE_FREE}},
};

const struct work_rules *work_rules(enum work work)
{
    return &works[work].rules;
}

struct pg_lane *work_lane(const struct worker *w, enum work work)
{
    return *(struct pg_lane *const *)(const void *)((const char *)w + works[work].lane);
}

static bool room_for_items(void *worker)
{
    return answer_room_for_any(worker);
}

static bool room_for_pages(void *worker)
{
    return answer_room_for_page(worker);
}

/* Three kinds start on a lane that is rarely busy, and go to another if they would block it. */
void work_call_init(struct worker *w, enum work work, struct pg_call *call, uint64_t deadline_ms)
{
    pg_call_init(call, w->loop, work_lane(w, work), deadline_ms);
    call->job.line = works[work].rules.line;
    enum work_answers answers = works[work].rules.answers;
    if (answers != ANSWERS_SMALL)
        call->job.gate =
            (struct pg_gate){answers == ANSWERS_PAGES ? room_for_pages : room_for_items, w};
    if (work == WORK_RENEWAL) {
        call->job.impatient = true;
        call->patient_lane = w->kv_lane;
    } else if (work == WORK_GLANCE && pg_lane_has_idle(w->report_lane)) {
        call->lane = w->report_lane;
    } else if (work == WORK_GLANCE || work == WORK_CONTROL) {
        call->job.brief = true;
        call->patient_lane = w->report_lane;
    }
}
