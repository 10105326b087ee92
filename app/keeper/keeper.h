/* One queen-keeper process: what its tasks share. One thread, one loop. */
#ifndef KEEPER_KEEPER_H
#define KEEPER_KEEPER_H

#include "base/loop.h"
#include "base/settings.h"
#include "log/cipher.h"
#include "pg/lane.h"
#include "shm/shm.h"
#include "shm/slots.h"
#include "shm/space.h"
#include "store/store.h"

struct keeper {
    struct settings settings;
    struct loop *loop;
    struct shm *shm;
    struct slot slot;
    struct pg_lane *lane;
    struct cipher *cipher;          /* NULL without QUEEN_ENCRYPTION_KEY */
    struct pg_lane *timers_lane;    /* owned by timers.c */
    struct store store;             /* for all that the keeper stores */
    struct buf hashes;              /* the store's scratch */
    struct dedup_suspects suspects; /* the store's scratch */
    struct space space;             /* at the last look of headroom.c */
    struct outbox *outbox;
    struct readers *readers;
    struct upkeep *upkeep;
    struct loop_timer heartbeat_timer, sweep_timer;
    struct loop_io signals;
    bool stopping; /* outcomes of jobs that the exit cut short are no news */
};

#endif
