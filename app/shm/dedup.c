/* The dedup index: per partition the range of offsets whose hashes are all in the tables
 * (dedup_tables.c).
 *
 * Why a vouch is true. A record says: in the log whose row at `upto` was created at upto_us, the
 * hash of every offset in [from, upto] is in a living table. SQL finds out whether that row is
 * there: it is not when a failover lost commits and the offsets were given again, and logs that
 * have one row in common have all rows before it in common.
 *
 * A range grows after the hashes were stored, and only over offsets next to it which a statement
 * read in the same log (`accepted`). What changed the record meanwhile did so in the same way, or
 * began a new one, which `born` tells.
 *
 * The record knows the highest offset that was stored in each table. When a table has been dropped,
 * the range starts above that. Which tables have been is read after they were searched, so that a
 * table which is dropped during the search is accounted for.
 *
 * Records are read and changed, and tables searched and written, inside the lock of the partition's
 * shard. Who drops a table first says so, and then waits until everybody has left the shard they
 * were in before its memory goes: a visitor finds a table intact that was not told as dropped when
 * he came.
 *
 * Prints of other hashes, of rows that were lost, or of partitions that were deleted only make
 * suspects. A process that dies leaves hashes that no range covers; one that dies while it changes
 * a record leaves a shard that the next visitor empties. */
#include "shm/dedup.h"

#include "base/clock.h"
#include "base/logger.h"
#include "shm/dedup_tables.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

enum {
    DEDUP_SHARDS = 64,
    DEDUP_WAYS = 4,           /* records of one set: the one written to longest ago makes room */
    DEDUP_PARTS = 64,         /* of a shard's records; each gets its memory when it is needed */
    DEDUP_PART_BYTES = 4096,  /* at least */
    DEDUP_RECORDS_SHARE = 32, /* one part in 32 of the memory may hold records */
    DEDUP_WISHES = 1024,
    DEDUP_SPARE = 64, /* suspects beside one for each hash of a step */
};

/* How far the offsets went that were stored in each table. */
struct dedup_marks {
    uint64_t newest;           /* table */
    int64_t end[DEDUP_TABLES]; /* highest offset + 1, in the place of the table; 0 = none */
    int64_t gone;              /* the highest end in a table that was dropped; 0 = none */
};

struct dedup_record {   /* three cache lines */
    uint64_t partition; /* hash of the names; 0 = unused */
    uint64_t born;      /* tells records of one partition apart */
    struct uuid partition_id;
    int64_t from, upto, upto_us, unknown_us; /* as in struct dedup_vouch */
    struct dedup_marks marks;
};

struct dedup_shard {
    alignas(SHM_ALIGN) pthread_mutex_t lock;
    _Atomic bool changing;  /* a record is half-written */
    _Atomic uint64_t parts; /* bit i: part i of the records has memory */
    uint64_t born;
    uint64_t emptied;
};

struct dedup_index {
    struct dedup_tables tables;
    struct dedup_shard shards[DEDUP_SHARDS];
    _Atomic uint64_t wishes[DEDUP_WISHES]; /* partitions to read up on, for whoever has the time */
    uint64_t secret;                       /* of partition_hash() */
};

