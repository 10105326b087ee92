/* Whether the database has room for more data. All processes of the host share the verdict, so
 * they agree while the free space lies between the reserve and its relief. No lock is needed. */
#ifndef SHM_SPACE_H
#define SHM_SPACE_H

#include "base/disk.h"
#include "shm/shm.h"

struct space {
    struct disk disk;
    uint64_t reusable;  /* bytes inside the message table that new messages fill first */
    bool full;          /* new messages are refused */
    bool exhausted;     /* the reserve is nearly used up: work that copies messages waits */
    bool database_full; /* PostgreSQL has reported a full disk in the last seconds */
};

/* Measures the disk and changes nothing. */
struct space space_read(const struct shm *shm, const struct settings *s);

/* Measures the disk, and publishes and logs a new verdict. taken: bytes that the caller has
 * accepted since its last look; they use up reusable space. */
struct space space_look(struct shm *shm, const struct settings *s, uint64_t taken);

/* The reusable bytes that count as free. Other tables and the WAL cannot use them, so they replace
 * half the reserve at most. */
uint64_t space_credit(const struct space *space);

/* Whether a measured disk has no more than `margin` bytes above its reserve. */
bool space_is_short(const struct space *space, uint64_t margin);

/* "ok", "full", "unknown" or "unwatched". */
const char *space_name(const struct space *space);

void space_set_reusable(struct shm *shm, uint64_t bytes);
void space_note_database_full(struct shm *shm);

#endif
