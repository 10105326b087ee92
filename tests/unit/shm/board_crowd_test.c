/* The ready board in several processes: a holder that dies, many at once. */
#include "../soak.h"
#include "board_fixture.h"
#include "robust_list.h"

#include <signal.h>
#include <sys/wait.h>

enum { TRUST_MS = 1000 };

static const struct board_key A = {16, 1}, OTHER = {17, 1}; /* in different shards */

static struct board_stats stats(void)
{
    struct board_stats s;
    board_stats(shm, &s);
    return s;
}

/* PostgreSQL has just named the partitions [first, first + count). */
static void answer(struct board_key key, uint64_t first, size_t count)
{
    struct uuid ids[50];
    for (size_t i = 0; i < count; i++)
        ids[i] = uuid_number(first + i);
    board_looked(shm, key,
                 &(struct board_look){.from = BOARD_START,
                                      .reached = BOARD_END,
                                      .asked_us = clock_mono_us(),
                                      .partitions = ids,
                                      .count = count,
                                      .next_ms = 5});
}

static enum board_answer take(struct board_key key)
{
    return board_take(shm, key, TRUST_MS, (struct board_terms){.least = 1}).answer;
}

/* A process is killed while it holds a shard's lock: that shard is emptied, the others go on. */
static void test_a_holder_that_dies(void **)
{
    skip_without_robust_list();
    int held[2];
    char c;
    for (int i = 0; i < 2; i++) { /* the first contact is for SQL */
        (void)take(A);
        (void)take(OTHER);
        answer(A, 1, 1);
        answer(OTHER, 1, 0);
    }
    assert_int_equal(pipe(held), 0);
    pid_t pid = fork();
    if (pid == 0) {
        /* The shard of queues that 16 divides is the first, behind the head, and begins with its
         * lock. */
        char *shard = shm->board + SHM_ALIGN;
        if (shm_lock((pthread_mutex_t *)(void *)shard) != SHM_LOCKED)
            _exit(1);
        memset(shard + SHM_ALIGN, 0xa5, 20000); /* died in mid-write */
        if (write(held[1], "x", 1) == 1)
            (void)pause();
        _exit(1);
    }
    assert_int_equal(read(held[0], &c, 1), 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    (void)close(held[0]);
    (void)close(held[1]);
    assert_int_equal(take(A), BOARD_CLOSED);
    assert_int_equal(stats().shards_emptied, 1);
    assert_int_equal(take(OTHER), BOARD_EMPTY);
    answer(A, 1, 1);
    assert_int_equal(take(A), BOARD_TAKEN);
}

enum { CROWD = 4, CROWD_ROUNDS = 20000 };

static uint64_t random_next(uint64_t *x)
{
    *x = *x * 6364136223846793005u + 1442695040888963407u;
    return *x >> 33;
}

/* Everything that workers do, on keys and partitions that all share. */
static void crowd(uint64_t seed)
{
    uint64_t x = seed * 2654435761u + 1;
    for (int i = 0; i < sized(CROWD_ROUNDS); i++) {
        struct board_key key = {16 + random_next(&x) % 3 * 16, 1 + random_next(&x) % 3};
        uint64_t partition = random_next(&x) % 300;
        struct uuid id = uuid_number(partition);
        struct board_turn turn;
        now_us += random_next(&x) % 2000;
        switch (random_next(&x) % 16) {
        case 0:
            answer(key, partition, 50);
            break;
        case 1:
            board_doubt(shm, key);
            break;
        case 2:
            (void)board_released(shm, key, &id, random_next(&x) % 2 == 0);
            break;
        case 3:
        case 4:
        case 5:
        case 6:
            board_pushed(shm, key.queue, &id, i, 1);
            break;
        case 7:
            if (random_next(&x) % 20 == 0)
                board_forget(shm, key, clock_mono_us());
            break;
        default:
            turn = board_take(shm, key, TRUST_MS, (struct board_terms){.least = 1});
            if (turn.answer != BOARD_TAKEN)
                break;
            if (random_next(&x) % 4 == 0)
                board_missed(shm, key, &turn.partition);
            else
                board_served(shm, key, &turn.partition, random_next(&x) % 3 * 100, i, false);
            if (random_next(&x) % 2 == 0)
                (void)board_released(shm, key, &turn.partition, false);
        }
    }
}

/* Gives up all lists, one after the other; nothing must stay. */
static void assert_whole(void)
{
    for (uint64_t q = 16; q <= 48; q += 16)
        for (uint64_t g = 1; g <= 3; g++)
            board_forget(shm, (struct board_key){q, g}, UINT64_MAX);
    struct board_stats s = stats();
    assert_int_equal(s.lists, 0);
    assert_int_equal(s.entries, 0);
}

static void test_several_processes(void **)
{
    pid_t pids[CROWD];
    for (uint64_t i = 0; i < CROWD; i++) {
        pids[i] = fork();
        if (pids[i] == 0) {
            crowd(i);
            _exit(0);
        }
    }
    for (size_t i = 0; i < CROWD; i++) {
        int status;
        assert_int_equal(waitpid(pids[i], &status, 0), pids[i]);
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    }
    assert_true(stats().taken > (uint64_t)sized(CROWD_ROUNDS) / 4);
    assert_int_equal(stats().shards_emptied, 0);
    assert_whole();
}

static void test_killed_while_working(void **)
{
    skip_without_robust_list();
    for (uint64_t round = 0; round < 60; round++) {
        pid_t pid = fork();
        if (pid == 0)
            for (uint64_t i = 0;; i++)
                crowd(round + i);
        (void)usleep((useconds_t)(500 + round * 37));
        crowd(round);
        assert_int_equal(kill(pid, SIGKILL), 0);
        assert_int_equal(waitpid(pid, NULL, 0), pid);
    }
    assert_whole();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_holder_that_dies, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_several_processes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_killed_while_working, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
