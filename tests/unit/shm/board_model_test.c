/* The ready board against a model of PostgreSQL: pushes, claims, acks, questions and what the
 * workers tell the board of them happen in any order. When everything was told, a pop is never left
 * waiting for something that is claimable. */
#include "../soak.h"
#include "board_fixture.h"

enum {
    PARTITIONS = 6,
    GROUPS = 2,
    STEPS = 200, /* at most; then everything that is on its way arrives */
    ROUNDS = 50000,
    JOBS = 4096,
    LEASE_MS = 5000,
    TRUST_MS = 60000, /* longer than any round: nothing is found by asking now and then */
    LATE_MS = 1000,   /* nothing is on its way for longer */
};

static const uint64_t QUEUE = 16;
static uint64_t dice;

static uint64_t roll(uint64_t sides)
{
    dice = dice * 6364136223846793005u + 1442695040888963407u;
    return (dice >> 33) % sides;
}

/* What PostgreSQL knows. */
static int64_t pushed[PARTITIONS]; /* last offset */
static struct cursor {
    int64_t committed, batch_end;
    uint64_t lease, ends_us; /* lease 0 = none */
} cursors[PARTITIONS][GROUPS];
static uint64_t leases;

static bool is_leased(const struct cursor *c)
{
    return c->lease != 0 && c->ends_us > now_us;
}

static bool is_claimable(size_t p, size_t g)
{
    return !is_leased(&cursors[p][g]) && cursors[p][g].committed < pushed[p];
}

/* What is on its way, and will happen some time: in PostgreSQL, with a client, or on the board. */
struct job {
    enum {
        TELL_PUSH,
        CLAIM,
        SEARCH,
        TELL_SERVED,
        TELL_MISSED,
        CONSUME,
        TELL_RELEASED,
        LOOK,
        TELL_LOOK
    } kind;
    size_t p, g;
    int64_t offset;
    uint64_t lease, asked_us;
    bool more;
    struct uuid ready[PARTITIONS];
    size_t count;
    int64_t next_ms;
};
static struct job jobs[JOBS];
static size_t job_count;

static void job_add(struct job job)
{
    assert_true(job_count < JOBS);
    jobs[job_count++] = job;
}

static struct board_key key_of(size_t g)
{
    return (struct board_key){QUEUE, g + 1};
}

static void push(size_t p)
{
    pushed[p]++;
    job_add((struct job){.kind = TELL_PUSH, .p = p, .offset = pushed[p]});
}

/* A pop; returns what the board said. */
static struct board_turn pop(size_t g)
{
    struct board_turn turn = board_take(shm, key_of(g), TRUST_MS, (struct board_terms){.least = 1});
    if (turn.ask)
        job_add((struct job){.kind = LOOK, .g = g, .asked_us = clock_mono_us()});
    if (turn.answer == BOARD_CLOSED)
        job_add((struct job){.kind = SEARCH, .g = g});
    if (turn.answer == BOARD_TAKEN)
        job_add((struct job){.kind = CLAIM, .g = g, .p = number_of(&turn.partition)});
    return turn;
}

/* In PostgreSQL. searched: what is left behind the batch is not told. */
static void claim(size_t p, size_t g, bool searched)
{
    struct cursor *c = &cursors[p][g];
    if (!is_claimable(p, g)) {
        if (!searched)
            job_add((struct job){.kind = TELL_MISSED, .p = p, .g = g});
        return;
    }
    c->batch_end = c->committed + 1 + (int64_t)roll((uint64_t)(pushed[p] - c->committed));
    c->lease = ++leases;
    c->ends_us = now_us + LEASE_MS * 1000;
    job_add((struct job){.kind = TELL_SERVED,
                         .p = p,
                         .g = g,
                         .offset = c->batch_end,
                         .lease = c->lease,
                         .more = searched || pushed[p] > c->batch_end});
}

static void search(size_t g)
{
    size_t first = roll(PARTITIONS);
    for (size_t i = 0; i < PARTITIONS; i++) {
        size_t p = (first + i) % PARTITIONS;
        if (is_claimable(p, g)) {
            claim(p, g, true);
            return;
        }
    }
}

