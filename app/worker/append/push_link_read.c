/* Sorts links by the message that they name, so that each segment is unpacked once. */
#include "worker/append/push_link_read.h"

#include "pg/result.h"
#include "worker/core/observe.h"

#include <stdlib.h>

enum { STEP_LINKS = 1000 };

PG_STATEMENT(read_statement, "link_sources",
             "select base_offset, blob from queen.link_sources_v1($1, $2, $3, $4, $5)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_BOOL);
enum { READ_BASE, READ_BLOB };

/* The segment that was opened last. Links come in the order of its frames. */
struct source_reader {
    struct segment_iter it;
    struct frame frame;
    int64_t index; /* of `frame` */
};

/* NULL if the message is gone or damaged. */
static const struct frame *source_read(struct source_reader *reader, struct worker *w,
                                       const PGresult *r, int row, const struct push_link *link)
{
    struct err err;
    int64_t offset = link->offset;
    if (pg_is_null(r, row, READ_BASE))
        return NULL;
    int64_t base = pg_get_int8(r, row, READ_BASE);
    if (!pg_is_null(r, row, READ_BLOB)) {
        reader->index = -1;
        if (!segment_open(w->unpacker, pg_get_bytes(r, row, READ_BLOB), &reader->it, &err))
            observe_damage(w,
                           (struct observed_segment){link->queue.n > 0 ? NULL : &link->partition_id,
                                                     base, scope_plain_name(link->queue),
                                                     link->partition},
                           err.text);
    } else if (offset - base < reader->index) { /* the same partition, by its id and then by name */
        reader->it.at = 0;
        reader->index = -1;
    }
    for (; reader->index < offset - base; reader->index++)
        if (!segment_next(&reader->it, &reader->frame))
            return NULL;
    return &reader->frame;
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_links *links = TABLE_OWNER(job, struct push_links, pg.job);
    struct push_link *const *step = links->sorted + links->read;
    size_t left = links->wanted - links->read, count = left < STEP_LINKS ? left : STEP_LINKS;
    PG_ARRAY(params, PG_UUID, count, &step[i]->partition_id);
    PG_ARRAY_IF(params, PG_TEXT, count, step[i]->queue.n > 0, step[i]->queue);
    PG_ARRAY_IF(params, PG_TEXT, count, step[i]->queue.n > 0, step[i]->partition);
    PG_ARRAY(params, PG_INT8, count, step[i]->offset);
    pg_param_bool(params, links->reads_targets);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_links *links = TABLE_OWNER(job, struct push_links, pg.job);
    struct source_reader reader = {0};
    enum push_links_result result = outcome->status == PG_DONE ? LINKS_READ : LINKS_FAILED;
    for (int row = 0; result == LINKS_READ && row < PQntuples(outcome->result); row++) {
        struct push_link *link = links->sorted[links->read++];
        const struct frame *stored = source_read(&reader, links->w, outcome->result, row, link);
        result = links->take(links, link, stored);
    }
    if (result == LINKS_READ && links->read < links->wanted)
        pg_call_run(&links->pg, &read_statement, read_build, read_done);
    else
        links->done(links, result, outcome);
}

/* Any order of partitions will do, so names compare by their hash. */
static int link_compare(const void *left, const void *right)
{
    const struct push_link *a = *(struct push_link *const *)left,
                           *b = *(struct push_link *const *)right;
    uint64_t a_name = table_hash(a->queue, a->partition),
             b_name = table_hash(b->queue, b->partition);
    int by_id = memcmp(&a->partition_id, &b->partition_id, sizeof a->partition_id);
    if (by_id != 0)
        return by_id;
    if (a_name != b_name)
        return a_name < b_name ? -1 : 1;
    if (a->offset != b->offset)
        return a->offset < b->offset ? -1 : 1;
    return (a->index > b->index) - (a->index < b->index);
}

void push_links_read_wanted(struct push_links *links)
{
    links->read = 0;
    qsort(links->sorted, links->wanted, sizeof(struct push_link *), link_compare);
    pg_call_run(&links->pg, &read_statement, read_build, read_done);
}
