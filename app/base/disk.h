/* The file system that PostgreSQL writes to: which one is watched, and how much of it stays free.
 */
#ifndef BASE_DISK_H
#define BASE_DISK_H

#include "base/settings.h"

#define DISK_MIB (UINT64_C(1) << 20)

/* All figures are bytes, and 0 unless `measured`. */
struct disk {
    bool measured;
    bool unreadable; /* a watched directory cannot be read; another one may have been measured */
    bool by_percent; /* QUEEN_DISK_HIGH_PCT decides the reserve */
    uint64_t size;
    uint64_t free;    /* without what only root may fill */
    uint64_t reserve; /* is kept for consuming, deleting and restarting */
    uint64_t relief;  /* above the reserve by so much, a full disk has room again */
    uint64_t floor;   /* the last part of the reserve: nothing that can wait is written into it */
};

/* Measures QUEEN_DATA_DIR, or else the private cluster. Without either, nothing is watched. */
struct disk disk_measure(const struct settings *s);

#endif