size_t dedup_plan(struct shm *shm, size_t mb, size_t at, size_t *reserved)
{
    size_t bytes = mb << 20;
    size_t part = bytes / DEDUP_RECORDS_SHARE / DEDUP_SHARDS / DEDUP_PARTS / DEDUP_PART_BYTES *
                  DEDUP_PART_BYTES;
    size_t parts = bytes / DEDUP_RECORDS_SHARE / DEDUP_SHARDS / DEDUP_PART_BYTES;
    if (part == 0)
        part = DEDUP_PART_BYTES;
    shm->dedup_part_size = part;
    shm->dedup_parts = parts == 0 ? 1 : parts > DEDUP_PARTS ? DEDUP_PARTS : (uint32_t)parts;
    size_t records = shm->dedup_part_size * shm->dedup_parts * DEDUP_SHARDS;
    shm->dedup_bytes = bytes - records;
    shm->dedup_table_max =
        shm->dedup_bytes / (DEDUP_TABLES / 2 + 1) / DEDUP_TABLE_ALIGN * DEDUP_TABLE_ALIGN;
    shm->dedup_bytes -= shm->dedup_table_max; /* the filter's */
    size_t records_at = (at + sizeof(struct dedup_index) + DEDUP_TABLE_ALIGN - 1) /
                        DEDUP_TABLE_ALIGN * DEDUP_TABLE_ALIGN;
    size_t area_at =
        (records_at + records + DEDUP_TABLE_ALIGN - 1) / DEDUP_TABLE_ALIGN * DEDUP_TABLE_ALIGN;
    *reserved = sizeof(struct dedup_index);
    if (shm->header != NULL) {
        shm->dedup = (struct dedup_index *)(void *)((char *)shm->header + at);
        shm->dedup_tables = &shm->dedup->tables;
        shm->dedup_records = (char *)shm->header + records_at;
        shm->dedup_filter = (char *)shm->header + area_at;
        shm->dedup_area = shm->dedup_filter + shm->dedup_table_max;
    }
    return area_at - at + (DEDUP_TABLES + 1) * shm->dedup_table_max;
}

void dedup_init(struct shm *shm)
{
    dedup_tables_init(shm);
    arc4random_buf(&shm->dedup->secret, sizeof shm->dedup->secret);
    for (size_t i = 0; i < DEDUP_SHARDS; i++)
        shm_lock_init(&shm->dedup->shards[i].lock);
}

/* --- the shards --- */

struct dedup_visit {
    struct shm *shm;
    struct dedup_shard *shard;
    bool emptied;
};

static char *shard_part(const struct shm *shm, size_t shard, uint64_t part)
{
    return shm->dedup_records + (shard * shm->dedup_parts + part) * shm->dedup_part_size;
}

static void shard_empty(const struct shm *shm, size_t i)
{
    struct dedup_shard *s = &shm->dedup->shards[i];
    for (uint64_t part = 0; part < shm->dedup_parts; part++)
        if (atomic_load(&s->parts) >> part & 1)
            memset(shard_part(shm, i, part), 0, shm->dedup_part_size);
    s->emptied++;
    atomic_store(&s->changing, false);
}

static struct dedup_visit dedup_enter(struct shm *shm, size_t shard)
{
    struct dedup_visit v = {shm, &shm->dedup->shards[shard], false};
    if (shm_lock(&v.shard->lock) == SHM_OWNER_DIED && atomic_load(&v.shard->changing)) {
        shard_empty(shm, shard);
        v.emptied = true;
    }
    return v;
}

static void dedup_leave(const struct dedup_visit *v)
{
    shm_unlock(&v->shard->lock);
    if (v->emptied)
        logger_warn("dedup", "a process died in a shard of the dedup index: it was emptied");
}

void dedup_pass_visitors(struct shm *shm)
{
    for (size_t i = 0; i < DEDUP_SHARDS; i++) {
        struct dedup_visit v = dedup_enter(shm, i);
        dedup_leave(&v);
    }
}

/* --- the records --- */

/* Nothing compares the names themselves, and a vouch decides where a segment is stored. So the seed
 * is secret: a client must not be able to choose a name with the hash of another. */
static uint64_t partition_hash(const struct shm *shm, struct slice queue, struct slice partition)
{
    uint64_t seed = XXH3_64bits_withSeed(queue.p, queue.n, shm->dedup->secret);
    uint64_t h = XXH3_64bits_withSeed(partition.p, partition.n, seed);
    return h == 0 ? 1 : h; /* never the unused mark */
}

static size_t shard_of(uint64_t partition)
{
    return partition % DEDUP_SHARDS;
}

