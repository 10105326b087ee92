/* For tests of the dedup index: a model of the log stands for PostgreSQL. It knows where every id
 * stands, judges each vouch against that, and answers as log_push_multi_v1 does. */
#ifndef TESTS_DEDUP_FIXTURE_H
#define TESTS_DEDUP_FIXTURE_H

#include "log/txn_hash.h"
#include "shm/dedup.h"
#include "shm/layout.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    PARTITIONS = 5,
    ROWS = 1 << 20,  /* of one partition; each has a hash */
    IDS = 1 << 18,   /* transaction ids are numbers below it */
    TELL_MAX = 64,   /* hashes that an answer tells */
    BATCH_MAX = 700, /* hashes of one push: more than one step of the index */
};

struct model_partition {
    pthread_mutex_t lock;
    struct uuid id;
    int64_t count;         /* rows */
    int64_t created[ROWS]; /* never goes back */
    uint32_t ids[ROWS];    /* the transaction */
    int32_t before[ROWS];  /* the row of the same id before this one; -1 = none */
    int32_t last[IDS];     /* the newest row of the id */
};

struct model {
    struct model_partition partitions[PARTITIONS];
    _Atomic int64_t clock_us;
    int64_t window_us;
};

struct fixture {
    struct settings settings;
    struct shm *shm;
    struct model *model;
    char dir[64];
};

static const char *const names[PARTITIONS] = {"a", "b", "c", "d", "e"};
#define QUEUE SLICE_LITERAL("orders")

