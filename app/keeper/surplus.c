/* A round has two statements: one hands out the segments, and the next takes their parts. */
#include "keeper/surplus.h"

#include "base/arena.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <stdlib.h>

/* A slice is empty where SQL has NULL. */
struct split {
    struct uuid source_id, partition_id;
    int64_t before;
    struct slice digest, head, rest;
};

struct surplus {
    struct keeper *keeper;
    struct pg_periodic periodic;
    struct segment_unpacker *unpacker;
    struct arena arena; /* has the splits, from the first statement's end to that of the second */
    struct split *splits;
    size_t count;
};

PG_STATEMENT(read_statement, "surplus_segments",
             "select source_id, partition_id, before, frames, digest, blob"
             " from queen.log_surplus_segments_v1()");
enum { READ_SOURCE, READ_PARTITION, READ_BEFORE, READ_FRAMES, READ_DIGEST, READ_BLOB };

PG_STATEMENT(cut_statement, "surplus_cut",
             "select queen.log_surplus_cut_v1($1, $2, $3, $4, $5, $6)", PG_UUID_ARRAY,
             PG_UUID_ARRAY, PG_INT8_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY);

#define FAILURE "cannot delete the messages beyond retentionKeepLast"

static uint64_t surplus_pause(const struct surplus *surplus)
{
    return pg_periodic_every(&surplus->periodic,
                             (uint64_t)surplus->keeper->settings.retention_interval_ms);
}

static void cut_build(struct pg_job *job, struct pg_params *params)
{
    const struct surplus *surplus = TABLE_OWNER(job, struct surplus, periodic.job);
    const struct split *splits = surplus->splits;
    size_t count = surplus->count;
    PG_ARRAY(params, PG_UUID, count, &splits[i].source_id);
    PG_ARRAY_IF(params, PG_UUID, count, splits[i].digest.n > 0, &splits[i].partition_id);
    PG_ARRAY_IF(params, PG_INT8, count, splits[i].digest.n > 0, splits[i].before);
    PG_ARRAY_IF(params, PG_BYTEA, count, splits[i].digest.n > 0, splits[i].digest);
    PG_ARRAY_IF(params, PG_BYTEA, count, splits[i].rest.n > 0, splits[i].head);
    PG_ARRAY_IF(params, PG_BYTEA, count, splits[i].rest.n > 0, splits[i].rest);
}

static uint64_t cut_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct surplus *surplus = TABLE_OWNER(job, struct surplus, periodic.job);
    arena_free(&surplus->arena);
    bool has_advanced = outcome->status == PG_DONE && pg_get_int8(outcome->result, 0, 0) > 0;
    return has_advanced ? 0 : surplus_pause(surplus);
}

static struct split split_of_row(struct surplus *surplus, const PGresult *r, int row)
{
    struct split split = {.source_id = pg_get_uuid(r, row, READ_SOURCE)};
    struct buf head = {0}, rest = {0};
    struct err err = {"it has too few frames"};
    if (pg_is_null(r, row, READ_BLOB))
        return split;
    split.partition_id = pg_get_uuid(r, row, READ_PARTITION);
    split.before = pg_get_int8(r, row, READ_BEFORE);
    split.digest = arena_copy(&surplus->arena, pg_get_bytes(r, row, READ_DIGEST));
    if (segment_split(surplus->keeper->store.packer, surplus->unpacker,
                      pg_get_bytes(r, row, READ_BLOB), pg_get_int8(r, row, READ_FRAMES), &head,
                      &rest, &err) &&
        rest.n > 0) {
        split.head = arena_copy(&surplus->arena, buf_slice(&head));
        split.rest = arena_copy(&surplus->arena, buf_slice(&rest));
    } else {
        logger_error("upkeep", "retentionKeepLast keeps a damaged segment whole: %s", err.text);
    }
    buf_free(&head);
    buf_free(&rest);
    return split;
}

static uint64_t read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    static const struct pg_step cut_step = {&cut_statement, cut_build, cut_done, FAILURE};
    struct surplus *surplus = TABLE_OWNER(job, struct surplus, periodic.job);
    if (outcome->status != PG_DONE || PQntuples(outcome->result) == 0)
        return surplus_pause(surplus);
    surplus->count = (size_t)PQntuples(outcome->result);
    surplus->splits = arena_zarray(&surplus->arena, surplus->count, sizeof *surplus->splits);
    for (size_t i = 0; i < surplus->count; i++)
        surplus->splits[i] = split_of_row(surplus, outcome->result, (int)i);
    return pg_periodic_continue(&surplus->periodic, &cut_step);
}

struct surplus *surplus_new(struct keeper *keeper)
{
    static const struct pg_step read_step = {&read_statement, NULL, read_done, FAILURE};
    struct surplus *surplus = mem_zalloc(sizeof *surplus);
    surplus->keeper = keeper;
    surplus->unpacker = segment_unpacker_new();
    surplus->periodic = (struct pg_periodic){.first = &read_step, .component = "upkeep"};
    pg_periodic_start(&surplus->periodic, keeper->loop, keeper->lane);
    return surplus;
}

void surplus_free(struct surplus *surplus)
{
    pg_periodic_stop(&surplus->periodic);
    segment_unpacker_free(surplus->unpacker);
    arena_free(&surplus->arena);
    free(surplus);
}