static uint64_t part_of(const struct shm *shm, uint64_t partition)
{
    return partition / DEDUP_SHARDS % shm->dedup_parts;
}

/* The partition's record, or the one that makes room for it; NULL when there is no memory for it.
 * Inside the shard's lock. */
static struct dedup_record *record_find(const struct shm *shm, uint64_t partition, bool *found)
{
    uint64_t part = part_of(shm, partition);
    uint64_t sets = shm->dedup_part_size / sizeof(struct dedup_record) / DEDUP_WAYS;
    *found = false;
    if (!(atomic_load(&shm->dedup->shards[shard_of(partition)].parts) >> part & 1))
        return NULL;
    struct dedup_record *set =
        (struct dedup_record *)(void *)shard_part(shm, shard_of(partition), part);
    set += partition / DEDUP_SHARDS / shm->dedup_parts % sets * DEDUP_WAYS;
    struct dedup_record *oldest = set;
    for (size_t i = 0; i < DEDUP_WAYS; i++) {
        if (set[i].partition == partition) {
            *found = true;
            return &set[i];
        }
        if (set[i].partition == 0 || set[i].upto_us < oldest->upto_us)
            oldest = &set[i];
    }
    return oldest;
}

/* Sees to it that a record can be written. Outside of the lock, as it makes system calls. */
static void record_reserve(struct shm *shm, uint64_t partition)
{
    _Atomic uint64_t *parts = &shm->dedup->shards[shard_of(partition)].parts;
    uint64_t part = part_of(shm, partition);
    if (!(atomic_load(parts) >> part & 1) &&
        shm_reserve(shm, shard_part(shm, shard_of(partition), part), shm->dedup_part_size))
        atomic_fetch_or(parts, UINT64_C(1) << part);
}

static void marks_forget(struct dedup_marks *m, uint64_t oldest)
{
    for (uint64_t i = 0; i < DEDUP_TABLES && i <= m->newest; i++) {
        int64_t *end = &m->end[(m->newest - i) % DEDUP_TABLES];
        if (m->newest - i >= oldest)
            continue;
        if (*end > m->gone)
            m->gone = *end;
        *end = 0;
    }
}

static void marks_add(struct dedup_marks *m, uint64_t table, int64_t end)
{
    /* Fewer tables live than there are places: one whose place is taken has been dropped. */
    if (table > m->newest) {
        marks_forget(m, table < DEDUP_TABLES ? 0 : table + 1 - DEDUP_TABLES);
        m->newest = table;
    }
    int64_t *mark = table + DEDUP_TABLES > m->newest ? &m->end[table % DEDUP_TABLES] : &m->gone;
    if (end > *mark)
        *mark = end;
}

static void marks_join(struct dedup_marks *m, const struct dedup_marks *more)
{
    for (uint64_t i = 0; i < DEDUP_TABLES && i <= more->newest; i++)
        if (more->end[(more->newest - i) % DEDUP_TABLES] != 0)
            marks_add(m, more->newest - i, more->end[(more->newest - i) % DEDUP_TABLES]);
    if (more->gone > m->gone)
        m->gone = more->gone;
}

/* Gives up what was stored in tables that have been dropped since. */
static void record_forget(const struct shm *shm, struct dedup_record *r)
{
    marks_forget(&r->marks, atomic_load(&shm->dedup_tables->oldest));
    if (r->marks.gone > r->from) {
        r->from = r->marks.gone;
        r->unknown_us = atomic_load(&shm->dedup_tables->forgotten_us);
    }
    r->marks.gone = 0;
}

/* Writes a record whose range has grown over what the marks tell of. */
static void record_extend(const struct dedup_visit *v, struct dedup_record *r,
                          struct dedup_record *next, const struct dedup_marks *marks)
{
    marks_join(&next->marks, marks);
    record_forget(v->shm, next);
    atomic_store(&v->shard->changing, true);
    *r = *next;
    atomic_store(&v->shard->changing, false);
}

