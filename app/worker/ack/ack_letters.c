/* Reads the messages of some rows from their segments and files them, in bounded steps. */
#include "worker/ack/ack_letters.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_tokens.h"

#include <stdlib.h>

enum { LETTERS_STEP = 64 }; /* each may bring its own segment */

PG_STATEMENT(read_statement, "letters_read",
             "select ordinal, base_offset, blob from queen.job_segments_v1("
             "array_fill($1, array[cardinality($3)]), array_fill($2, array[cardinality($3)]), $3)",
             PG_UUID, PG_TEXT, PG_INT8_ARRAY);
enum { READ_ORDINAL, READ_BASE, READ_BLOB };

/* A row for each message that has a dead letter now, and whether this call has filed it. */
PG_STATEMENT(
    file_statement, "letters_file",
    "with filed as (select off from queen.job_dead_letters_v1($1, $2, $4, $3, $5, $6, $7, $8))"
    " select o.ord::int, o.off in (table filed) from unnest($3) with ordinality as o (off, ord)"
    " where o.off in (table filed) or queen.job_is_dead_v1($1, $2, o.off)",
    PG_UUID, PG_TEXT, PG_INT8_ARRAY, PG_TEXT, PG_UUID_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY,
    PG_TEXT_ARRAY);
enum { FILE_ORDINAL, FILE_NEW };

/* In the request's arena. */
struct filing {
    struct pg_call pg;
    struct ack_group *g;
    struct ack_item **items; /* those that are left, by offset */
    size_t count;
    struct dead_letter step[LETTERS_STEP];
    size_t step_count;
    struct arena arena; /* holds the step's messages */
};

static void filing_next(struct filing *f);

static void filing_fail(struct filing *f, const struct pg_outcome *outcome)
{
    enum ack_error error = ack_group_failure(f->g, &f->pg, outcome, ACK_DLQ_REJECTED);
    for (size_t i = 0; i < f->count; i++)
        f->items[i]->error = error;
    arena_free(&f->arena);
    ack_group_done(f->g);
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct filing *f = TABLE_OWNER(job, struct filing, pg.job);
    pg_param_uuid(params, &f->g->partition_id);
    pg_param_text(params, f->g->call->consumer_group);
    PG_ARRAY(params, PG_INT8, f->step_count, f->step[i].offset);
}

static void file_build(struct pg_job *job, struct pg_params *params)
{
    const struct filing *f = TABLE_OWNER(job, struct filing, pg.job);
    read_build(job, params);
    pg_param_text(params, f->g->lease_text);
    PG_ARRAY_IF(params, PG_UUID, f->step_count, f->step[i].readable, &f->step[i].message_id);
    PG_ARRAY(params, PG_BYTEA, f->step_count, f->step[i].transaction_id);
    PG_ARRAY_IF(params, PG_BYTEA, f->step_count, f->step[i].readable, f->step[i].payload);
    PG_ARRAY_IF(params, PG_TEXT, f->step_count, f->step[i].reason.n > 0, f->step[i].reason);
}

static void file_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct filing *f = TABLE_OWNER(job, struct filing, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        filing_fail(f, outcome);
        return;
    }
    const struct dead_letter *logged = NULL;
    uint64_t filed = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        size_t at = (size_t)pg_get_int4(r, row, FILE_ORDINAL) - 1;
        struct ack_item *item = f->items[at];
        item->lease_released = item->dlq = true;
        item->error = ACK_NO_ERROR;
        if ((pg_get_bool(r, row, FILE_NEW) || f->pg.unsettled) && filed++ == 0)
            logged = &f->step[at];
    }
    if (logged != NULL)
        dead_letter_filed(logged, filed, f->g->call->w, f->g->call->r);
    f->items += f->step_count;
    f->count -= f->step_count;
    f->pg.unsettled = false;
    arena_free(&f->arena);
    filing_next(f);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct filing *f = TABLE_OWNER(job, struct filing, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        filing_fail(f, outcome);
        return;
    }
    struct segment_iter segment = {0};
    for (int row = 0; row < PQntuples(r); row++)
        dead_letter_read_next(&f->step[pg_get_int4(r, row, READ_ORDINAL) - 1], f->g->call->w,
                              &f->arena, &segment, pg_get_bytes(r, row, READ_BLOB),
                              pg_get_int8(r, row, READ_BASE));
    f->pg.reads = false;
    pg_call_run(&f->pg, &file_statement, file_build, file_done);
}

