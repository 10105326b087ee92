/* What happens on a ready board, in short, for tests of it. */
#ifndef TESTS_BOARD_STEPS_H
#define TESTS_BOARD_STEPS_H

#include "board_fixture.h"

enum { TRUST_MS = 1000, LEASE_MS = 60000, NOTHING = -1, CLOSED = -2 };

static const struct board_key A = {16, 1}, B = {16, 2}, OTHER = {17, 1}; /* A and B: one queue */
static struct board_turn last;                                           /* what take() was told */

/* The partition that the board names, or NOTHING, or CLOSED. */
static inline int take(struct board_key key)
{
    last = board_take(shm, key, TRUST_MS, (struct board_terms){.least = 1});
    return last.answer == BOARD_TAKEN ? (int)number_of(&last.partition)
                                      : (last.answer == BOARD_EMPTY ? NOTHING : CLOSED);
}

static inline void push(uint64_t partition, int64_t offset)
{
    struct uuid id = uuid_number(partition);
    board_pushed(shm, A.queue, &id, offset, 1);
}

static inline void served(struct board_key key, uint64_t partition, int64_t batch_end, bool more)
{
    struct uuid id = uuid_number(partition);
    board_served(shm, key, &id, LEASE_MS, batch_end, more);
}

static inline void missed(struct board_key key, uint64_t partition)
{
    struct uuid id = uuid_number(partition);
    board_missed(shm, key, &id);
}

static inline bool released(struct board_key key, uint64_t partition, bool again)
{
    struct uuid id = uuid_number(partition);
    return board_released(shm, key, &id, again);
}

/* PostgreSQL was asked at asked_us and named the partitions [first, first + count). */
static inline void answer(struct board_key key, uint64_t asked_us, uint64_t first, size_t count,
                          int64_t next_ms)
{
    struct uuid ids[1000];
    for (size_t i = 0; i < count; i++)
        ids[i] = uuid_number(first + i);
    board_looked(shm, key,
                 &(struct board_look){.from = BOARD_START,
                                      .reached = BOARD_END,
                                      .asked_us = asked_us,
                                      .partitions = ids,
                                      .count = count,
                                      .next_ms = next_ms});
}

/* The same of one part of the queue: what it named, and where the next part begins. */
static inline void answer_part(struct board_key key, int64_t from, int64_t reached, uint64_t first,
                               size_t count)
{
    struct uuid ids[10];
    for (size_t i = 0; i < count; i++)
        ids[i] = uuid_number(first + i);
    board_looked(shm, key,
                 &(struct board_look){.asked_us = clock_mono_us(),
                                      .from = from,
                                      .reached = reached,
                                      .partitions = ids,
                                      .count = count,
                                      .next_ms = -1});
}

/* A list that PostgreSQL has just said to be empty. */
static inline void open_list(struct board_key key)
{
    assert_int_equal(take(key), CLOSED);
    assert_true(last.ask);
    answer(key, clock_mono_us(), 0, 0, -1);
}

static inline struct board_stats stats(void)
{
    struct board_stats s;
    board_stats(shm, &s);
    return s;
}

/* Nothing is there, and nobody has to look again before being woken. */
static inline void assert_quiet(struct board_key key)
{
    assert_int_equal(take(key), NOTHING);
    assert_false(last.ask);
    assert_int_equal(last.again_ms, -1);
}

#endif
