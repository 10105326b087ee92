/* The limits on the bytes of pops. docs/operations.md states the memory that follows from them. */
#include "worker/pop/pop_size.h"

#include "worker/admission/answer_room.h"

enum {
    SIZE_STATEMENT = 16 << 20, /* of all answers of a statement, except in the large line */
    SIZE_CROWD = 256 << 20,    /* shared by the calls of the large line */
    ROOM_LOOK_MS = 10,
};

int32_t pop_size_most(const struct worker *w, size_t calls)
{
    int32_t share = (int32_t)(SIZE_STATEMENT / calls), most = answer_room_most(w);
    return share < most ? share : most;
}

int32_t pop_size_cut(const struct pop_engine *engine)
{
    size_t share = SIZE_CROWD / (engine->large.calls + 1);
    return share > ANSWER_LARGE_BYTES ? (int32_t)share : ANSWER_LARGE_BYTES;
}

bool pop_size_fits(const struct pop_call *call, size_t calls, size_t *largest)
{
    if (call->bytes > *largest)
        *largest = call->bytes;
    return calls == 0 || *largest * (calls + 1) <= SIZE_STATEMENT;
}

bool pop_size_declined(const PGresult *r, int row)
{
    return !pg_is_null(r, row, POP_TAKE) && pg_get_int4(r, row, POP_TAKE) < 0;
}

void pop_size_defer(struct pop_call *call, const PGresult *r, int row, struct pop_line *line)
{
    struct worker *w = call->w;
    call->bytes = (size_t)-pg_get_int4(r, row, POP_TAKE);
    call->looked = false; /* so a poll with a short timeout still gets its claim */
    /* A pop without wait has a short deadline, which is meant for a database that is away. */
    uint64_t patient_ms = call->started_ms + (uint64_t)w->settings.request_timeout_ms;
    if (!call->wait && call->deadline_ms < patient_ms)
        call->deadline_ms = patient_ms;
    loop_timer_set(w->loop, &call->deadline_timer, call->deadline_ms);
    if (call->bytes > (size_t)answer_room_most(w))
        pop_call_queue(call, &w->pop->large, false);
    else
        pop_call_queue(call, line, true);
    if (call->r == NULL || (call->wait && w->stopping))
        pop_call_answer_empty(call);
}

static void size_look_again(struct loop_timer *timer)
{
    pop_lines_wake(TABLE_OWNER(timer, struct pop_engine, room_timer));
}

bool pop_size_has_room(struct pop_engine *engine)
{
    struct worker *w = engine->w;
    unsigned running = engine->large.fuse.in_flight;
    if (running > 0 && running >= w->settings.pop_connections / 2)
        return false; /* the end of a statement queues the task */
    if (answer_room_for_large(w))
        return true;
    engine->room_timer.fire = size_look_again;
    if (!loop_timer_armed(&engine->room_timer))
        loop_timer_set(w->loop, &engine->room_timer, loop_now_ms(w->loop) + ROOM_LOOK_MS);
    return false;
}
