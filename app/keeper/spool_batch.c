/* One batch of spooled records, grouped into one segment per partition. */
#include "keeper/spool_batch.h"

#include "log/attributes.h"
#include "log/spread.h"
#include "pg/result.h"

#include <stdlib.h>

struct batch_id {
    struct table_node node;
    const struct batch_segment *segment;
    struct txn_hash hash;
};

static bool segment_equal(const struct table_node *node, const void *key)
{
    const struct batch_segment *s = TABLE_OWNER(node, const struct batch_segment, node);
    const struct spool_record *r = key;
    return slice_equal(s->queue, r->queue) && slice_equal(s->partition, r->partition);
}

static bool id_equal(const struct table_node *node, const void *key)
{
    const struct batch_id *a = TABLE_OWNER(node, const struct batch_id, node), *b = key;
    return a->segment == b->segment && memcmp(&a->hash, &b->hash, sizeof a->hash) == 0;
}

void spool_batch_clear(struct spool_batch *b)
{
    for (size_t i = 0; i < b->count; i++)
        free(b->segments[i]->items);
    free(b->segments);
    free(b->views);
    table_free(&b->table);
    table_free(&b->ids);
    arena_free(&b->arena);
    *b = (struct spool_batch){0};
}

struct batch_segment *spool_batch_segment(struct spool_batch *b, const struct spool_record *r)
{
    uint64_t hash = table_hash(r->queue, r->partition);
    b->table.equal = segment_equal;
    struct table_node *node = table_find(&b->table, hash, r);
    if (node != NULL)
        return TABLE_OWNER(node, struct batch_segment, node);
    struct batch_segment *s = arena_zarray(&b->arena, 1, sizeof *s);
    s->queue = arena_copy(&b->arena, r->queue);
    s->partition = arena_copy(&b->arena, r->partition);
    table_insert(&b->table, &s->node, hash);
    b->segments = mem_grow(b->segments, b->count, sizeof(struct batch_segment *));
    b->segments[b->count++] = s;
    return s;
}

/* False if the segment has this transaction id already. */
static bool segment_claim_id(struct spool_batch *b, const struct batch_segment *s,
                             struct txn_hash of_id)
{
    struct batch_id key = {.segment = s, .hash = of_id};
    uint64_t hash;
    memcpy(&hash, key.hash.bytes, sizeof hash);
    hash ^= table_hash(s->queue, s->partition); /* one id may go to many partitions */
    b->ids.equal = id_equal;
    if (table_find(&b->ids, hash, &key) != NULL)
        return false;
    struct batch_id *id = arena_alloc(&b->arena, sizeof *id);
    *id = key;
    table_insert(&b->ids, &id->node, hash);
    return true;
}

static void segment_add_item(struct batch_segment *s, struct batch_item item)
{
    s->items = mem_grow(s->items, s->count, sizeof *s->items);
    s->items[s->count++] = item;
}

static void segment_add_record(struct spool_batch *b, struct batch_segment *s,
                               const struct spool_record *r, struct txn_hash hash)
{
    struct store_message message = {.transaction_id = arena_copy(&b->arena, r->transaction_id),
                                    .payload = arena_copy(&b->arena, r->payload),
                                    .id = r->message_id,
                                    .hash = hash};
    segment_add_item(s, (struct batch_item){message, r->time_us, b->records});
    b->records++;
    b->bytes += store_message_bytes(&message);
}

bool spool_batch_add(struct spool_batch *b, const struct spool_record *r)
{
    struct batch_segment *s = spool_batch_segment(b, r);
    struct txn_hash hash = txn_hash_of(r->transaction_id);
    if (!segment_claim_id(b, s, hash))
        return false;
    segment_add_record(b, s, r, hash);
    return true;
}

void spool_batch_append(struct spool_batch *b, const struct spool_record *r)
{
    segment_add_record(b, spool_batch_segment(b, r), r, txn_hash_of(r->transaction_id));
}

