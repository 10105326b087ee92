/* The life of a request's ticket: tenant limits, the line, running, the end. */
#include "worker/admission/admission.h"

#include "base/clock.h"
#include "shm/rates.h"
#include "shm/tenant_limits.h"
#include "worker/admission/answer_room.h"
#include "worker/admission/lines.h"
#include "worker/admission/running.h"
#include "worker/admission/shedding.h"

/* Where the requests of one kind and size start. Large bodies have an entrance of their own, so
 * that small ones pass them. */
struct entrance {
    struct running running;
    size_t waiting;
};

struct admission {
    struct lines lines;
    struct shedding *shedding;
    struct entrance entrances[WORK_KINDS][2];
    uint64_t large_fetch_ms; /* when the last one started */
    uint64_t large_page_ms;  /* when the last one ended */
    bool is_strained;        /* see admission_take_strain() */
    void (*dispatch)(struct request *r);
};

/* In the request's arena. */
struct ticket {
    struct worker *w;
    struct request *r;
    enum work work;
    uint64_t tenant; /* a hash */
    uint64_t bytes;  /* of the body, or of what it expands to */
    struct entrance *entrance;
    void (*start)(struct request *r);
    struct line_place place; /* while waiting */
    struct runner runner;
    struct pg_call *call;
    struct kept_memory kept;
    enum refusal_reason reason; /* if refused */
    bool waiting, refused, left, keeps;
    bool charged, polls; /* against the limits of its tenant */
    bool resumed;        /* it was admitted once, so it is never refused */
    bool sent_back;      /* to a line, when its body turned out to expand */
};

static const char rate_limited[] = "the tenant has exceeded QUEEN_TENANT_RATE_LIMIT";

static struct ticket *ticket_of(const struct request *r)
{
    return request_ticket(r);
}

static bool ticket_settles(const struct ticket *t)
{
    return work_rules(t->work)->kind == CLASS_SETTLING;
}

static struct entrance *ticket_entrance(const struct ticket *t)
{
    return &t->w->admission->entrances[t->work][t->bytes >= RUNNING_UNIT_BYTES];
}

static void ticket_run(struct ticket *t)
{
    running_add(&t->entrance->running, &t->runner, t->tenant, t->bytes, loop_now_ms(t->w->loop));
    if (t->work == WORK_LARGE_FETCH)
        t->w->admission->large_fetch_ms = loop_now_ms(t->w->loop);
    if (t->start != request_admit)
        runner_arrived(&t->runner);
}

static void ticket_start(struct ticket *t)
{
    ticket_run(t);
    t->start(t->r);
}

static void ticket_refuse(struct ticket *t, enum refusal_reason reason)
{
    if (t->resumed) {
        ticket_start(t);
        return;
    }
    admission_set_reason(t->r, reason);
    if (reason == REFUSED_TENANT_RATE)
        request_refuse_for_now(t->r, "rate_limited", rate_limited);
    else if (reason == REFUSED_TENANT_POLLS)
        request_refuse_for_now(t->r, "too_many_polls",
                               "the tenant has reached QUEEN_TENANT_MAX_POLLS");
    else
        request_refuse_for_now(t->r, "overloaded", "overloaded");
}

/* While other fetches wait, one large fetch starts in a period. */
static bool large_fetch_may_start(const struct worker *w)
{
    const struct admission *a = w->admission;
    return answer_room_for_large(w) &&
           (a->entrances[WORK_FETCH][0].waiting == 0 ||
            loop_now_ms(w->loop) >= a->large_fetch_ms + a->lines.period_ms);
}

/* One runs at a time, and the reports that wait get a period after each. */
static bool large_page_may_start(struct worker *w)
{
    const struct admission *a = w->admission;
    return a->entrances[WORK_LARGE_PAGE][0].running.units == 0 && answer_room_for_page(w) &&
           (a->entrances[WORK_REPORT][0].waiting == 0 ||
            loop_now_ms(w->loop) >= a->large_page_ms + a->lines.period_ms);
}