/* A client acks its batch, or nacks it, or forgets it. */
static void consume(const struct job *batch)
{
    struct cursor *c = &cursors[batch->p][batch->g];
    bool nack = roll(8) == 0;
    if (roll(8) == 0 || !is_leased(c) || c->lease != batch->lease)
        return;
    if (!nack)
        c->committed = c->batch_end;
    c->lease = 0;
    job_add((struct job){.kind = TELL_RELEASED, .p = batch->p, .g = batch->g, .more = nack});
}

static void look(struct job job)
{
    job.kind = TELL_LOOK;
    job.next_ms = -1;
    for (size_t p = 0; p < PARTITIONS; p++) {
        const struct cursor *c = &cursors[p][job.g];
        int64_t left_ms = (int64_t)((c->ends_us - now_us) / 1000) + 1;
        if (is_claimable(p, job.g))
            job.ready[job.count++] = uuid_number(p);
        else if (is_leased(c) && (job.next_ms < 0 || left_ms < job.next_ms))
            job.next_ms = left_ms;
    }
    job_add(job);
}

static void run(size_t at)
{
    struct job job = jobs[at];
    struct uuid id = uuid_number(job.p);
    jobs[at] = jobs[--job_count];
    switch (job.kind) {
    case TELL_PUSH:
        board_pushed(shm, QUEUE, &id, job.offset, 1);
        break;
    case CLAIM:
        claim(job.p, job.g, false);
        break;
    case SEARCH:
        search(job.g);
        break;
    case TELL_SERVED:
        board_served(shm, key_of(job.g), &id, LEASE_MS, job.offset, job.more);
        job.kind = CONSUME;
        job_add(job);
        break;
    case TELL_MISSED:
        board_missed(shm, key_of(job.g), &id);
        break;
    case CONSUME:
        consume(&job);
        break;
    case TELL_RELEASED:
        (void)board_released(shm, key_of(job.g), &id, job.more);
        break;
    case LOOK:
        look(job);
        break;
    case TELL_LOOK:
        board_looked(shm, key_of(job.g),
                     &(struct board_look){.from = BOARD_START,
                                          .reached = BOARD_END,
                                          .asked_us = job.asked_us,
                                          .partitions = job.ready,
                                          .count = job.count,
                                          .next_ms = job.next_ms});
    }
}

/* Everything arrives, but clients may keep their batches. */
static void settle(bool clients)
{
    for (size_t i = 0; i < job_count;) {
        if (clients || jobs[i].kind != CONSUME) {
            run(i);
            i = 0;
        } else {
            i++;
        }
    }
}

/* A poll that waits for whatever is claimable, alone with the board. */
static void assert_served(size_t g)
{
    for (int tries = 0;; tries++) {
        bool any = false;
        for (size_t p = 0; p < PARTITIONS; p++)
            any |= is_claimable(p, g);
        struct board_turn turn = pop(g);
        bool searched = turn.answer == BOARD_CLOSED;
        settle(false);
        if (!any && !turn.ask && (searched || turn.answer == BOARD_EMPTY))
            return;
        if (turn.answer == BOARD_EMPTY && !turn.ask) {
            assert_in_range(turn.again_ms, 1, LATE_MS);
            pass_ms((uint64_t)turn.again_ms);
        }
        assert_true(tries < 100);
    }
}

static void test_nothing_is_left_behind(void **)
{
    uint64_t rounds = (uint64_t)sized(ROUNDS);
    for (uint64_t round = 0; round < rounds; round++) {
        dice = round;
        for (uint64_t i = roll(STEPS); i > 0; i--) {
            if (roll(STEPS) == 0) /* as after a holder that died */
                board_forget(shm, key_of(roll(GROUPS)), clock_mono_us());
            now_us += roll(2 * LATE_MS * 1000 / STEPS);
            uint64_t what = roll(10);
            if (what < 1)
                push(roll(PARTITIONS));
            else if (what < 3)
                (void)pop(roll(GROUPS));
            else if (job_count > 0)
                run(roll(job_count));
        }
        settle(roll(2) == 0);
        if (roll(4) == 0) /* what the clients keep runs out */
            pass_ms(LEASE_MS);
        for (size_t g = 0; g < GROUPS; g++)
            assert_served(g);
        settle(true);
    }
    struct board_stats s;
    board_stats(shm, &s);
    assert_true(s.taken > rounds && s.missed > rounds / 100); /* it has seen all kinds of days */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_nothing_is_left_behind, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
