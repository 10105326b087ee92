/* Folding of ack records and realignment of verdicts. */
#include "flusher/fold.h"

#include <stdlib.h>

struct fold_key {
    const struct ack_record *record;
    struct slice group;
    bool continues; /* only a row that the record continues will do */
};

static bool fold_key_equal(const struct table_node *node, const void *key)
{
    const struct fold_row *row = TABLE_OWNER(node, const struct fold_row, by_key);
    const struct fold_key *k = key;
    return (!k->continues ||
            (uint32_t)(row->acked_before + row->message_count) == k->record->acked_before) &&
           uuid_equal(&row->partition_id, &k->record->partition_id) &&
           uuid_equal(&row->lease_id, &k->record->lease_id) && slice_equal(row->group, k->group);
}

static uint64_t fold_key_hash(const struct fold_key *k)
{
    /* Both ids are random enough for one of them to do; the group separates what shares a lease. */
    struct slice id = {(const char *)k->record->partition_id.bytes, sizeof(struct uuid)};
    return table_hash(id, k->group);
}

struct fold_batch *fold_batch_new(void)
{
    struct fold_batch *b = mem_alloc(sizeof *b);
    b->count = b->waiting = 0;
    b->leases = false;
    b->by_key = (struct table){.equal = fold_key_equal};
    b->arena = (struct arena){0};
    return b;
}

void fold_batch_free(struct fold_batch *b)
{
    table_free(&b->by_key);
    arena_free(&b->arena);
    free(b);
}

static struct fold_row *fold_row_new(struct fold_batch *b, const struct fold_key *key,
                                     uint64_t hash)
{
    struct fold_row *row = arena_alloc(&b->arena, sizeof *row);
    row->partition_id = key->record->partition_id;
    row->lease_id = key->record->lease_id;
    row->group = arena_copy(&b->arena, key->group);
    const char *scope = key->group.p + key->group.n, *hashes = scope + key->record->scope_length;
    row->scope = arena_copy(&b->arena, (struct slice){scope, key->record->scope_length});
    row->hashes = arena_copy(&b->arena, (struct slice){hashes, key->record->hashes_length});
    row->next_queue =
        arena_copy(&b->arena, (struct slice){hashes + row->hashes.n, key->record->queue_length});
    b->leases |= row->next_queue.n > 0;
    row->next_lease_id = key->record->next_lease_id;
    row->next_seconds = key->record->next_seconds;
    row->queue = 0;
    row->grant = (struct slice){0};
    row->acked_before = (int32_t)key->record->acked_before;
    row->batch_end = key->record->batch_end;
    row->message_count = (int32_t)key->record->message_count;
    STAILQ_INIT(&row->waiters);
    table_insert(&b->by_key, &row->by_key, hash);
    b->rows[b->count++] = row;
    return row;
}

static size_t fold_group_length(const struct ack_record *record, struct slice tail)
{
    return tail.n - record->scope_length - record->hashes_length - record->queue_length;
}

bool fold_has_lease(const struct fold_batch *b, const struct ack_record *record, struct slice tail)
{
    struct fold_key key = {record, {tail.p, fold_group_length(record, tail)}, false};
    return table_find(&b->by_key, fold_key_hash(&key), &key) != NULL;
}

bool fold_add(struct fold_batch *b, const struct ack_record *record, struct slice tail)
{
    struct fold_key key = {record, {tail.p, fold_group_length(record, tail)}, true};
    uint64_t hash = fold_key_hash(&key);
    bool alone = record->hashes_length > 0 || record->queue_length > 0;
    struct table_node *node = alone ? NULL : table_find(&b->by_key, hash, &key);
    struct fold_row *row;
    if (node != NULL) {
        row = TABLE_OWNER(node, struct fold_row, by_key);
        row->batch_end = record->batch_end;
        row->message_count += (int32_t)record->message_count;
    } else if (b->count < FOLD_ROWS_MAX) {
        row = fold_row_new(b, &key, hash);
    } else {
        return false;
    }
    struct fold_waiter *w = arena_alloc(&b->arena, sizeof *w);
    w->row = row;
    w->ticket = record->ticket;
    w->worker_slot = record->worker_slot;
    w->worker_generation = record->worker_generation;
    STAILQ_INSERT_TAIL(&row->waiters, w, link);
    b->waiting++;
    return true;
}

size_t fold_answer_row(struct fold_batch *b, size_t index, enum ack_verdict verdict,
                       fold_answer *answer, void *owner)
{
    size_t answered = 0;
    if (index >= b->count)
        return 0;
    struct fold_waiter *w;
    while ((w = STAILQ_FIRST(&b->rows[index]->waiters)) != NULL) {
        STAILQ_REMOVE_HEAD(&b->rows[index]->waiters, link);
        answer(w, verdict, owner);
        answered++;
    }
    b->waiting -= answered;
    return answered;
}

size_t fold_answer_rest(struct fold_batch *b, enum ack_verdict verdict, fold_answer *answer,
                        void *owner)
{
    size_t answered = 0;
    for (size_t i = 0; i < b->count; i++)
        answered += fold_answer_row(b, i, verdict, answer, owner);
    return answered;
}

size_t fold_unanswered(const struct fold_batch *b, size_t from)
{
    while (from < b->count && STAILQ_EMPTY(&b->rows[from]->waiters))
        from++;
    return from;
}