static inline int setup(void **state)
{
    struct fixture *f = mem_zalloc(sizeof *f);
    struct err err;
    (void)snprintf(f->dir, sizeof f->dir, "/tmp/queen-dedup-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    assert_int_equal(setenv("QUEEN_RUN_DIR", f->dir, 1), 0);
    assert_int_equal(setenv("QUEEN_DEDUP_CACHE_MB", "1", 1), 0);
    assert_int_equal(setenv("QUEEN_ACK_REGISTRY_MB", "1", 1), 0);
    if (!settings_load(&f->settings, &err) || !shm_attach(&f->settings, &f->shm, &err))
        fail_msg("%s", err.text);
    /* Shared with the processes that a test forks. */
    f->model =
        mmap(NULL, sizeof *f->model, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(f->model, MAP_FAILED);
    f->model->clock_us = INT64_C(1800000000000000);
    f->model->window_us = INT64_C(3600000000);
    for (size_t i = 0; i < PARTITIONS; i++) {
        struct model_partition *p = &f->model->partitions[i];
        shm_lock_init(&p->lock);
        p->id.bytes[0] = (uint8_t)(i + 1);
        memset(p->last, -1, sizeof p->last);
    }
    *state = f;
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *f = *state;
    struct err err;
    char command[128];
    shm_detach(f->shm);
    assert_true(shm_remove(&f->settings, &err));
    (void)snprintf(command, sizeof command, "rm -rf '%s'", f->dir);
    assert_int_equal(system(command), 0);
    (void)munmap(f->model, sizeof *f->model);
    free(f);
    return 0;
}

static inline struct txn_hash hash_of(uint32_t id)
{
    return txn_hash_of((struct slice){(const char *)&id, sizeof id});
}

static inline bool is_suspect(const struct dedup_suspects *s, int32_t item, int64_t offset)
{
    for (size_t i = 0; i < s->count; i++)
        if (item >= s->at[i].item && item < s->at[i].item + s->at[i].count &&
            offset - s->at[i].offset == item - s->at[i].item)
            return true;
    return false;
}

/* What the vouch says that the log need not be searched for. */
static inline bool is_covered(const struct dedup_vouch *v, int64_t row)
{
    return row >= v->from && row <= v->upto;
}

static inline struct slice bytes_of(const struct txn_hash *hashes, size_t count)
{
    return (struct slice){(const char *)hashes, count * TXN_HASH_SIZE};
}

struct push {
    struct dedup_vouch vouch;
    struct dedup_suspects suspects;
    struct dedup_news news;
    struct txn_hash hashes[BATCH_MAX], told[TELL_MAX];
    uint32_t ids[BATCH_MAX];
    size_t count;
};

/* Every row of a pushed id that the vouch covers must be a suspect; and what lies below `from` must
 * be as old as it says. */
static inline void judge(const struct model_partition *p, const struct push *push)
{
    const struct dedup_vouch *v = &push->vouch;
    for (size_t i = 0; i < push->count; i++)
        for (int32_t row = p->last[push->ids[i]]; row >= 0; row = p->before[row])
            if (is_covered(v, row) && !is_suspect(&push->suspects, (int32_t)i, row)) {
                (void)fprintf(stderr,
                              "id %u stands at %d, which [%lld, %lld] vouches it does not\n",
                              push->ids[i], row, (long long)v->from, (long long)v->upto);
                abort();
            }
    if (v->from > 0 && v->from <= p->count && p->created[v->from - 1] > v->unknown_us)
        abort();
}

/* log_push_multi_v1 on one partition, without its verdict on duplicates: all is stored. */
static inline void statement(struct model *m, struct model_partition *p, struct push *push)
{
    const struct dedup_vouch *v = &push->vouch;
    struct dedup_news *news = &push->news;
    int64_t now = atomic_fetch_add(&m->clock_us, 7), first = 0, last = p->count - 1;
    *news = (struct dedup_news){.partition_id = p->id, .base = p->count, .created_us = now};
    news->accepted = v->record != 0 && uuid_equal(&v->partition_id, &p->id) && v->upto <= last &&
                     v->upto >= 0 && p->created[v->upto] == v->upto_us;
    if (news->accepted) {
        judge(p, push);
        first = v->upto + 1;
    }
    news->unknown_us = last < 0 ? 0 : p->created[last];
    if (last - first < TELL_MAX) {
        for (int64_t row = first; row <= last; row++)
            push->told[row - first] = hash_of(p->ids[row]);
        news->told = bytes_of(push->told, (size_t)(last + 1 - first));
        news->unknown_us = now - m->window_us;
    } else {
        news->behind = true;
    }
    news->behind |= news->accepted && v->from > 0 && v->unknown_us >= now - m->window_us;
    for (size_t i = 0; i < push->count && p->count < ROWS; i++) {
        int32_t row = (int32_t)p->count;
        p->ids[row] = push->ids[i];
        p->created[row] = now;
        p->before[row] = p->last[push->ids[i]];
        p->last[push->ids[i]] = row;
        p->count++;
    }
}

static inline void ask(struct fixture *f, size_t partition, struct push *push)
{
    for (size_t i = 0; i < push->count; i++)
        push->hashes[i] = hash_of(push->ids[i]);
    push->suspects.count = 0;
    push->vouch = dedup_ask(f->shm, QUEUE, slice_of(names[partition]), push->hashes, push->count,
                            &push->suspects);
}

static inline void note(struct fixture *f, size_t partition, const struct push *push)
{
    struct dedup_news news = push->news;
    news.stored = bytes_of(push->hashes, push->count);
    dedup_note(f->shm, QUEUE, slice_of(names[partition]), &push->vouch, &news);
}

/* After a process died in the middle of a statement: its last row did not happen. */
static inline void recover(struct model_partition *p)
{
    memset(p->last, -1, sizeof p->last);
    for (int32_t row = 0; row < p->count; row++) {
        p->before[row] = p->last[p->ids[row]];
        p->last[p->ids[row]] = row;
    }
}

static inline void model_lock(struct model_partition *p)
{
    if (shm_lock(&p->lock) == SHM_OWNER_DIED)
        recover(p);
}

static inline void commit(struct fixture *f, size_t partition, struct push *push)
{
    struct model_partition *p = &f->model->partitions[partition];
    model_lock(p);
    statement(f->model, p, push);
    shm_unlock(&p->lock);
}

/* Pushes ids first, first + 1, ... */
static inline struct push pushed(struct fixture *f, size_t partition, uint32_t first, size_t count)
{
    static struct push push;
    push.count = count;
    for (size_t i = 0; i < count; i++)
        push.ids[i] = first + (uint32_t)i;
    ask(f, partition, &push);
    commit(f, partition, &push);
    note(f, partition, &push);
    return push;
}

/* What the index says about ids first, first + 1, ... */
static inline struct push asked(struct fixture *f, size_t partition, uint32_t first, size_t count)
{
    static struct push push;
    push.count = count;
    for (size_t i = 0; i < count; i++)
        push.ids[i] = first + (uint32_t)i;
    ask(f, partition, &push);
    return push;
}

/* What the keeper does for partitions that are behind, in steps of at most that many rows. */
static inline void read_up(struct fixture *f, int64_t step)
{
    struct dedup_want want;
    struct txn_hash hashes[BATCH_MAX];
    for (int steps = 0; steps < 50 && dedup_wanted(f->shm, &want); steps++) {
        struct model_partition *p = f->model->partitions;
        while (!uuid_equal(&want.vouch.partition_id, &p->id))
            p++;
        model_lock(p);
        int64_t first = want.vouch.upto + 1, end = p->count;
        bool above = first < end;
        if (above) {
            end = end - first > step ? first + step : end;
        } else {
            end = want.below ? want.vouch.from : 0;
            first = end > step ? end - step : 0;
        }
        for (int64_t row = first; row < end; row++)
            hashes[row - first] = hash_of(p->ids[row]);
        int64_t last_us = end > 0 ? p->created[end - 1] : 0;
        int64_t unknown_us = first > 0 ? p->created[first - 1] : 0;
        bool same = want.vouch.upto < p->count && p->created[want.vouch.upto] == want.vouch.upto_us;
        shm_unlock(&p->lock);
        if (same && above)
            dedup_learn_above(f->shm, &want, bytes_of(hashes, (size_t)(end - first)), last_us);
        else if (same && want.below)
            dedup_learn_below(f->shm, &want, bytes_of(hashes, (size_t)(end - first)), unknown_us);
    }
}

/* The newest rows are gone, others take their offsets. */
static inline void lose_rows(struct model_partition *p, int64_t count)
{
    while (count-- > 0 && p->count > 0) {
        p->count--;
        p->last[p->ids[p->count]] = p->before[p->count];
    }
}

/* Rows that nobody notes. */
static inline void written_silently(struct fixture *f, size_t partition, uint32_t first,
                                    size_t count)
{
    static struct push push;
    push.vouch = (struct dedup_vouch){0};
    push.count = count;
    for (size_t i = 0; i < count; i++)
        push.ids[i] = first + (uint32_t)i;
    commit(f, partition, &push);
}

#define DEDUP_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
