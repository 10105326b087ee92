/* A host's copy of the list of blocks, for workers that start while the database is away. It lies
 * in the spool's directory, which outlasts a restart, and exists only while the list has entries.
 *
 * Each record is "END NAME" and a NUL. END is in microseconds since 1970, and NAME is as in
 * blocks_list_v1. */
#ifndef LOG_BLOCK_FILE_H
#define LOG_BLOCK_FILE_H

#include "base/buf.h"
#include "base/settings.h"

void block_file_put(struct buf *records, struct slice name, int64_t ends_us);

/* Replaces the file in one durable step. */
[[nodiscard]] bool block_file_write(const struct settings *settings, struct slice records,
                                    struct err *err);

/* Calls found() for each record. A missing file has none. */
[[nodiscard]] bool block_file_read(const struct settings *settings,
                                   void (*found)(struct slice name, int64_t ends_us, void *context),
                                   void *context, struct err *err);

#endif
