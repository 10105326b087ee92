/* Notices that the primary was replaced, and moves this process's connections to the new one. */
#include "pg/primary.h"

#include "pg/backlog.h"
#include "pg/connection.h"

enum {
    TICK_MS = 250,
    /* Silence before a probe starts, and the pause after one that has reached the primary. */
    PROBE_AFTER_MS = 2000,
    CUT_OFF_AFTER_MS = 2 * PROBE_AFTER_MS,
};

static void primary_tick(struct loop_timer *timer);

static struct {
    LIST_HEAD(, connection) followers;
    struct loop *loop;
    struct loop_timer timer; /* armed while a statement runs */
    struct connection probe;
    bool probing;
    /* The writable server that a connection reached last. */
    int64_t server;
    unsigned host;
    uint64_t reached_ms;
    bool replaced; /* the followers have yet to move there */
    bool is_cut_off;
} primary = {.timer.fire = primary_tick};

static void probe_stop(void)
{
    if (primary.probing)
        connection_close(&primary.probe);
    primary.probing = false;
}

static void probe_start(const struct connection *silent)
{
    struct pg_lane_config config = {.name = "probe", .conninfo = silent->conninfo};
    primary.probe = (struct connection){0};
    primary.probing = true;
    connection_init(&primary.probe, NULL, primary.loop, &config);
    connection_open(&primary.probe, silent->host);
}

/* Attempts to connect move too: they may be waiting for the frozen server. */
static void followers_move(void)
{
    struct connection *c;
    primary.replaced = false;
    LIST_FOREACH(c, &primary.followers, follower)
    {
        if (c->session.server != primary.server)
            connection_move(c, primary.host);
    }
}

/* The connection whose statement has been running longest; NULL when none runs. */
static const struct connection *longest_waiting(void)
{
    const struct connection *c, *longest = NULL;
    LIST_FOREACH(c, &primary.followers, follower)
    {
        if (c->job != NULL && (longest == NULL || c->asked_ms < longest->asked_ms))
            longest = c;
    }
    return longest;
}

/* When the server last sent anything to this process. */
static uint64_t last_heard_ms(void)
{
    uint64_t last_ms = primary.reached_ms;
    const struct connection *c;
    LIST_FOREACH(c, &primary.followers, follower)
    {
        if (c->state >= CONN_IDLE && c->heard_ms > last_ms)
            last_ms = c->heard_ms;
    }
    return last_ms;
}

static void primary_tick(struct loop_timer *)
{
    if (primary.replaced)
        followers_move();
    uint64_t now = loop_now_ms(primary.loop);
    const struct connection *waiting = longest_waiting();
    bool silent = waiting != NULL && now >= waiting->asked_ms + PROBE_AFTER_MS &&
                  now >= primary.reached_ms + PROBE_AFTER_MS;
    if (silent && primary.probing && now >= waiting->asked_ms + CUT_OFF_AFTER_MS)
        primary.is_cut_off = true;
    if (primary.is_cut_off && now < last_heard_ms() + CUT_OFF_AFTER_MS)
        primary.is_cut_off = false;
    if (!(silent || primary.is_cut_off) || (primary.probing && primary.probe.state == CONN_IDLE))
        probe_stop();
    else if (silent && !primary.probing)
        probe_start(waiting);
    if (waiting != NULL || primary.is_cut_off)
        primary_watch();
}

const struct connection *primary_followers(void)
{
    return LIST_FIRST(&primary.followers);
}

unsigned primary_host(void)
{
    return primary.host;
}

bool primary_is_cut_off(void)
{
    return primary.is_cut_off;
}

void primary_watch(void)
{
    if (!loop_timer_armed(&primary.timer))
        loop_timer_set(primary.loop, &primary.timer, loop_now_ms(primary.loop) + TICK_MS);
}

void primary_reached(const struct connection *c)
{
    primary.replaced |= primary.server != 0 && primary.server != c->session.server;
    primary.server = c->session.server;
    primary.host = c->host;
    primary.reached_ms = loop_now_ms(primary.loop);
    loop_timer_set(primary.loop, &primary.timer, primary.reached_ms);
}

void primary_follow(struct connection *c)
{
    primary.loop = c->loop;
    LIST_INSERT_HEAD(&primary.followers, c, follower);
}

void primary_unfollow(struct connection *c)
{
    LIST_REMOVE(c, follower);
    if (!LIST_EMPTY(&primary.followers))
        return;
    probe_stop();
    backlog_clear();
    loop_timer_cancel(primary.loop, &primary.timer);
    primary.server = 0;
    primary.host = 0;
    primary.replaced = false;
    primary.is_cut_off = false;
}
