/* queenctl status, registry, shm-remove: what the shared memory of this host's instance says. */
#include "ctl/ctl.h"

#include "base/logger.h"
#include "ctl/notices.h"
#include "ctl/upgrade_check.h"
#include "shm/board.h"
#include "shm/registry.h"
#include "shm/shm_json.h"
#include "shm/slots.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

static const char *slot_kind_name(enum slot_kind kind)
{
    static const char *const names[] = {"free", "worker", "flusher", "keeper"};
    return names[kind];
}

struct database_state {
    bool reachable;
    int version; /* as PQserverVersion() */
    char text[512];
};

static void database_look(const struct settings *settings, struct database_state *out)
{
    struct err err;
    *out = (struct database_state){0};
    PGconn *pg = ctl_connect(settings, &err);
    if (pg == NULL) {
        (void)snprintf(out->text, sizeof out->text, "%s", err.text);
        return;
    }
    PGresult *r = PQexec(pg, "select 1");
    out->reachable = PQresultStatus(r) == PGRES_TUPLES_OK;
    out->version = PQserverVersion(pg);
    if (!out->reachable)
        (void)snprintf(out->text, sizeof out->text, "%s", PQresultErrorMessage(r));
    PQclear(r);
    PQfinish(pg);
}

static void number_put(struct buf *out, const char *name, uint64_t value)
{
    buf_printf(out, "  %-22s %" PRIu64 "\n", name, value);
}

static void slots_put(struct buf *out, struct shm *shm)
{
    struct slot_info slot;
    bool first = true;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++) {
        if (slot.kind == SLOT_FREE)
            continue;
        buf_printf(out, "  %4" PRIu32 " %-8s pid %-8" PRId32 " %-6s heartbeat %" PRIu64 " ms\n",
                   slot.index, slot_kind_name(slot.kind), slot.pid, slot.alive ? "alive" : "dead",
                   slot.heartbeat_age_ms);
        first = false;
    }
    if (first)
        BUF_PUT_LITERAL(out, "  none\n");
}

static void counters_put(struct buf *out, struct shm *shm)
{
    struct slot_counters c;
    slot_counters_sum(shm, &c);
#define COUNTER(field, prometheus, help) number_put(out, #field, c.field);
#define GAUGE(field, prometheus, help)   COUNTER(field, prometheus, help)
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
}

static void registry_put_stats(struct buf *out, struct shm *shm)
{
    struct registry_stats s;
    registry_stats(shm, &s);
    number_put(out, "entries", s.entries);
    number_put(out, "capacity", s.capacity);
    number_put(out, "inserts", s.inserts);
    number_put(out, "hits", s.hits);
    number_put(out, "misses", s.misses);
    number_put(out, "evictions", s.evictions);
    number_put(out, "expired", s.expired);
    number_put(out, "shards_emptied", s.shards_emptied);
}

static void board_put_stats(struct buf *out, struct shm *shm)
{
    struct board_stats s;
    board_stats(shm, &s);
    number_put(out, "lists", s.lists);
    number_put(out, "entries", s.entries);
    number_put(out, "capacity", s.capacity);
    number_put(out, "taken", s.taken);
    number_put(out, "missed", s.missed);
    number_put(out, "asked", s.asked);
    number_put(out, "overflows", s.overflows);
    number_put(out, "shards_emptied", s.shards_emptied);
}

/* False if it has written that an upgrade is unfinished. */
static bool upgrade_put(struct buf *out, const struct settings *settings)
{
    struct err err;
    if (upgrade_check(settings, &err))
        return true;
    buf_printf(out, "upgrade: %s\n", err.text);
    return false;
}

static void status_json(struct buf *out, const struct settings *settings,
                        const struct database_state *db, struct shm *shm)
{
    struct err ignored;
    struct json_object *status = json_tree_new();
    struct json_object *database = json_tree_add_object(status, "database");
    json_tree_add_bool(database, "reachable", db->reachable);
    json_tree_add_int(database, "version", db->version);
    if (!db->reachable)
        json_tree_add_text(database, "error", db->text);
    shm_json_add(shm, status);
    json_tree_add_bool(status, "upgradeUnfinished", !upgrade_check(settings, &ignored));
    json_tree_write(out, status);
    buf_putc(out, '\n');
}

