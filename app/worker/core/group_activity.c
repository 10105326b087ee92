/* One note for the pops and one for the acks of each group in each queue. An ack does not name its
 * queue, so its note has the last partition, from which SQL finds the queue. */
#include "worker/core/group_activity.h"

#include "base/table.h"
#include "log/job_id.h"
#include "pg/periodic.h"

#include <stdlib.h>

enum {
    IDLE_MS = 1000,
    INTERVAL_MS = 5000,
    NOTES_MAX_BYTES = 2 << 20, /* further groups are left out until the next interval */
};

struct note {
    struct table_node node;
    struct note *next;
    uint64_t at_ms;
    bool is_ack;
    struct uuid partition;     /* of an ack */
    struct slice queue, group; /* in `names`; only a pop has a queue */
    char names[];
};

struct group_activity {
    struct pg_periodic periodic;
    struct loop *loop;
    struct table table;
    struct note *notes; /* those in the table */
    size_t bytes;
    struct note *unsent; /* kept until PostgreSQL has them */
};

PG_STATEMENT(add_statement, "group_activity_add",
             "select queen.group_activity_add_v1($1, $2, $3, $4)", PG_TEXT_ARRAY, PG_TEXT_ARRAY,
             PG_UUID_ARRAY, PG_INT8_ARRAY);

/* Finds or makes the note with this hash, and sets its time. NULL: there is no room. */
static struct note *note_renew(struct group_activity *a, uint64_t hash, struct slice queue,
                               struct slice group)
{
    struct table_node *node = table_find(&a->table, hash, NULL);
    struct note *note;
    if (node != NULL) {
        note = TABLE_OWNER(node, struct note, node);
    } else if (a->bytes >= NOTES_MAX_BYTES) {
        return NULL;
    } else {
        size_t bytes = sizeof *note + queue.n + group.n;
        note = mem_zalloc(bytes);
        note->queue = (struct slice){memcpy(note->names, queue.p, queue.n), queue.n};
        note->group = (struct slice){memcpy(note->names + queue.n, group.p, group.n), group.n};
        note->next = a->notes;
        a->notes = note;
        a->bytes += bytes;
        table_insert(&a->table, &note->node, hash);
    }
    note->at_ms = loop_now_ms(a->loop);
    return note;
}

void group_activity_note_pop(struct worker *w, struct slice queue, struct slice group)
{
    (void)note_renew(w->group_activity, table_hash(queue, group), queue, group);
}

void group_activity_note_ack(struct worker *w, uint64_t queue_hash, const struct uuid *partition,
                             struct slice group)
{
    struct slice place = {(const char *)&queue_hash, sizeof queue_hash};
    /* A job partition has a note of its own, because its cursors do not record acks. */
    if (queue_hash == 0 || job_id_is(partition))
        place = (struct slice){(const char *)partition->bytes, sizeof partition->bytes};
    struct note *note =
        note_renew(w->group_activity, table_hash(place, group), SLICE_LITERAL(""), group);
    if (note == NULL)
        return;
    note->is_ack = true;
    note->partition = *partition;
}

static uint64_t activity_skip(struct pg_job *job)
{
    struct group_activity *a = TABLE_OWNER(job, struct group_activity, periodic.job);
    if (a->unsent == NULL) {
        for (struct note *note = a->notes; note != NULL; note = note->next)
            table_remove(&a->table, &note->node);
        a->unsent = a->notes;
        a->notes = NULL;
        a->bytes = 0;
    }
    return a->unsent == NULL ? IDLE_MS : 0;
}

static void activity_build(struct pg_job *job, struct pg_params *params)
{
    const struct group_activity *a = TABLE_OWNER(job, struct group_activity, periodic.job);
    pg_array_begin(params, PG_TEXT);
    for (const struct note *note = a->unsent; note != NULL; note = note->next)
        pg_array_bytes(params, note->group);
    pg_array_end(params);
    pg_array_begin(params, PG_TEXT);
    for (const struct note *note = a->unsent; note != NULL; note = note->next)
        note->is_ack ? pg_array_null(params) : pg_array_bytes(params, note->queue);
    pg_array_end(params);
    pg_array_begin(params, PG_UUID);
    for (const struct note *note = a->unsent; note != NULL; note = note->next)
        note->is_ack ? pg_array_uuid(params, &note->partition) : pg_array_null(params);
    pg_array_end(params);
    pg_array_begin(params, PG_INT8);
    for (const struct note *note = a->unsent; note != NULL; note = note->next)
        pg_array_int8(params, (int64_t)(loop_now_ms(a->loop) - note->at_ms));
    pg_array_end(params);
}

/* A second failure drops the notes, so that they cannot hold up later ones for ever. */
static uint64_t activity_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct group_activity *a = TABLE_OWNER(job, struct group_activity, periodic.job);
    while (a->unsent != NULL && (outcome->status == PG_DONE || a->periodic.failing)) {
        struct note *note = a->unsent;
        a->unsent = note->next;
        free(note);
    }
    return INTERVAL_MS;
}

static const struct pg_step activity_step = {&add_statement, activity_build, activity_done,
                                             "the last pops and acks were not recorded"};

void group_activity_start(struct worker *w)
{
    struct group_activity *a = w->group_activity = mem_zalloc(sizeof *a);
    a->loop = w->loop;
    a->periodic = (struct pg_periodic){
        .first = &activity_step, .component = "metrics", .skip = activity_skip};
    pg_periodic_start(&a->periodic, w->loop, w->admin_lane);
}