/* --- asking --- */

static const struct dedup_vouch no_vouch = {.from = 0, .upto = -1};

/* A copy of the partition's record as it is now; false: there is none. */
static bool record_read(const struct shm *shm, uint64_t partition, struct dedup_record *out)
{
    bool found;
    const struct dedup_record *r = record_find(shm, partition, &found);
    if (!found)
        return false;
    *out = *r;
    record_forget(shm, out);
    return true;
}

static struct dedup_vouch record_vouch(const struct dedup_record *r)
{
    return (struct dedup_vouch){.partition_id = r->partition_id,
                                .record = r->born,
                                .from = r->from,
                                .upto = r->upto,
                                .upto_us = r->upto_us,
                                .unknown_us = r->unknown_us};
}

struct dedup_question {
    uint64_t partition;
    const struct txn_hash *hashes;
    size_t first, count; /* of the step */
    struct dedup_match matches[DEDUP_STEP + DEDUP_SPARE];
    size_t found;
    struct dedup_vouch vouch; /* of all steps so far */
};

/* One step. False: nothing can be said. */
static bool question_ask(struct shm *shm, struct dedup_question *q)
{
    struct dedup_record r;
    struct dedup_visit v = dedup_enter(shm, shard_of(q->partition));
    bool known;
    (void)record_find(shm, q->partition, &known);
    if (known) {
        q->found = dedup_tables_find(shm, q->partition, q->hashes + q->first, q->count, q->matches,
                                     DEDUP_STEP + DEDUP_SPARE);
        /* After the search: it must account for every table that was dropped before it. */
        known = record_read(shm, q->partition, &r);
    }
    dedup_leave(&v);
    if (!known || q->found > DEDUP_STEP + DEDUP_SPARE)
        return false;
    if (q->first == 0)
        q->vouch = record_vouch(&r);
    /* A later step may know more above, but less below. */
    if (r.from > q->vouch.from) {
        q->vouch.from = r.from;
        q->vouch.unknown_us = r.unknown_us;
    }
    return r.born == q->vouch.record;
}

/* An entry keeps the low bits of its offset: the range is shorter than what they can tell apart. */
static int64_t match_offset(const struct dedup_match *m, int64_t upto)
{
    return upto - (int64_t)(((uint64_t)upto - m->offset) & DEDUP_OFFSET_MASK);
}

static void suspects_reserve(struct dedup_suspects *s, size_t more)
{
    if (s->count + more <= s->cap)
        return;
    s->cap = 2 * s->cap + more;
    s->at = mem_realloc(s->at, s->cap * sizeof *s->at);
}

/* Those of one batch begin at `begin`. */
static void suspects_add(struct dedup_suspects *s, size_t begin, int32_t item, int64_t offset)
{
    struct dedup_suspect *last = s->count > begin ? &s->at[s->count - 1] : NULL;
    if (last != NULL && last->item + last->count == item && last->offset + last->count == offset)
        last->count++;
    else
        s->at[s->count++] = (struct dedup_suspect){s->segment, item, 1, offset};
}

struct dedup_vouch dedup_ask(struct shm *shm, struct slice queue, struct slice partition,
                             const struct txn_hash *hashes, size_t count,
                             struct dedup_suspects *suspects)
{
    struct dedup_question q;
    size_t begin = suspects->count;
    q.partition = partition_hash(shm, queue, partition);
    q.hashes = hashes;
    q.vouch = no_vouch;
    for (q.first = 0; q.first < count; q.first += DEDUP_STEP) {
        q.count = count - q.first < DEDUP_STEP ? count - q.first : DEDUP_STEP;
        if (!question_ask(shm, &q)) {
            suspects->count = begin;
            return no_vouch;
        }
        if (dedup_vouch_is_bare(&q.vouch))
            break;
        suspects_reserve(suspects, q.found);
        for (size_t i = 0; i < q.found; i++) {
            int64_t offset = match_offset(&q.matches[i], q.vouch.upto);
            if (offset < q.vouch.from)
                continue;
            suspects_add(suspects, begin, (int32_t)(q.first + q.matches[i].item), offset);
            q.vouch.suspects++;
        }
    }
    return q.vouch;
}

