/* A duplicate is answered with the id of its original. This reads those ids from the log: each
 * segment once, and a few in a statement. The id of a delayed original comes from its timer. */
#include "worker/append/push_steps.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/core/observe.h"

#include <stdlib.h>

struct push_original {
    struct push_item *item;
    int64_t offset;
};

struct push_originals {
    struct pg_call pg;
    struct worker *w;
    struct uuid partition_id;
    size_t count;                   /* entries whose original is in the log */
    size_t waiting;                 /* entries after those, whose original is a timer */
    size_t from;                    /* the first entry of the next statement */
    struct push_original entries[]; /* push_originals_read() sorts them by offset */
};

PG_STATEMENT(originals_statement, "originals",
             "select base_offset, blob, created_at from queen.log_segments_between_v1($1, $2, $3)",
             PG_UUID, PG_INT8_ARRAY, PG_INT8_ARRAY);
enum { ORIGINALS_BASE, ORIGINALS_BLOB, ORIGINALS_CREATED };

PG_STATEMENT(waiting_statement, "originals_waiting",
             "select item, message_id from queen.log_timers_waiting_v1($1, $2, $3)", PG_TEXT,
             PG_TEXT, PG_BYTEA);
enum { WAITING_ITEM, WAITING_ID };

static int original_compare(const void *a, const void *b)
{
    const struct push_original *x = a, *y = b;
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

/* Whether entry `i` is the first (step -1) or last (step 1) of a run of consecutive offsets. */
static bool is_edge(const struct push_originals *o, size_t i, int step)
{
    size_t next = step > 0 ? i + 1 : i - 1;
    return (step < 0 && i == o->from) || next >= o->count ||
           o->entries[next].offset != o->entries[i].offset + step;
}

static void originals_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_originals *o = TABLE_OWNER(job, struct push_originals, pg.job);
    pg_param_uuid(params, &o->partition_id);
    for (int step = -1; step <= 1; step += 2) {
        pg_array_begin(params, PG_INT8);
        for (size_t i = o->from; i < o->count; i++)
            if (is_edge(o, i, step))
                pg_array_int8(params, o->entries[i].offset);
        pg_array_end(params);
    }
}

/* Sets the ids of the entries from `next` on that the segment holds. Returns the next entry. */
static size_t segment_ids(struct push_originals *o, size_t next, int64_t base, struct slice blob,
                          int64_t created_us)
{
    struct frame frame;
    struct err err;
    struct segment_iter it;
    if (!segment_open(o->w->unpacker, blob, &it, &err)) {
        observe_damage(o->w, (struct observed_segment){&o->partition_id, .offset = base}, err.text);
        return next;
    }
    for (int64_t offset = base; next < o->count && segment_next(&it, &frame); offset++) {
        while (next < o->count && o->entries[next].offset < offset)
            next++; /* its segment is gone */
        if (next < o->count && o->entries[next].offset == offset) {
            struct push_item *item = o->entries[next++].item;
            item->message.id = frame.message_id;
            item->stamp = (struct push_stamp){o->partition_id, created_us};
        }
    }
    return next;
}

static void originals_settle(struct push_originals *o)
{
    for (size_t i = 0; i < o->count + o->waiting; i++)
        push_items_settle(&o->entries[i].item, 1, (struct push_verdict){.status = PUSH_DUPLICATE});
    free(o);
}

static void waiting_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_originals *o = TABLE_OWNER(job, struct push_originals, pg.job);
    const struct push_original *first = &o->entries[o->count];
    struct buf hashes = {0};
    for (size_t i = 0; i < o->waiting; i++)
        buf_put(&hashes, first[i].item->message.hash.bytes, TXN_HASH_SIZE);
    pg_param_text(params, first->item->queue);
    pg_param_text(params, first->item->partition);
    pg_param_bytea(params, buf_slice(&hashes));
    buf_free(&hashes);
}

static void waiting_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_originals *o = TABLE_OWNER(job, struct push_originals, pg.job);
    for (int row = 0; outcome->status == PG_DONE && row < PQntuples(outcome->result); row++) {
        size_t i = (size_t)pg_get_int4(outcome->result, row, WAITING_ITEM);
        if (i < o->waiting)
            o->entries[o->count + i].item->message.id =
                pg_get_uuid(outcome->result, row, WAITING_ID);
    }
    originals_settle(o);
}

static void originals_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_originals *o = TABLE_OWNER(job, struct push_originals, pg.job);
    if (outcome->status != PG_DONE)
        logger_warn("push", "cannot read the originals of %zu duplicates: %s", o->count,
                    outcome->text);
    size_t next = o->from;
    for (int row = 0; outcome->status == PG_DONE && row < PQntuples(outcome->result); row++)
        next = segment_ids(o, next, pg_get_int8(outcome->result, row, ORIGINALS_BASE),
                           pg_get_bytes(outcome->result, row, ORIGINALS_BLOB),
                           pg_get_time_us(outcome->result, row, ORIGINALS_CREATED));
    if (next > o->from && next < o->count) {
        o->from = next;
        pg_call_run(&o->pg, &originals_statement, originals_build, originals_done);
    } else if (o->waiting > 0) {
        pg_call_run(&o->pg, &waiting_statement, waiting_build, waiting_done);
    } else {
        originals_settle(o);
    }
}

struct push_originals *push_originals_new(struct worker *w, const struct uuid *partition_id,
                                          size_t max)
{
    struct push_originals *o = mem_zalloc(sizeof *o + max * sizeof o->entries[0]);
    o->w = w;
    o->partition_id = *partition_id;
    return o;
}

void push_originals_add(struct push_originals *o, struct push_item *item, int64_t offset)
{
    push_item_locate(item, offset);
    o->entries[o->count++] = (struct push_original){item, offset};
}

void push_originals_read(struct push_originals *o)
{
    qsort(o->entries, o->count, sizeof o->entries[0], original_compare);
    /* The id stays zero if the original's segment is gone or unreadable. */
    for (size_t i = 0; i < o->count; i++)
        o->entries[i].item->message.id = (struct uuid){{0}};
    pg_call_init(&o->pg, o->w->loop, o->w->streams_lane, o->entries[0].item->request->deadline_ms);
    for (; o->count > 0 && o->entries[o->count - 1].offset == STORE_OFFSET_WAITING; o->count--)
        o->waiting++;
    if (o->count > 0)
        pg_call_run(&o->pg, &originals_statement, originals_build, originals_done);
    else
        pg_call_run(&o->pg, &waiting_statement, waiting_build, waiting_done);
}