static void notices_put(struct buf *out, const struct settings *settings, struct shm *shm)
{
    struct notice notices[NOTICES_MOST];
    size_t count = notices_find(settings, shm, notices);
    for (size_t i = 0; i < count; i++)
        buf_printf(out, "%s: %s\n", notices[i].topic, notices[i].text);
}

static void status_text(struct buf *out, const struct settings *settings,
                        const struct database_state *db, struct shm *shm)
{
    if (db->reachable)
        buf_printf(out, "database: reachable, PostgreSQL %d.%d\n", db->version / 10000,
                   db->version % 10000);
    else
        buf_printf(out, "database: NOT reachable: %s\n", db->text);
    BUF_PUT_LITERAL(out, "processes:\n");
    slots_put(out, shm);
    BUF_PUT_LITERAL(out, "counters:\n");
    counters_put(out, shm);
    BUF_PUT_LITERAL(out, "ack registry:\n");
    registry_put_stats(out, shm);
    BUF_PUT_LITERAL(out, "ready board:\n");
    board_put_stats(out, shm);
    notices_put(out, settings, shm);
}

static int print_all(struct buf *out, int code)
{
    bool done = fwrite(out->p, 1, out->n, stdout) == out->n && fflush(stdout) == 0;
    buf_free(out);
    return done ? code : CTL_FAILED;
}

struct shm *ctl_find_segment(const struct settings *s, struct err *err)
{
    char name[SHM_NAME_SIZE], path[PATH_MAX];
    struct shm *shm = NULL;
    if (!shm_name(s, name, err))
        return NULL;
    (void)snprintf(path, sizeof path, "/dev/shm%s", name);
    bool found = access(path, F_OK) == 0
                     ? shm_attach(s, &shm, err)
                     : err_set(err, "this user has no instance in %s", s->run_dir);
    return found ? shm : NULL;
}

static struct shm *shm_of(const struct settings *settings)
{
    struct err err;
    struct shm *shm;
    if (shm_attach(settings, &shm, &err))
        return shm;
    logger_error("shm", "%s", err.text);
    return NULL;
}

int status_run(const struct settings *settings, bool json)
{
    struct database_state db;
    struct buf out = {0};
    struct shm *shm = shm_of(settings);
    int code = CTL_FAILED;
    if (shm != NULL) {
        database_look(settings, &db);
        if (json)
            status_json(&out, settings, &db, shm);
        else
            status_text(&out, settings, &db, shm);
        shm_detach(shm);
        code = db.reachable ? CTL_OK : CTL_DEGRADED;
    }
    if (!json)
        (void)upgrade_put(&out, settings);
    return out.n > 0 ? print_all(&out, code) : code;
}

int status_upgrade_run(const struct settings *settings)
{
    struct buf out = {0};
    if (!upgrade_put(&out, settings))
        return print_all(&out, CTL_FAILED);
    BUF_PUT_LITERAL(&out, "upgrade: none is pending\n");
    return print_all(&out, CTL_OK);
}

int registry_run(const struct settings *settings)
{
    struct buf out = {0};
    struct shm *shm = shm_of(settings);
    if (shm == NULL)
        return CTL_FAILED;
    registry_put_stats(&out, shm);
    shm_detach(shm);
    return print_all(&out, CTL_OK);
}

/* A newcomer would make another segment next to the one that running processes keep, so it has to
 * be known that there are none. One of another layout or geometry is refused while it is in use. */
int shm_remove_run(const struct settings *settings, bool force)
{
    struct err err;
    struct shm *shm = NULL;
    struct slot_info slot;
    if (!force && (shm = shm_of(settings)) == NULL) {
        logger_error("shm", "stop the instance, then use --force");
        return CTL_FAILED;
    }
    int32_t user = 0;
    for (uint32_t i = 0; shm != NULL && slot_read(shm, i, &slot); i++)
        if (slot.kind != SLOT_FREE && slot.alive)
            user = slot.pid;
    if (shm != NULL)
        shm_detach(shm);
    if (user != 0) {
        logger_error("shm", "in use by process %" PRId32, user);
        return CTL_FAILED;
    }
    if (!shm_remove(settings, &err)) {
        logger_error("shm", "%s", err.text);
        return CTL_FAILED;
    }
    return CTL_OK;
}
