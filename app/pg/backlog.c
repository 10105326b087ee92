/* Keeps the attempts to connect that wait in a pooler's queue. */
#include "pg/backlog.h"

#include "base/table.h"

#include <stdlib.h>
#include <string.h>

/* By default PgBouncer ends a wait after 120 s. An older attempt waits for a frozen server. */
enum { OLDEST_MS = 125000 };

struct entry {
    LIST_ENTRY(entry) link;
    struct loop *loop;
    struct loop_io io;
    struct loop_timer timer;
    struct attempt attempt;
    unsigned server;
    char lane[];
};

static LIST_HEAD(, entry) entries;

static struct attempt entry_remove(struct entry *e)
{
    struct attempt attempt = e->attempt;
    loop_unwatch(e->loop, &e->io);
    loop_timer_cancel(e->loop, &e->timer);
    LIST_REMOVE(e, link);
    free(e);
    return attempt;
}

static void entry_answered(struct loop_io *io, uint32_t)
{
    PQfinish(entry_remove(TABLE_OWNER(io, struct entry, io)).pg);
}

static void entry_expired(struct loop_timer *timer)
{
    PQfinish(entry_remove(TABLE_OWNER(timer, struct entry, timer)).pg);
}

void backlog_keep(struct loop *loop, const char *lane, unsigned server, struct attempt attempt)
{
    size_t size = strlen(lane) + 1;
    struct entry *e = mem_zalloc(sizeof *e + size);
    memcpy(e->lane, lane, size);
    e->loop = loop;
    e->attempt = attempt;
    e->server = server;
    e->io.slot = -1;
    e->timer.fire = entry_expired;
    LIST_INSERT_HEAD(&entries, e, link);
    loop_timer_set(loop, &e->timer, attempt.since_ms + OLDEST_MS);
    struct err err;
    if (!loop_watch(loop, &e->io, PQsocket(attempt.pg), EPOLLIN, entry_answered, &err))
        die("cannot watch a database connection: %s", err.text);
}

struct attempt backlog_take(const char *lane, unsigned server)
{
    for (struct entry *e = LIST_FIRST(&entries); e != NULL; e = LIST_NEXT(e, link))
        if (e->server == server && strcmp(e->lane, lane) == 0)
            return entry_remove(e);
    return (struct attempt){0};
}

void backlog_clear(void)
{
    for (struct entry *e = LIST_FIRST(&entries), *next; e != NULL; e = next) {
        next = LIST_NEXT(e, link);
        PQfinish(entry_remove(e).pg);
    }
}