static void filing_next(struct filing *f)
{
    if (f->count == 0) {
        ack_group_released(f->g, true);
        ack_group_done(f->g);
        return;
    }
    f->arena = (struct arena){0};
    f->step_count = f->count < LETTERS_STEP ? f->count : LETTERS_STEP;
    for (size_t i = 0; i < f->step_count; i++)
        f->step[i] = (struct dead_letter){.partition_id = f->items[i]->partition_id,
                                          .group = f->g->call->consumer_group,
                                          .reason = f->items[i]->reason,
                                          .offset = f->items[i]->offset,
                                          .transaction_id = f->items[i]->transaction_id};
    f->pg.reads = true;
    pg_call_run(&f->pg, &read_statement, read_build, read_done);
}

static int offset_compare(const void *left, const void *right)
{
    const struct ack_item *const *a = (const struct ack_item *const *)left;
    const struct ack_item *const *b = (const struct ack_item *const *)right;
    return ((*a)->offset > (*b)->offset) - ((*a)->offset < (*b)->offset);
}

void ack_letters_start(struct ack_group *g, struct ack_item **letters, size_t count)
{
    struct filing *f = arena_zarray(request_arena(g->call->r), 1, sizeof *f);
    qsort((void *)letters, count, sizeof *letters, offset_compare);
    for (size_t i = 0; i < count; i++) { /* until they are filed */
        letters[i]->lease_released = letters[i]->dlq = false;
        letters[i]->error = ACK_DLQ_REJECTED;
    }
    f->g = g;
    f->items = letters;
    f->count = count;
    pg_call_init(&f->pg, g->call->w->loop, g->pg.lane, g->pg.job.deadline_ms);
    f->pg.frees = true;
    f->pg.job.line = g->pg.job.line;
    filing_next(f);
}

static int key_compare(const void *left, const void *right)
{
    const struct ack_item *const *a = (const struct ack_item *const *)left;
    const struct ack_item *const *b = (const struct ack_item *const *)right;
    struct txn_hash keys[] = {ack_item_key(*a), ack_item_key(*b)};
    return txn_hash_compare(&keys[0], &keys[1]);
}

void ack_letters_start_listed(struct ack_group *g, struct json_value list)
{
    struct arena *arena = request_arena(g->call->r);
    struct ack_item **nacks = (struct ack_item **)arena_zarray(arena, g->count, sizeof *nacks);
    struct ack_item **letters = (struct ack_item **)arena_zarray(arena, g->count, sizeof *letters);
    size_t nack_count = 0, count = 0;
    for (size_t i = 0; i < g->count; i++)
        if (g->items[i]->status == ACK_FAILED || g->items[i]->status == ACK_DLQ)
            nacks[nack_count++] = g->items[i];
    qsort((void *)nacks, nack_count, sizeof *nacks, key_compare);

    struct json_value element, off, hex;
    const struct json_field fields[] = {{"off", &off}, {"hash", &hex}};
    for (struct json_iter it = json_iterate(list); json_next(&it, &element);) {
        struct ack_item wanted = {0};
        const struct ack_item *key = &wanted;
        if (!json_pick(element, fields, 2, NULL) || !json_int64(off, &wanted.offset) ||
            !ack_token_read(hex, &wanted.hash))
            die("job_dying_v1 names a message that cannot be read");
        struct ack_item **found = (struct ack_item **)bsearch(
            (const void *)&key, (const void *)nacks, nack_count, sizeof *nacks, key_compare);
        if (found == NULL || (*found)->offset >= 0) /* a repeat may name fewer messages */
            continue;
        (*found)->offset = wanted.offset;
        letters[count++] = *found;
    }
    ack_letters_start(g, letters, count);
}
