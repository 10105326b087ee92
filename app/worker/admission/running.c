/* Counts running requests against a limit that follows the throughput. */
#include "worker/admission/running.h"

/* Two of the largest bodies may run, so that one is read while the other commits. */
enum { RUNNER_MAX_UNITS = RUNNING_MIN_LIMIT / 2 };

size_t running_units(uint64_t body_bytes)
{
    uint64_t units = 1 + body_bytes / RUNNING_UNIT_BYTES;
    return units < RUNNER_MAX_UNITS ? (size_t)units : RUNNER_MAX_UNITS;
}

void running_init(struct running *running, uint64_t window_ms)
{
    *running = (struct running){.window_ms = window_ms};
    TAILQ_INIT(&running->runners);
}

static void running_advance(struct running *running, uint64_t now_ms)
{
    uint64_t window = now_ms / running->window_ms;
    if (window == running->window)
        return;
    running->finished[1] = window == running->window + 1 ? running->finished[0] : 0;
    running->finished[0] = 0;
    running->window = window;
}

bool running_has_room(struct running *running, uint64_t now_ms)
{
    size_t units = running->units;
    running_advance(running, now_ms);
    return units < RUNNING_MIN_LIMIT ||
           (units < RUNNING_MAX_LIMIT &&
            (units < running->finished[0] || units < running->finished[1]));
}

bool running_is_stuck(const struct running *running, uint64_t tenant)
{
    return running->overdue[tenant % RUNNING_TENANTS] >= RUNNING_MAX_OVERDUE;
}

void running_note_answer(struct running *running, uint64_t tenant, uint64_t now_ms)
{
    running->answered_ms[tenant % RUNNING_TENANTS] = now_ms;
}

bool running_is_stalled(const struct running *running, uint64_t tenant, uint64_t now_ms)
{
    return now_ms > running->answered_ms[tenant % RUNNING_TENANTS] + running->window_ms;
}

void running_add(struct running *running, struct runner *runner, uint64_t tenant,
                 uint64_t body_bytes, uint64_t now_ms)
{
    *runner = (struct runner){.running = running,
                              .tenant = tenant,
                              .units = running_units(body_bytes),
                              .since_ms = now_ms,
                              .arriving = true};
    TAILQ_INSERT_TAIL(&running->runners, runner, link);
    running->units += runner->units;
    running->arriving++;
}

void runner_arrived(struct runner *runner)
{
    if (runner->running != NULL && runner->arriving)
        runner->running->arriving--;
    runner->arriving = false;
}

static void runner_remove(struct running *running, struct runner *runner)
{
    runner_arrived(runner);
    TAILQ_REMOVE(&running->runners, runner, link);
    running->units -= runner->units;
}

void runner_finished(struct runner *runner, uint64_t now_ms)
{
    struct running *running = runner->running;
    if (running == NULL)
        return;
    running_advance(running, now_ms);
    running->finished[0] += runner->units;
    runner_cancel(runner);
}

void runner_cancel(struct runner *runner)
{
    struct running *running = runner->running;
    if (running == NULL)
        return;
    if (runner->overdue)
        running->overdue[runner->tenant % RUNNING_TENANTS] -= runner->units;
    else
        runner_remove(running, runner);
    runner->running = NULL;
}

void running_forget_old(struct running *running, uint64_t now_ms)
{
    struct runner *oldest;
    while ((oldest = TAILQ_FIRST(&running->runners)) != NULL &&
           now_ms > oldest->since_ms + running->window_ms) {
        runner_remove(running, oldest);
        oldest->overdue = true;
        running->overdue[oldest->tenant % RUNNING_TENANTS] += oldest->units;
    }
}
