/* The dedup index, case by case: what it vouches for, learns, and forgets. */
#include "dedup_fixture.h"

static void an_unknown_partition_is_not_vouched_for(void **state)
{
    struct push p = asked(*state, 0, 1, 3);
    assert_int_equal(p.vouch.record, 0);
    assert_true(p.vouch.from > p.vouch.upto);
    assert_int_equal(p.suspects.count, 0);
}

static void a_known_hash_is_a_suspect_at_its_offset(void **state)
{
    struct fixture *f = *state;
    (void)pushed(f, 0, 0, 10);
    struct push p = asked(f, 0, 10, 5);
    assert_int_equal(p.vouch.from, 0);
    assert_int_equal(p.vouch.upto, 9);
    assert_true(uuid_equal(&p.vouch.partition_id, &f->model->partitions[0].id));
    assert_int_equal(p.suspects.count, 0);
    p = asked(f, 0, 7, 5);
    assert_int_equal(p.vouch.upto, 9);
    assert_int_equal(p.suspects.count, 1); /* a run */
    assert_int_equal(p.suspects.at[0].item, 0);
    assert_int_equal(p.suspects.at[0].count, 3);
    assert_int_equal(p.suspects.at[0].offset, 7);
    /* The same id on another partition is another message. */
    (void)pushed(f, 1, 100, 1);
    assert_int_equal(asked(f, 1, 5, 1).suspects.count, 0);
}

static void every_place_of_an_id_is_a_suspect(void **state)
{
    struct fixture *f = *state;
    (void)pushed(f, 0, 5, 1);
    (void)pushed(f, 0, 6, 1);
    (void)pushed(f, 0, 5, 1);
    struct push p = asked(f, 0, 5, 1);
    assert_int_equal(p.suspects.count, 2);
    assert_true(is_suspect(&p.suspects, 0, 0));
    assert_true(is_suspect(&p.suspects, 0, 2));
}

/* Other hosts, timers, the spool: they write and do not say so. */
static void a_short_gap_is_told_by_the_next_push(void **state)
{
    struct fixture *f = *state;
    struct push other = {.count = 30};
    (void)pushed(f, 0, 0, 10);
    for (uint32_t i = 0; i < 30; i++)
        other.ids[i] = 1000 + i;
    commit(f, 0, &other);
    (void)pushed(f, 0, 10, 10);
    struct push p = asked(f, 0, 1000, 30);
    assert_int_equal(p.vouch.from, 0);
    assert_int_equal(p.vouch.upto, 49);
    assert_int_equal(p.suspects.at[0].offset, 10);
    assert_int_equal(p.suspects.at[0].count, 30);
}

static void a_long_gap_is_read_up(void **state)
{
    struct fixture *f = *state;
    (void)pushed(f, 0, 0, 10);
    written_silently(f, 0, 1000, TELL_MAX + 1);
    (void)pushed(f, 0, 10, 10);
    assert_int_equal(asked(f, 0, 1, 1).vouch.upto, 9);
    read_up(f, 50);
    struct push p = asked(f, 0, 1000, TELL_MAX + 1);
    assert_int_equal(p.vouch.from, 0);
    assert_int_equal(p.vouch.upto, TELL_MAX + 20);
    assert_int_equal(p.suspects.count, 1);
    assert_int_equal(p.suspects.at[0].offset, 10);
}

/* As after a restart of the host. */
static void what_was_there_before_is_read_up(void **state)
{
    struct fixture *f = *state;
    for (uint32_t i = 0; i < 20; i++)
        written_silently(f, 0, i * 500, 500);
    (void)pushed(f, 0, 500000 % IDS, 1);
    struct push p = asked(f, 0, 9999, 1);
    assert_int_equal(p.vouch.from, 10000);
    assert_int_equal(p.vouch.upto, 10000);
    read_up(f, 300);
    p = asked(f, 0, 0, 3);
    assert_int_equal(p.vouch.from, 0);
    assert_int_equal(p.suspects.at[0].offset, 0);
}

