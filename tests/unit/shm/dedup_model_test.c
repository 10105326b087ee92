/* The dedup index against a model of the log: what it vouches for is true, whatever was written,
 * noted, forgotten or lost in which order, and whoever died. */
#include "../soak.h"
#include "dedup_fixture.h"
#include "robust_list.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/wait.h>

/* One of many hands: pushes to any partition; some of them die before they say so, some are another
 * host's; failovers lose rows. */
static void random_hand(struct fixture *f, unsigned seed, int steps, int ids)
{
    struct push *push = mem_zalloc(sizeof *push);
    for (int step = 0; step < steps; step++) {
        size_t partition = (size_t)rand_r(&seed) % PARTITIONS;
        struct model_partition *p = &f->model->partitions[partition];
        push->count = rand_r(&seed) % 20 == 0 ? (size_t)rand_r(&seed) % BATCH_MAX + 1
                                              : (size_t)rand_r(&seed) % 20 + 1;
        for (size_t i = 0; i < push->count; i++)
            push->ids[i] = (uint32_t)(rand_r(&seed) % ids);
        ask(f, partition, push);
        if (rand_r(&seed) % 4 == 0)
            (void)usleep((useconds_t)rand_r(&seed) % 300);
        commit(f, partition, push);
        if (rand_r(&seed) % 30 != 0)
            note(f, partition, push);
        if (rand_r(&seed) % 50 == 0)
            read_up(f, BATCH_MAX);
        if (rand_r(&seed) % 300 == 0) {
            model_lock(p);
            lose_rows(p, rand_r(&seed) % 2000);
            shm_unlock(&p->lock);
        }
        if (rand_r(&seed) % 500 == 0)
            dedup_tend(f->shm, rand_r(&seed) % 2 == 0 ? 0 : 3600);
    }
    free(push->suspects.at);
    free(push);
}

static void random_pushes_against_the_model(void **state)
{
    random_hand(*state, 12345, sized(30000), IDS);
}

struct hand {
    pthread_t thread;
    struct fixture *fixture;
    unsigned seed;
    _Atomic bool stop;
};

static void *hand_run(void *arg)
{
    struct hand *h = arg;
    random_hand(h->fixture, h->seed, sized(8000), 3000);
    return NULL;
}

/* Drops tables all the time, whoever stores or searches in them. */
static void *drop_tables(void *arg)
{
    struct hand *h = arg;
    while (!atomic_load(&h->stop))
        dedup_tend(h->fixture->shm, 0);
    return NULL;
}

static void random_pushes_by_several_threads(void **state)
{
    struct hand hands[4], dropper = {.fixture = *state};
    assert_int_equal(pthread_create(&dropper.thread, NULL, drop_tables, &dropper), 0);
    for (unsigned i = 0; i < 4; i++) {
        hands[i] = (struct hand){.fixture = *state, .seed = 77 + i};
        assert_int_equal(pthread_create(&hands[i].thread, NULL, hand_run, &hands[i]), 0);
    }
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(pthread_join(hands[i].thread, NULL), 0);
    atomic_store(&dropper.stop, true);
    assert_int_equal(pthread_join(dropper.thread, NULL), 0);
}

/* Processes that are killed at any moment leave nothing behind that makes a vouch wrong. The
 * model's own statement is not what is tested: a child that died in it is not followed by another
 * one. */
static void random_pushes_by_processes_that_are_killed(void **state)
{
    skip_without_robust_list();
    struct fixture *f = *state;
    unsigned seed = 99;
    pid_t children[3] = {0};
    for (int round = 0; round < sized(60); round++) {
        size_t i = (size_t)round % 3;
        int status = 0;
        if (children[i] != 0) {
            (void)kill(children[i], SIGKILL);
            assert_int_equal(waitpid(children[i], &status, 0), children[i]);
            assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
        }
        children[i] = fork();
        if (children[i] == 0) {
            random_hand(f, seed + (unsigned)round, 1000000, 20000);
            _exit(0);
        }
        (void)usleep(20000 + (useconds_t)rand_r(&seed) % 10000);
    }
    for (size_t i = 0; i < 3; i++) {
        (void)kill(children[i], SIGKILL);
        (void)waitpid(children[i], NULL, 0);
    }
    random_hand(f, 1, 3000, 20000);
}

/* In a /dev/shm of its own, as containers have it: small, and filled up by somebody else. */
static void small_shm(void **state)
{
    struct fixture *f = *state;
    struct err err;
    struct dedup_stats stats;
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", "/dev/shm", "tmpfs", 0, "size=6900k") != 0)
        _exit(77);
    f->settings.dedup_cache_mb = 1024;
    f->settings.ack_registry_mb = 64;
    f->settings.ready_board_mb = 1;
    if (!shm_attach(&f->settings, &f->shm, &err)) {
        (void)fprintf(stderr, "%s\n", err.text);
        _exit(1);
    }
    random_hand(f, 5, 20000, IDS);
    for (uint32_t at = 0; at < 5000; at += 500)
        (void)pushed(f, 0, at, 500);
    dedup_stats(f->shm, &stats);
    bool used = stats.messages >= 5000;
    int fd = open("/dev/shm/filler", O_WRONLY | O_CREAT, 0600);
    static char zeros[4096];
    while (write(fd, zeros, sizeof zeros) == (ssize_t)sizeof zeros)
        ;
    random_hand(f, 6, 20000, IDS);
    dedup_tend(f->shm, 0); /* gives all of it back: there is nothing to store in any more */
    (void)usleep(2000);
    dedup_tend(f->shm, 0);
    while (write(fd, zeros, sizeof zeros) == (ssize_t)sizeof zeros)
        ;
    random_hand(f, 7, 2000, IDS);
    _exit(used ? 0 : 1);
}

static void a_small_or_full_dev_shm_is_no_error(void **state)
{
    int status;
    pid_t child = fork();
    if (child == 0)
        small_shm(state);
    assert_int_equal(waitpid(child, &status, 0), child);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
        skip(); /* mounting takes root */
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEDUP_TEST(random_pushes_against_the_model),
        DEDUP_TEST(random_pushes_by_several_threads),
        DEDUP_TEST(random_pushes_by_processes_that_are_killed),
        DEDUP_TEST(a_small_or_full_dev_shm_is_no_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
