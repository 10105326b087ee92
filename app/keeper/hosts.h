/* Hosts: wake-ups for parked pops travel between the keepers of one database, by NOTIFY on the
 * channel queen_hints. Payloads:
 *   "waiting"       polls wait on the sender's host: tell it of work for the next half minute
 *   "listening"     the same, but no poll waits: busy consumers there choose between queues
 *   hex digits      the words of hint_list.h, 16 digits each
 * One that is lost costs a fallback poll. Behind a pooler that does not keep a session per client
 * nothing is heard, and so nothing but those two is sent. */
#ifndef KEEPER_HOSTS_H
#define KEEPER_HOSTS_H

#include "keeper/keeper.h"
#include "shm/board_hosts.h"
#include "shm/fifo.h"

struct hosts;

/* What another host tells: at most PIPE_BUF bytes of records, valid during the call. The ready
 * board knows of them already. */
typedef void hosts_heard(void *owner, const struct wake_record *records, size_t count);

/* Listens, and passes on what the workers of this host tell each other. NULL with err. */
struct hosts *hosts_new(struct keeper *keeper, hosts_heard *heard, void *owner, struct err *err);
/* Tells the other hosts soon, in one statement with what else there is; nothing when none of
 * them listens. */
void hosts_tell(struct hosts *hosts, const struct wake_record *records, size_t count);
void hosts_tell_push(struct hosts *hosts, const struct board_event *push);
/* Its statements wait for no row. hosts_free() frees it. */
struct pg_lane *hosts_lane(const struct hosts *hosts);
void hosts_free(struct hosts *hosts);

#endif
