/* Only a taken id costs a search of its segment, and a claim bounds the size of that. */
#include "keeper/reader_ids.h"

#include "log/copy_id.h"
#include "pg/result.h"

enum { HOLDER_ORDINAL, HOLDER_BASE_OFFSET, HOLDER_BLOB };

struct copy_state {
    bool merges, is_dropped;
};

void reader_ids_init(struct reader_ids *ids, struct spool_batch *copies, size_t room)
{
    *ids = (struct reader_ids){
        .copies = copies, .states = arena_zarray(&copies->arena, room + 1, sizeof *ids->states)};
}

static struct copy_state *state_of(const struct reader_ids *ids, const struct batch_item *item)
{
    return &ids->states[item->place];
}

/* The copy of this message with this transaction id, or NULL. */
static struct batch_item *segment_find(const struct batch_segment *segment,
                                       const struct uuid *message_id, struct slice id)
{
    for (struct batch_item *item = segment->items; item < segment->items + segment->count; item++)
        if (uuid_equal(&item->message.id, message_id) &&
            slice_equal(item->message.transaction_id, id))
            return item;
    return NULL;
}

void reader_ids_add(struct reader_ids *ids, struct spool_record copy, bool merges)
{
    struct spool_batch *copies = ids->copies;
    ids->states[copies->records].merges = merges;
    if (spool_batch_add(copies, &copy))
        return;
    if (!merges && segment_find(spool_batch_segment(copies, &copy), &copy.message_id,
                                copy.transaction_id) == NULL) {
        copy.transaction_id = copy_id_make(&copies->arena, copy.transaction_id, &copy.message_id);
        if (spool_batch_add(copies, &copy))
            return;
    }
    ids->duplicates++;
}

void reader_ids_note_taken(struct reader_ids *ids, struct batch_segment *segment, const PGresult *r,
                           int row)
{
    if (ids->taken == NULL)
        ids->taken = arena_zarray(&ids->copies->arena, ids->copies->records, sizeof *ids->taken);
    size_t count = store_row_duplicates(r, row);
    for (size_t i = 0; i < count; i++) {
        size_t index = (size_t)pg_array_int(r, row, STORE_DUP_INDEX, i);
        if (index >= segment->count || ids->taken_count == ids->copies->records)
            die("reader_commit_v1 names duplicates that were not sent");
        const struct batch_item *item = &segment->items[index];
        if (state_of(ids, item)->merges ||
            copy_id_is_extended(item->message.transaction_id, &item->message.id))
            state_of(ids, item)->is_dropped = true;
        else
            ids->taken[ids->taken_count++] =
                (struct taken_id){segment, index, pg_get_uuid(r, row, STORE_PARTITION_ID),
                                  pg_array_int(r, row, STORE_DUP_OFFSET, i)};
    }
}

/* holder: the id of the stored message; NULL = unknown, which counts as another message. */
static void taken_settle(struct reader_ids *ids, const struct taken_id *taken,
                         const struct uuid *holder)
{
    struct arena *arena = &ids->copies->arena;
    struct batch_item *item = &taken->segment->items[taken->item];
    struct store_message *message = &item->message;
    if (holder != NULL) {
        /* The holder itself may be in this batch, with an id that was extended on its way in. */
        const struct batch_item *again = segment_find(
            taken->segment, holder, copy_id_make(arena, message->transaction_id, holder));
        if (again != NULL)
            state_of(ids, again)->is_dropped = true;
    }
    struct slice extended = copy_id_make(arena, message->transaction_id, &message->id);
    if ((holder != NULL && uuid_equal(holder, &message->id)) ||
        segment_find(taken->segment, &message->id, extended) != NULL) {
        state_of(ids, item)->is_dropped = true;
        return;
    }
    message->transaction_id = extended;
    message->hash = txn_hash_of(extended);
}

static void holders_read(struct reader_ids *ids, const PGresult *r,
                         struct segment_unpacker *unpacker)
{
    struct segment_iter frames;
    struct frame frame;
    int64_t next = 0; /* the offset of the next frame */
    bool is_readable = false;
    for (int row = 0; row < PQntuples(r); row++) {
        const struct taken_id *taken = &ids->taken[pg_get_int4(r, row, HOLDER_ORDINAL) - 1];
        if (pg_is_null(r, row, HOLDER_BASE_OFFSET)) {
            is_readable = false;
        } else if (!pg_is_null(r, row, HOLDER_BLOB)) {
            is_readable = segment_open(unpacker, pg_get_bytes(r, row, HOLDER_BLOB), &frames, NULL);
            next = pg_get_int8(r, row, HOLDER_BASE_OFFSET);
        }
        for (; is_readable && next <= taken->offset; next++)
            is_readable = segment_next(&frames, &frame);
        taken_settle(ids, taken, is_readable ? &frame.message_id : NULL);
    }
}

static void segment_remove_dropped(struct reader_ids *ids, struct batch_segment *segment)
{
    size_t kept = 0;
    for (size_t i = 0; i < segment->count; i++)
        if (!state_of(ids, &segment->items[i])->is_dropped)
            segment->items[kept++] = segment->items[i];
    ids->duplicates += (int64_t)(segment->count - kept);
    segment->count = kept;
}

void reader_ids_settle(struct reader_ids *ids, const PGresult *holders,
                       struct segment_unpacker *unpacker)
{
    if (holders != NULL)
        holders_read(ids, holders, unpacker);
    ids->taken_count = 0;
    for (size_t i = 0; i < ids->copies->count; i++)
        segment_remove_dropped(ids, ids->copies->segments[i]);
}
