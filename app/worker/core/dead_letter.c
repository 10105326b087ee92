/* Reads, binds, counts and logs a dead letter. */
#include "worker/core/dead_letter.h"

#include "worker/core/observe.h"

void dead_letter_copy(struct dead_letter *letter, struct arena *arena, const struct frame *frame)
{
    letter->readable = true;
    letter->message_id = frame->message_id;
    letter->transaction_id = arena_copy(arena, frame->transaction_id);
    letter->payload = arena_copy(arena, frame->payload);
}

static void dead_letter_report_damage(const struct dead_letter *letter, struct worker *w,
                                      const char *cause)
{
    observe_damage(w, (struct observed_segment){&letter->partition_id, .offset = letter->offset},
                   cause);
}

void dead_letter_read(struct dead_letter *letter, struct worker *w, struct arena *arena,
                      struct slice blob, int64_t base_offset)
{
    struct frame frame;
    struct err err;
    if (segment_read_frame(w->unpacker, blob, letter->offset - base_offset, &frame, &err))
        dead_letter_copy(letter, arena, &frame);
    else
        dead_letter_report_damage(letter, w, err.text);
}

void dead_letter_read_next(struct dead_letter *letter, struct worker *w, struct arena *arena,
                           struct segment_iter *segment, struct slice blob, int64_t base_offset)
{
    struct err err;
    if (blob.n > 0 && !segment_open(w->unpacker, blob, segment, &err)) {
        dead_letter_report_damage(letter, w, err.text);
        return;
    }
    struct segment_iter it = *segment;
    struct frame frame;
    for (int64_t offset = base_offset; segment_next(&it, &frame); offset++) {
        if (offset == letter->offset) {
            dead_letter_copy(letter, arena, &frame);
            return;
        }
    }
    dead_letter_report_damage(letter, w, "it lacks this message");
}

void dead_letter_bind(const struct dead_letter *letter, struct pg_params *params)
{
    pg_param_uuid(params, &letter->partition_id);
    pg_param_text(params, letter->group);
    pg_param_int8(params, letter->offset);
    if (letter->readable) {
        pg_param_uuid(params, &letter->message_id);
        pg_param_bytea(params, letter->transaction_id);
        pg_param_bytea(params, letter->payload);
    } else {
        pg_param_null(params);
        if (letter->transaction_id.p != NULL)
            pg_param_bytea(params, letter->transaction_id);
        else
            pg_param_null(params);
        pg_param_null(params);
    }
    pg_param_text(params, letter->reason);
}

void dead_letter_filed(const struct dead_letter *letter, uint64_t count, struct worker *w,
                       struct request *r)
{
    WORKER_COUNT(w, ack_dead_letters, count);
    observe_message(w, r, "message dead-lettered",
                    (struct observed_message){&letter->partition_id, letter->group,
                                              letter->transaction_id, letter->reason});
}
