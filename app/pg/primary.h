/* Keeps all connections of a process on the current primary. Private to app/pg.
 *
 * A frozen server closes no socket, so it looks the same as a slow statement. Silence therefore
 * only starts a probe: one extra connection that tries the current host first and then the others.
 * Connections are given up only when a different server turns out to accept writes. With a busy
 * primary, the probe reaches that same server or none, and nothing is interrupted.
 *
 * All lanes of a process share one event loop and one connection string. */
#ifndef PG_PRIMARY_H
#define PG_PRIMARY_H

struct connection;

/* Adds a lane's connection to those that follow the primary, or removes it. */
void primary_follow(struct connection *c);
void primary_unfollow(struct connection *c);

/* The first of them, or NULL. They are linked by `follower`. */
const struct connection *primary_followers(void);

/* The host at which a connection last reached the primary. */
unsigned primary_host(void);

/* Whether neither a statement nor the probe has had an answer for seconds. The probe then goes on
 * until a connection hears from the server. */
bool primary_is_cut_off(void);

/* A statement was started: watch for silence. */
void primary_watch(void);

/* The connection has reached a server that accepts writes. */
void primary_reached(const struct connection *c);

#endif
