/* The limits on the bytes of pops. docs/operations.md states the memory that follows from them. */
#include "worker/pop/pop_size.h"

enum {
    SIZE_STATEMENT = 16 << 20, /* of all answers of a statement, except in the large line */
    SIZE_LARGE = 4 << 20,      /* a larger answer is claimed in the large line */
    SIZE_CROWD = 256 << 20,    /* shared by the calls of the large line */
    SIZE_SMALL = 64 << 10,     /* written to nginx at once, so the worker does not hold it */
    /* While the worker holds so many bytes of answers ... */
    HELD_STOPS_LARGE = 128 << 20, /* ... the large line waits */
    HELD_STOPS_ALL = 256 << 20,   /* ... all but small answers wait in that line */
    ROOM_LOOK_MS = 10,
};

static size_t size_held(const struct worker *w)
{
    return fcgi_server_answer_bytes(w->server);
}

int32_t pop_size_most(const struct worker *w, size_t calls)
{
    if (size_held(w) >= HELD_STOPS_ALL)
        return SIZE_SMALL;
    return calls > SIZE_STATEMENT / SIZE_LARGE ? (int32_t)(SIZE_STATEMENT / calls) : SIZE_LARGE;
}

int32_t pop_size_cut(const struct pop_engine *engine)
{
    size_t share = SIZE_CROWD / (engine->large.calls + 1);
    return share > SIZE_LARGE ? (int32_t)share : SIZE_LARGE;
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
    if (call->bytes > (size_t)pop_size_most(w, 1))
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
    if (size_held(w) < HELD_STOPS_LARGE)
        return true;
    engine->room_timer.fire = size_look_again;
    if (!loop_timer_armed(&engine->room_timer))
        loop_timer_set(w->loop, &engine->room_timer, loop_now_ms(w->loop) + ROOM_LOOK_MS);
    return false;
}

void pop_size_spare_disk(const struct pop_call *call, size_t bytes)
{
    /* The worker then holds the answer until the client has read it. Slow readers may stop the
     * large line that way, but cannot reach HELD_STOPS_ALL. */
    if (call->w->storage.space.full && bytes > SIZE_SMALL &&
        size_held(call->w) < HELD_STOPS_LARGE)
        request_add_header(call->r, "X-Accel-Buffering", SLICE_LITERAL("no"));
}