/* --- learning --- */

/* Rows that follow each other, to be entered. */
struct dedup_rows {
    int64_t first;
    struct slice hashes;
    int64_t created_us; /* none of them was created later */
};

/* Adds to the marks where they went. False: there is no room for some. */
static bool rows_store(struct shm *shm, uint64_t partition, const struct dedup_rows *rows,
                       struct dedup_marks *marks)
{
    const struct txn_hash *hashes = (const struct txn_hash *)(const void *)rows->hashes.p;
    size_t count = rows->hashes.n / TXN_HASH_SIZE;
    uint64_t table = 1;
    for (size_t at = 0; table != 0 && at < count; at += DEDUP_STEP) {
        size_t n = count - at < DEDUP_STEP ? count - at : DEDUP_STEP;
        int64_t first = rows->first + (int64_t)at;
        dedup_tables_make_room(shm);
        struct dedup_visit v = dedup_enter(shm, shard_of(partition));
        table = dedup_tables_store(shm, partition, first, hashes + at, n, rows->created_us);
        dedup_leave(&v);
        if (table != 0)
            marks_add(marks, table, first + (int64_t)n);
    }
    return table != 0;
}

/* Two partitions may want the same place: pushes will say again which one is behind. */
static void wish(struct shm *shm, uint64_t partition)
{
    atomic_store(&shm->dedup->wishes[partition % DEDUP_WISHES], partition);
}

/* What is known now from the first row told of to the last: a range that the record goes on to, or
 * begins anew with. False: the record stays as it is. */
static bool record_learn(struct dedup_record *r, const struct dedup_vouch *vouch,
                         const struct dedup_news *news, bool stored)
{
    int64_t first = news->base - (int64_t)(news->told.n / TXN_HASH_SIZE);
    int64_t end = news->base + (int64_t)(news->stored.n / TXN_HASH_SIZE) - 1;
    bool same = r->born != 0 && uuid_equal(&r->partition_id, &news->partition_id);
    bool joins = same && stored && news->accepted;
    if (same && r->born != vouch->record)
        return false; /* somebody else began it meanwhile, and knows as much */
    if (joins && (end <= r->upto || first > vouch->upto + 1))
        return false; /* others have told of it, or of what lies between they will */
    /* After a vouch that held, the news says nothing of what lies below: the record did. */
    bool dated = stored && !news->accepted;
    if (!joins)
        *r = (struct dedup_record){.partition_id = news->partition_id,
                                   .from = stored ? first : end + 1,
                                   .unknown_us = dated ? news->unknown_us : news->created_us};
    r->upto = end;
    r->upto_us = news->created_us;
    return true;
}

static void learn(struct shm *shm, uint64_t partition, const struct dedup_vouch *vouch,
                  const struct dedup_news *news)
{
    const struct dedup_rows rows[] = {
        {news->base - (int64_t)(news->told.n / TXN_HASH_SIZE), news->told, news->created_us},
        {news->base, news->stored, news->created_us}};
    struct dedup_marks marks = {0};
    record_reserve(shm, partition);
    bool stored = rows_store(shm, partition, &rows[0], &marks) &&
                  rows_store(shm, partition, &rows[1], &marks),
         found;
    struct dedup_visit v = dedup_enter(shm, shard_of(partition));
    struct dedup_record *r = record_find(shm, partition, &found), next = {0};
    if (found)
        next = *r;
    if (r != NULL && record_learn(&next, vouch, news, stored)) {
        next.partition = partition;
        if (next.born == 0)
            next.born = ++v.shard->born;
        record_extend(&v, r, &next, &marks);
    }
    dedup_leave(&v);
    if (news->behind)
        wish(shm, partition);
}