static void another_incarnation_starts_over(void **state)
{
    struct fixture *f = *state;
    struct model_partition *p = &f->model->partitions[0];
    (void)pushed(f, 0, 0, 10);
    p->id.bytes[1] = 7;
    p->count = 0;
    memset(p->last, -1, sizeof p->last);
    (void)pushed(f, 0, 5, 1);
    struct push after = asked(f, 0, 5, 1);
    assert_true(uuid_equal(&after.vouch.partition_id, &p->id));
    assert_int_equal(after.vouch.upto, 0);
    assert_int_equal(after.suspects.at[after.suspects.count - 1].offset, 0);
}

static void offsets_given_again_start_over(void **state)
{
    struct fixture *f = *state;
    (void)pushed(f, 0, 0, 10);
    (void)pushed(f, 0, 100, 10);
    lose_rows(&f->model->partitions[0], 10);
    written_silently(f, 0, 200, 10); /* by another host: the index has not seen these */
    struct push p = asked(f, 0, 205, 1);
    assert_int_equal(p.vouch.upto, 19);
    commit(f, 0, &p);
    assert_false(p.news.accepted);
    note(f, 0, &p);
    assert_int_equal(asked(f, 0, 205, 1).suspects.count, 2);
}

/* Other partitions take the place of partition 0's record. */
static void crowd_out(struct fixture *f)
{
    const struct txn_hash hash = hash_of(200);
    for (int i = 0; i < 20000; i++) {
        char name[24];
        (void)snprintf(name, sizeof name, "other%d", i);
        struct dedup_vouch none = {0};
        struct dedup_news news = {.created_us = f->model->clock_us + i, .behind = true};
        news.stored = bytes_of(&hash, 1);
        dedup_note(f->shm, QUEUE, slice_of(name), &none, &news);
    }
    assert_int_equal(asked(f, 0, 1, 1).vouch.record, 0);
}

/* The vouch has held, so the statement says nothing about what lies below the push. */
static void a_record_lost_during_a_push_forgets_nothing(void **state)
{
    struct fixture *f = *state;
    (void)pushed(f, 0, 0, 3);
    struct push p = asked(f, 0, 100, 1);
    crowd_out(f);
    commit(f, 0, &p);
    assert_true(p.news.accepted);
    note(f, 0, &p);
    p = asked(f, 0, 0, 1);
    assert_int_equal(p.vouch.from, 3);
    assert_true(p.vouch.unknown_us >= f->model->partitions[0].created[2]);
}

/* A record makes room for others while a push is on its way; an older push, whose answer came late,
 * begins it anew: between the two lies what nobody has stored. */
static void a_late_note_leaves_no_hole(void **state)
{
    struct fixture *f = *state;
    static struct push late, early;
    (void)pushed(f, 0, 0, 3);
    early.count = late.count = 2;
    early.ids[0] = 100;
    late.ids[0] = 200;
    early.ids[1] = late.ids[1] = 1;
    commit(f, 0, &early); /* asked when nothing was known */
    written_silently(f, 0, 300, 4);
    (void)pushed(f, 0, 400, 1);
    ask(f, 0, &late);
    crowd_out(f);
    commit(f, 0, &late);
    note(f, 0, &early);
    note(f, 0, &late);
    struct push p = asked(f, 0, 300, 4);
    commit(f, 0, &p);
    assert_int_equal(p.vouch.upto, 4);
}

/* An entry has no room for such an offset. */
static void offsets_beyond_forty_bits(void **state)
{
    struct fixture *f = *state;
    const int64_t base = (INT64_C(5) << 40) - 3;
    struct txn_hash hashes[6];
    struct dedup_suspects suspects = {0};
    struct dedup_vouch vouch = {0};
    struct dedup_news news = {.base = base, .created_us = 10, .unknown_us = 5};
    for (uint32_t i = 0; i < 6; i++)
        hashes[i] = hash_of(i);
    news.stored = bytes_of(hashes, 6);
    dedup_note(f->shm, QUEUE, SLICE_LITERAL("far"), &vouch, &news);
    vouch = dedup_ask(f->shm, QUEUE, SLICE_LITERAL("far"), hashes, 6, &suspects);
    assert_int_equal(vouch.from, base);
    assert_int_equal(vouch.upto, base + 5);
    assert_int_equal(suspects.count, 1);
    assert_int_equal(suspects.at[0].offset, base);
    assert_int_equal(suspects.at[0].count, 6);
    free(suspects.at);
}