static bool ticket_may_start(const struct ticket *t)
{
    struct running *running = &t->entrance->running;
    const struct pg_lane *lane = work_lane(t->w, t->work);
    uint64_t now = loop_now_ms(t->w->loop);
    enum work_pace pace = work_rules(t->work)->pace;
    if (t->work == WORK_LARGE_FETCH && !large_fetch_may_start(t->w))
        return false;
    if (t->work == WORK_LARGE_PAGE)
        return large_page_may_start(t->w);
    /* An outage is no overload: pushes go to the spool, and the rest waits in its lane. */
    if (pg_lane_in_outage(lane))
        return true;
    /* Requests that are slow although their lane has room wait for a lock or another process.
     * Acks that are stuck in their lane must not stop those that go through the flusher, and
     * renewals get their turns in that lane however busy it is. */
    if (pg_lane_has_idle(lane) || ticket_settles(t))
        running_forget_old(running, now);
    if (running_is_stuck(running, t->tenant))
        return false;
    if (running->units == 0) /* others may keep the lane busy for ever */
        return true;
    if (pace == PACE_SLOW)
        return pg_lane_queued(lane) + running->arriving == 0;
    return running_has_room(running, now) &&
           (pace == PACE_FUSED ||
            pg_lane_keeps_up(lane, work_rules(t->work)->line, running->arriving));
}

static struct ticket *ticket_from_line(struct line_place *place)
{
    struct ticket *t = TABLE_OWNER(place, struct ticket, place);
    admission_note_wait(t->w, place->since_ms);
    t->waiting = false;
    t->entrance->waiting--;
    atomic_fetch_sub(&t->w->slot.counters->admission_waiting, 1);
    return t;
}

size_t admission_running(const struct worker *w)
{
    size_t units = 0;
    for (enum work work = 0; work < WORK_KINDS; work++) {
        const struct entrance *entrances = w->admission->entrances[work];
        units += entrances[0].running.units + entrances[1].running.units;
    }
    return units;
}

void admission_note_wait(struct worker *w, uint64_t since_ms)
{
    if (loop_now_ms(w->loop) - since_ms > (uint64_t)w->settings.admit_wait_ms / 4)
        w->admission->is_strained = true;
}

bool admission_take_strain(struct worker *w)
{
    bool is_strained = w->admission->is_strained;
    w->admission->is_strained = false;
    return is_strained;
}

static bool place_may_start(struct line_place *place)
{
    return ticket_may_start(TABLE_OWNER(place, struct ticket, place));
}

static bool place_stalled(struct line_place *place)
{
    const struct ticket *t = TABLE_OWNER(place, struct ticket, place);
    return work_rules(t->work)->kind == CLASS_PRODUCING &&
           running_is_stalled(&t->entrance->running, t->tenant, loop_now_ms(t->w->loop));
}

static void place_start(struct line_place *place)
{
    ticket_start(ticket_from_line(place));
}

static void place_refuse(struct line_place *place)
{
    ticket_refuse(ticket_from_line(place), REFUSED_BACKLOG);
}

/* Acks and releases relieve the broker, so they are carried out for a client that has left too. */
static void ticket_client_left(struct request *r)
{
    struct ticket *t = ticket_of(r);
    if (ticket_settles(t))
        return;
    t->left = true;
    if (t->waiting) {
        refusals_add(t->w->shm, work_rules(t->work)->kind, REFUSED_CLIENT_LEFT);
        request_drop(r);
    } else if (t->call != NULL) {
        pg_call_withdraw(t->call, work_rules(t->work)->reads);
    }
}

static uint64_t ticket_line(const struct ticket *t)
{
    struct request_route route = request_route(t->r);
    const uint64_t key[] = {t->tenant, (uintptr_t)t->entrance, (uintptr_t)route.method,
                            (uintptr_t)route.path, t->resumed};
    return table_hash((struct slice){(const char *)key, sizeof key}, (struct slice){0});
}

/* nginx stores the bodies that wait, so a flood of large ones is cut off before a period has
 * passed. */
static size_t ticket_most_places(const struct ticket *t)
{
    uint64_t bytes = ((uint64_t)t->w->settings.max_memory_mb << 20) / 4;
    uint64_t places = bytes / (t->bytes + 1);
    return places > LINES_SPARE_PLACES ? (size_t)places : LINES_SPARE_PLACES;
}

static void ticket_wait(struct ticket *t)
{
    if (!lines_join(&t->w->admission->lines, &t->place, ticket_line(t),
                    t->resumed || work_rules(t->work)->patient, ticket_most_places(t))) {
        t->w->admission->is_strained = true;
        if (!t->sent_back) /* nginx would take the tenant's small bodies for this line's */
            shedding_note(t->w->admission->shedding, t->r);
        ticket_refuse(t, REFUSED_BACKLOG);
        return;
    }
    t->waiting = true;
    t->entrance->waiting++;
    WORKER_COUNT(t->w, admission_waiting, 1);
    request_on_leave(t->r, ticket_client_left);
}

static void ticket_queue(struct ticket *t)
{
    if (t->entrance->waiting == 0 && ticket_may_start(t)) {
        lines_pass(&t->w->admission->lines, ticket_line(t));
        ticket_start(t);
    } else {
        ticket_wait(t);
    }
}