void spool_batch_limit(struct spool_batch *b, const struct spool_record *r, int64_t bytes)
{
    if (bytes > 0)
        spool_batch_segment(b, r)->byte_limit = bytes;
}

/* A segment holds an id once. So a repeat that is no duplicate stays where it is. */
void spool_batch_spread(struct spool_batch *b, struct batch_segment *s, int32_t spread, bool dedups,
                        bool is_ordered)
{
    bool leaves_default = spread != 0 && slice_is(s->partition, DEFAULT_PARTITION);
    bool leaves_jobs = is_ordered && slice_is(s->partition, JOB_PARTITION);
    if (!leaves_default && !leaves_jobs)
        return;
    struct slice label = partition_label(s->partition);
    size_t left = 0;
    for (size_t i = 0; i < s->count; i++) {
        const struct txn_hash *hash = &s->items[i].message.hash;
        struct spool_record place = {.queue = s->queue,
                                     .partition = spread_partition(&b->arena, label, spread, hash)};
        struct batch_segment *target = spool_batch_segment(b, &place);
        if (segment_claim_id(b, target, *hash))
            segment_add_item(target, s->items[i]);
        else if (!dedups)
            s->items[left++] = s->items[i];
    }
    s->count = left;
    s->settled = left == 0;
    b->spread_digest = b->spread_digest * 8191 + (uint64_t)spread + leaves_jobs;
}

static int item_compare(const void *left, const void *right)
{
    const struct batch_item *a = left, *b = right;
    return (a->place > b->place) - (a->place < b->place);
}

void spool_batch_order(struct spool_batch *b)
{
    for (size_t i = 0; i < b->count && b->spread_digest != 0; i++)
        if (b->segments[i]->count > 1)
            qsort(b->segments[i]->items, b->segments[i]->count, sizeof(struct batch_item),
                  item_compare);
}

static const struct store_message *item_message(const void *items, size_t i)
{
    return &((const struct batch_item *)items)[i].message;
}

void spool_batch_view(struct spool_batch *b, struct batch_segment *const *segments, size_t count)
{
    b->views = mem_realloc(b->views, count * sizeof *b->views);
    for (size_t i = 0; i < count; i++)
        b->views[i] = (struct store_segment){.queue = segments[i]->queue,
                                             .partition = segments[i]->partition,
                                             .list = segments[i]->items,
                                             .count = segments[i]->count,
                                             .message = item_message,
                                             .byte_limit = segments[i]->byte_limit};
}

bool spool_batch_seal(struct spool_batch *b, struct batch_segment *s, struct cipher *cipher)
{
    for (size_t i = 0; i < s->count; i++) {
        struct slice *payload = &s->items[i].message.payload;
        struct attributes attributes;
        struct buf sealed = {0};
        if (cipher_is_envelope(*payload))
            continue;
        if (cipher == NULL)
            return false;
        cipher_seal(cipher, attributes_split(*payload, &attributes), &sealed);
        attributes_append(&sealed, &attributes);
        *payload = arena_copy(&b->arena, buf_slice(&sealed));
        buf_free(&sealed);
    }
    return true;
}

void spool_segment_drop_duplicates(struct batch_segment *s, const PGresult *r, int row)
{
    size_t dups = store_row_duplicates(r, row), d = 0;
    for (size_t i = 0; i < s->count; i++) {
        if (d < dups && i == (size_t)pg_array_int(r, row, STORE_DUP_INDEX, d))
            d++;
        else
            s->items[i - d] = s->items[i];
    }
    if (d < dups)
        die("log_push_multi_v1 names duplicates that were not sent");
    s->count -= dups;
    s->settled = s->count == 0;
}

void spool_segment_records(const struct batch_segment *s, struct buf *out)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct store_message *message = &s->items[i].message;
        struct spool_record record = {.time_us = s->items[i].time_us,
                                      .message_id = message->id,
                                      .queue = s->queue,
                                      .partition = s->partition,
                                      .transaction_id = message->transaction_id,
                                      .payload = message->payload};
        spool_put(out, &record);
    }
}