/* With a short window an id may come again any number of times. */
static void one_id_again_and_again(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 1000; i++) {
        (void)pushed(f, 0, 7, 1);
        (void)pushed(f, 0, 1000 + (uint32_t)i, 3);
    }
    struct push p = asked(f, 0, 7, 1);
    assert_true(p.suspects.count <= 64);
    commit(f, 0, &p);
}

/* Far more than the memory holds: the oldest are forgotten, the newest are not. */
static void a_full_memory_forgets_the_oldest(void **state)
{
    struct fixture *f = *state;
    struct dedup_stats stats;
    enum { TOTAL = 200000, STEP = 500 };
    for (uint32_t at = 0; at < TOTAL; at += STEP)
        (void)pushed(f, 0, at, STEP);
    dedup_stats(f->shm, &stats);
    assert_true(stats.forgotten > 100000);
    assert_true(stats.messages > 30000);
    assert_true(stats.bytes <= 1 << 20);
    for (uint32_t at = 0; at < TOTAL; at += 7 * STEP) {
        struct push p = asked(f, 0, at, STEP);
        commit(f, 0, &p); /* judges */
    }
    struct push fresh = asked(f, 0, TOTAL - STEP, STEP);
    assert_int_equal(fresh.suspects.count, 1);
    assert_true(is_covered(&fresh.vouch, TOTAL - 30000));
    assert_false(is_covered(&fresh.vouch, 100000));
}

static void what_left_every_window_gives_its_memory_back(void **state)
{
    struct fixture *f = *state;
    struct dedup_stats before, after;
    dedup_stats(f->shm, &before);
    assert_int_equal(before.messages, 0);
    assert_int_equal(before.bytes, 0);
    (void)pushed(f, 0, 0, 500);
    dedup_tend(f->shm, 3600);
    dedup_stats(f->shm, &before);
    assert_int_equal(before.messages, 500);
    (void)usleep(3000);
    dedup_tend(f->shm, 0);
    dedup_stats(f->shm, &after);
    assert_int_equal(after.messages, 0);
    assert_true(after.bytes < before.bytes);
    assert_int_equal(after.forgotten, 0);
    struct push p = asked(f, 0, 0, 5);
    commit(f, 0, &p);
    assert_int_equal(p.suspects.count, 0);
}

/* XXH3 multiplies the first 8 bytes of a text by the next 8, each mixed with a public constant and
 * the seed. With a seed that is known, these first bytes make the next ones count for nothing. */
static void a_chosen_name_does_not_get_the_vouch_of_another(void **state)
{
    struct fixture *f = *state;
    const struct slice queue = SLICE_LITERAL("\xc0\xfe\x6c\x39\x23\xa4\x4b\xbe");
    const struct slice mine = SLICE_LITERAL("11111111and the same end");
    const struct slice other = SLICE_LITERAL("22222222and the same end");
    const struct uuid id = {{1}};
    const struct txn_hash hash = {};
    struct dedup_suspects suspects = {};
    dedup_note_bare(f->shm, queue, mine, &id, 1);
    struct dedup_vouch vouch = dedup_ask(f->shm, queue, mine, &hash, 1, &suspects);
    assert_true(uuid_equal(&vouch.partition_id, &id));
    assert_int_equal(dedup_ask(f->shm, queue, other, &hash, 1, &suspects).record, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEDUP_TEST(an_unknown_partition_is_not_vouched_for),
        DEDUP_TEST(a_known_hash_is_a_suspect_at_its_offset),
        DEDUP_TEST(every_place_of_an_id_is_a_suspect),
        DEDUP_TEST(a_short_gap_is_told_by_the_next_push),
        DEDUP_TEST(a_long_gap_is_read_up),
        DEDUP_TEST(what_was_there_before_is_read_up),
        DEDUP_TEST(another_incarnation_starts_over),
        DEDUP_TEST(offsets_given_again_start_over),
        DEDUP_TEST(a_record_lost_during_a_push_forgets_nothing),
        DEDUP_TEST(a_late_note_leaves_no_hole),
        DEDUP_TEST(offsets_beyond_forty_bits),
        DEDUP_TEST(a_chosen_name_does_not_get_the_vouch_of_another),
        DEDUP_TEST(one_id_again_and_again),
        DEDUP_TEST(a_full_memory_forgets_the_oldest),
        DEDUP_TEST(what_left_every_window_gives_its_memory_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