static bool ticket_charge(struct ticket *t)
{
    int64_t limit = t->w->settings.tenant_rate_limit;
    if (limit == 0 || t->charged)
        return true;
    t->charged = true;
    return rates_take(t->w->shm, t->tenant, (struct rate){limit, 1}, 1, clock_mono_us()) == 0;
}

static void ticket_enter(struct ticket *t, enum work work, void (*start)(struct request *r))
{
    t->work = work;
    t->start = start;
    t->entrance = ticket_entrance(t);
    if (!ticket_settles(t) && work != WORK_WATCH && !ticket_charge(t))
        ticket_refuse(t, REFUSED_TENANT_RATE);
    else if (work_rules(work)->pace == PACE_FREE)
        start(t->r);
    else
        ticket_queue(t);
}

void admission_enter(struct worker *w, struct request *r, enum work work, const struct uuid *tenant)
{
    struct ticket *t = arena_alloc(request_arena(r), sizeof *t);
    struct slice id = {(const char *)tenant->bytes, sizeof tenant->bytes};
    *t = (struct ticket){.w = w, .r = r, .tenant = table_hash(id, (struct slice){0})};
    t->bytes = request_head(r)->content_length;
    w->drain.has_served |= work != WORK_WATCH;
    request_set_ticket(r, t);
    request_set_tenant(r, t->tenant);
    ticket_enter(t, work, request_admit);
}

void admission_arrived(struct request *r)
{
    struct ticket *t = ticket_of(r);
    runner_arrived(&t->runner);
    lines_stir(&t->w->admission->lines);
}

void admission_change(struct request *r, enum work work, void (*start)(struct request *r))
{
    admission_rest(r);
    ticket_of(r)->resumed = false;
    ticket_enter(ticket_of(r), work, start);
}

/* True: the ticket needs more units than it had, and has stopped running. */
static bool ticket_outgrows(struct ticket *t, uint64_t bytes)
{
    if (running_units(bytes) <= running_units(t->bytes))
        return false;
    runner_cancel(&t->runner);
    t->bytes = bytes;
    t->entrance = ticket_entrance(t);
    t->start = t->w->admission->dispatch;
    return true;
}

bool admission_expand(struct request *r, uint64_t bytes)
{
    struct ticket *t = ticket_of(r);
    const struct entrance *passed = t->entrance;
    if (!ticket_outgrows(t, bytes))
        return true;
    bool had_turn = t->entrance == passed;
    if (!(had_turn || t->entrance->waiting == 0) || !ticket_may_start(t)) {
        t->sent_back = true;
        ticket_wait(t);
        return false;
    }
    if (!had_turn)
        lines_pass(&t->w->admission->lines, ticket_line(t));
    ticket_run(t);
    return true;
}

void admission_recount(struct request *r, uint64_t bytes)
{
    if (ticket_outgrows(ticket_of(r), bytes))
        ticket_run(ticket_of(r));
}

bool admission_dispatched_before(const struct request *r)
{
    return ticket_of(r)->sent_back;
}

void admission_refuse(struct request *r)
{
    admission_set_reason(r, REFUSED_BACKLOG);
    request_answer_overloaded(r);
}

const char *admission_charge(struct request *r)
{
    if (ticket_charge(ticket_of(r)))
        return NULL;
    admission_set_reason(r, REFUSED_TENANT_RATE);
    return rate_limited;
}

void admission_part_refused(struct request *r, enum work part)
{
    struct ticket *t = ticket_of(r);
    refusals_add(t->w->shm, work_rules(part)->kind, t->refused ? t->reason : REFUSED_MEMORY);
    t->refused = false;
}

uint64_t admission_deadline_ms(const struct request *r)
{
    const struct worker *w = ticket_of(r)->w;
    uint64_t timeout_ms = (uint64_t)w->settings.request_timeout_ms;
    uint64_t deadline_ms = request_head(r)->received_us / 1000 + timeout_ms;
    uint64_t earliest_ms = loop_now_ms(w->loop) + timeout_ms / 2;
    return deadline_ms > earliest_ms ? deadline_ms : earliest_ms;
}

void admission_call_init(struct request *r, struct pg_call *call)
{
    struct ticket *t = ticket_of(r);
    work_call_init(t->w, t->work, call, admission_deadline_ms(r));
    call->job.scope = scope_text(scope_of(r));
    t->call = call;
    request_on_leave(r, ticket_client_left);
}

bool admission_client_left(struct request *r)
{
    if (!ticket_of(r)->left)
        request_on_leave(r, ticket_client_left);
    return ticket_of(r)->left;
}