void dedup_note(struct shm *shm, struct slice queue, struct slice partition,
                const struct dedup_vouch *vouch, const struct dedup_news *news)
{
    learn(shm, partition_hash(shm, queue, partition), vouch, news);
}

void dedup_note_bare(struct shm *shm, struct slice queue, struct slice partition,
                     const struct uuid *partition_id, int64_t created_us)
{
    uint64_t hash = partition_hash(shm, queue, partition);
    bool found;
    record_reserve(shm, hash);
    struct dedup_visit v = dedup_enter(shm, shard_of(hash));
    struct dedup_record *r = record_find(shm, hash, &found);
    struct dedup_record next = {.partition = hash,
                                .born = ++v.shard->born,
                                .partition_id = *partition_id,
                                .upto = -1,
                                .upto_us = created_us,
                                .unknown_us = created_us};
    if (r != NULL)
        record_extend(&v, r, &next, &(struct dedup_marks){0});
    dedup_leave(&v);
}

/* --- reading up --- */

bool dedup_wanted(struct shm *shm, struct dedup_want *out)
{
    for (size_t i = 0; i < DEDUP_WISHES; i++) {
        _Atomic uint64_t *place = &shm->dedup->wishes[i];
        struct dedup_record r;
        if (atomic_load_explicit(place, memory_order_relaxed) == 0)
            continue;
        out->partition = atomic_exchange(place, 0);
        struct dedup_visit v = dedup_enter(shm, shard_of(out->partition));
        bool known = record_read(shm, out->partition, &r);
        dedup_leave(&v);
        if (!known)
            continue;
        out->vouch = record_vouch(&r);
        out->below = dedup_tables_have_room(shm);
        return true;
    }
    return false;
}

void dedup_learn_above(struct shm *shm, const struct dedup_want *want, struct slice hashes,
                       int64_t created_us)
{
    struct dedup_news news = {.partition_id = want->vouch.partition_id,
                              .base = want->vouch.upto + 1,
                              .created_us = created_us,
                              .stored = hashes,
                              .accepted = true,
                              .behind = true};
    learn(shm, want->partition, &want->vouch, &news);
}

void dedup_learn_below(struct shm *shm, const struct dedup_want *want, struct slice hashes,
                       int64_t unknown_us)
{
    const struct dedup_rows rows = {want->vouch.from - (int64_t)(hashes.n / TXN_HASH_SIZE), hashes,
                                    want->vouch.unknown_us};
    struct dedup_marks marks = {0};
    bool found;
    if (!rows_store(shm, want->partition, &rows, &marks))
        return;
    struct dedup_visit v = dedup_enter(shm, shard_of(want->partition));
    struct dedup_record *r = record_find(shm, want->partition, &found), next = {0};
    if (found) {
        next = *r;
        record_forget(shm, &next);
    }
    if (next.born == want->vouch.record && next.from == want->vouch.from) {
        next.from = rows.first;
        next.unknown_us = unknown_us;
        record_extend(&v, r, &next, &marks);
    }
    dedup_leave(&v);
    if (hashes.n > 0)
        wish(shm, want->partition);
}

void dedup_tend(struct shm *shm, int64_t window_s)
{
    atomic_store(&shm->dedup_tables->window_ms, (uint64_t)window_s * 1000);
    dedup_tables_tend(shm);
}

void dedup_stats(struct shm *shm, struct dedup_stats *out)
{
    *out = (struct dedup_stats){0};
    dedup_tables_stats(shm, out);
    for (size_t i = 0; i < DEDUP_SHARDS; i++) {
        struct dedup_visit v = dedup_enter(shm, i);
        out->shards_emptied += v.shard->emptied;
        for (uint64_t parts = atomic_load(&v.shard->parts); parts != 0; parts &= parts - 1)
            out->bytes += shm->dedup_part_size;
        dedup_leave(&v);
    }
}
