/* The limits on the bytes of pops. worker/admission/README.md states the memory that follows. */
#include "worker/pop/claim/pop_size.h"

#include "worker/admission/answer_room.h"
#include "worker/pop/claim/pop_line.h"
#include "worker/pop/deliver/pop_rows.h"

enum {
    SIZE_STATEMENT = 16 << 20,   /* of all answers of a statement, except in the large line */
    SIZE_LARGE_LINE = 256 << 20, /* shared by the calls of the large line */
    ROOM_RECHECK_MS = 10,
};

int32_t pop_size_most(const struct worker *w, size_t calls)
{
    int32_t share = (int32_t)(SIZE_STATEMENT / calls), most = answer_room_most(w);
    return share < most ? share : most;
}

int32_t pop_size_cut(const struct pop_engine *engine)
{
    size_t share = SIZE_LARGE_LINE / (pop_line_of(engine, POP_LINE_LARGE)->calls + 1);
    return share > ANSWER_LARGE_BYTES ? (int32_t)share : ANSWER_LARGE_BYTES;
}

bool pop_size_fits(const struct pop_call *call, size_t calls, size_t *largest)
{
    if (call->attempt.answer_bytes > *largest)
        *largest = call->attempt.answer_bytes;
    return calls == 0 || *largest * (calls + 1) <= SIZE_STATEMENT;
}

bool pop_size_declined(const PGresult *r, int row)
{
    return !pg_is_null(r, row, POP_TAKE) && pg_get_int4(r, row, POP_TAKE) < 0;
}

struct pop_claim pop_size_too_large(const PGresult *r, int row)
{
    return (struct pop_claim){.status = CLAIM_TOO_LARGE,
                              .answer_bytes = (size_t)-pg_get_int4(r, row, POP_TAKE)};
}

bool pop_size_has_room(struct pop_engine *engine)
{
    struct worker *w = engine->w;
    unsigned running = pop_line_of(engine, POP_LINE_LARGE)->pacer.in_flight;
    if (running > 0 && running >= w->settings.pop_connections / 2)
        return false; /* the end of a statement queues the task */
    if (answer_room_for_large(w))
        return true;
    if (!loop_timer_armed(&engine->lines->room_timer))
        loop_timer_set(w->loop, &engine->lines->room_timer, loop_now_ms(w->loop) + ROOM_RECHECK_MS);
    return false;
}
