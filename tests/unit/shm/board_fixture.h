/* For tests of the ready board: a board of its own, and a clock that the test moves. */
#ifndef TESTS_BOARD_FIXTURE_H
#define TESTS_BOARD_FIXTURE_H

#include "base/clock.h"
#include "shm/board.h"
#include "shm/layout.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* All that base/clock.c has, so that this stands in for it. */
static uint64_t now_us;

uint64_t clock_mono_us(void)
{
    return ++now_us;
}

uint64_t clock_mono_ms(void)
{
    return clock_mono_us() / 1000;
}

int64_t clock_wall_us(void)
{
    return (int64_t)clock_mono_us();
}

void clock_iso_utc(int64_t, char out[CLOCK_ISO_SIZE])
{
    *out = '\0';
}

static inline void pass_ms(uint64_t ms)
{
    now_us += ms * 1000;
}

static char run_dir[64];
static struct settings settings;
static struct shm *shm;

static int set_up(void **)
{
    struct err err;
    (void)strcpy(run_dir, "/tmp/queen-board-test-XXXXXX");
    assert_non_null(mkdtemp(run_dir));
    assert_true(settings_load(&settings, &err));
    settings.run_dir = run_dir;
    settings.ack_registry_mb = settings.dedup_cache_mb = settings.ready_board_mb = 1;
    settings.worker_slots = 4;
    assert_true(shm_attach(&settings, &shm, &err));
    now_us = 1000000000;
    return 0;
}

static int tear_down(void **)
{
    struct err err;
    char path[128];
    shm_detach(shm);
    assert_true(shm_remove(&settings, &err));
    (void)snprintf(path, sizeof path, "%s/shm.lock", run_dir);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(run_dir), 0);
    return 0;
}

static struct uuid uuid_number(uint64_t n)
{
    struct uuid u = {{0}};
    memcpy(u.bytes + 8, &n, sizeof n);
    return u;
}

static inline uint64_t number_of(const struct uuid *u)
{
    uint64_t n;
    memcpy(&n, u->bytes + 8, sizeof n);
    return n;
}

#endif