void admission_set_reason(struct request *r, enum refusal_reason reason)
{
    if (ticket_of(r)->refused && reason == REFUSED_BACKLOG) /* an exact reason is known */
        return;
    ticket_of(r)->refused = true;
    ticket_of(r)->reason = reason;
}

bool admission_poll(struct request *r)
{
    struct ticket *t = ticket_of(r);
    int64_t limit = t->w->settings.tenant_max_polls;
    if (limit == 0 || t->polls)
        return true;
    t->polls = tenant_add_poll(&t->w->slot, t->tenant, (uint64_t)limit);
    if (t->polls)
        return true;
    ticket_refuse(t, REFUSED_TENANT_POLLS);
    return false;
}

bool admission_keep(struct request *r, size_t bytes)
{
    struct ticket *t = ticket_of(r);
    t->keeps = t->keeps ||
               kept_memory_take(t->w->server, t->tenant, request_arena(r)->bytes + bytes, &t->kept);
    if (!t->keeps)
        admission_set_reason(r, REFUSED_MEMORY);
    return t->keeps;
}

uint64_t admission_tenant(const struct request *r)
{
    return ticket_of(r)->tenant;
}

enum work admission_work(const struct request *r)
{
    return ticket_of(r)->work;
}

bool admission_is_waiting(const struct request *r)
{
    return ticket_of(r)->waiting;
}

void admission_rest(struct request *r)
{
    struct ticket *t = ticket_of(r);
    if (t->work == WORK_LARGE_PAGE)
        t->w->admission->large_page_ms = loop_now_ms(t->w->loop);
    runner_finished(&t->runner, loop_now_ms(t->w->loop));
    lines_stir(&t->w->admission->lines);
}

void admission_resume(struct request *r, void (*start)(struct request *r))
{
    struct ticket *t = ticket_of(r);
    t->resumed = true;
    t->start = start;
    ticket_queue(t);
}

/* Handlers refuse too, after a request was admitted. */
static enum refusal_reason answer_reason(int status, struct slice body)
{
    static const char full[] = "\"code\":\"queue_full\"";
    if (status == 507)
        return REFUSED_STORAGE_FULL;
    return memmem(body.p, body.n, full, sizeof full - 1) != NULL ? REFUSED_QUEUE_FULL
                                                                 : REFUSED_MEMORY;
}

static void ticket_release(struct ticket *t)
{
    if (t->waiting)
        lines_leave(&ticket_from_line(&t->place)->place);
    admission_rest(t->r);
    if (t->polls)
        tenant_remove_poll(&t->w->slot, t->tenant);
    t->polls = t->keeps = false;
    t->call = NULL;
    kept_memory_release(&t->kept);
}

int admission_answered(struct request *r, int status, struct slice body)
{
    struct ticket *t = ticket_of(r);
    if (t == NULL)
        return status;
    enum request_class kind = work_rules(t->work)->kind;
    bool withdrawn = status >= 500 && (t->reason == REFUSED_CLIENT_LEFT ||
                                       (t->call != NULL && t->call->job.withdrawn));
    if (!t->refused)
        running_note_answer(&t->entrance->running, t->tenant, loop_now_ms(t->w->loop));
    ticket_release(t);
    if (withdrawn)
        refusals_add(t->w->shm, kind, REFUSED_CLIENT_LEFT);
    else if (status == 429 || status == 507)
        refusals_add(t->w->shm, kind, t->refused ? t->reason : answer_reason(status, body));
    return withdrawn ? STATUS_CLIENT_LEFT : status;
}

void admission_ended(struct request *r, void *)
{
    if (ticket_of(r) != NULL)
        ticket_release(ticket_of(r));
}

void admission_start(struct worker *w, void (*dispatch)(struct request *r))
{
    const struct settings *s = &w->settings;
    struct admission *a = w->admission = mem_zalloc(sizeof *a);
    int64_t patience_ms =
        s->admit_hold_ms < s->request_timeout_ms ? s->admit_hold_ms : s->request_timeout_ms;
    int64_t period_ms = s->admit_wait_ms < patience_ms ? s->admit_wait_ms : patience_ms;
    a->lines =
        (struct lines){.loop = w->loop,
                       .period_ms = (uint64_t)period_ms,
                       .patience_ms = {(uint64_t)patience_ms, (uint64_t)s->request_timeout_ms},
                       .may_start = place_may_start,
                       .stalled = place_stalled,
                       .start = place_start,
                       .refuse = place_refuse};
    lines_open(&a->lines);
    a->dispatch = dispatch;
    a->shedding = shedding_new(w);
    for (size_t work = 0; work < WORK_KINDS; work++)
        for (size_t large = 0; large < 2; large++)
            running_init(&a->entrances[work][large].running, a->lines.period_ms / 2);
}
