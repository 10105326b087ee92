/* Start-time fair queueing over the lines of a lane. */
#include "pg/turns.h"

void turns_init(struct turns *turns)
{
    *turns = (struct turns){0};
    for (size_t i = 0; i < PG_LINES; i++)
        TAILQ_INIT(&turns->lines[i].jobs);
}

void turns_add(struct turns *turns, struct pg_job *job, bool first)
{
    struct turns_line *line = &turns->lines[job->line];
    if (line->queued++ == 0 && line->used_ms < turns->floor_ms)
        line->used_ms = turns->floor_ms;
    if (first)
        TAILQ_INSERT_HEAD(&line->jobs, job, link);
    else
        TAILQ_INSERT_TAIL(&line->jobs, job, link);
}

void turns_remove(struct turns *turns, struct pg_job *job)
{
    TAILQ_REMOVE(&turns->lines[job->line].jobs, job, link);
    turns->lines[job->line].queued--;
}

static size_t turns_line_ready(const struct turns *turns, size_t index, size_t connections)
{
    const struct turns_line *line = &turns->lines[index];
    if (index != PG_LINE_LARGE)
        return line->queued;
    size_t most = connections > 1 ? connections - 1 : 1;
    size_t room = most > line->running ? most - line->running : 0;
    return line->queued < room ? line->queued : room;
}

struct pg_job *turns_start(struct turns *turns, size_t connections)
{
    struct turns_line *next = NULL;
    for (size_t i = 0; i < PG_LINES; i++)
        if (turns_line_ready(turns, i, connections) > 0 &&
            (next == NULL || turns->lines[i].used_ms < next->used_ms))
            next = &turns->lines[i];
    if (next == NULL)
        return NULL;
    struct pg_job *job = TAILQ_FIRST(&next->jobs);
    turns_remove(turns, job);
    next->running++;
    if (turns->floor_ms < next->used_ms)
        turns->floor_ms = next->used_ms;
    next->used_ms++; /* a statement may take less than the clock can tell */
    return job;
}

void turns_end(struct turns *turns, const struct pg_job *job, uint64_t took_ms)
{
    turns->lines[job->line].running--;
    turns->lines[job->line].used_ms += took_ms;
}

size_t turns_queued(const struct turns *turns)
{
    size_t n = 0;
    for (size_t i = 0; i < PG_LINES; i++)
        n += turns->lines[i].queued;
    return n;
}

size_t turns_ready(const struct turns *turns, size_t connections)
{
    size_t n = 0;
    for (size_t i = 0; i < PG_LINES; i++)
        n += turns_line_ready(turns, i, connections);
    return n;
}
