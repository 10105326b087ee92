/* Reads and writes the file of blocks. */
#include "log/block_file.h"

#include "log/spool.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DRAFT_SUFFIX ".new"

struct place {
    char dir[PATH_MAX], path[PATH_MAX + sizeof "/blocks"];
};

static void place_find(const struct settings *settings, struct place *place)
{
    spool_path(settings, place->dir, sizeof place->dir);
    (void)snprintf(place->path, sizeof place->path, "%s/blocks", place->dir);
}

void block_file_put(struct buf *records, struct slice name, int64_t ends_us)
{
    buf_printf(records, "%lld %.*s", (long long)ends_us, SLICE_WHOLE(name));
    buf_putc(records, '\0');
}

static bool file_replace(const struct place *place, struct slice records)
{
    char draft[sizeof place->path + sizeof DRAFT_SUFFIX];
    (void)snprintf(draft, sizeof draft, "%s" DRAFT_SUFFIX, place->path);
    FILE *file = fopen(draft, "we");
    if (file == NULL)
        return false;
    bool is_written =
        fwrite(records.p, records.n, 1, file) == 1 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    return fclose(file) == 0 && is_written && rename(draft, place->path) == 0;
}

bool block_file_write(const struct settings *settings, struct slice records, struct err *err)
{
    struct place place;
    place_find(settings, &place);
    if (records.n > 0 ? file_replace(&place, records) : unlink(place.path) == 0)
        return spool_sync_dir(place.dir, err);
    return (records.n == 0 && errno == ENOENT) ||
           err_set(err, "cannot write %s: %s", place.path, strerror(errno));
}

bool block_file_read(const struct settings *settings,
                     void (*found)(struct slice name, int64_t ends_us, void *context),
                     void *context, struct err *err)
{
    struct place place;
    place_find(settings, &place);
    FILE *file = fopen(place.path, "re");
    if (file == NULL)
        return errno == ENOENT || err_set(err, "cannot read %s: %s", place.path, strerror(errno));
    char *record = NULL, *rest;
    size_t room = 0;
    while (getdelim(&record, &room, '\0', file) > 0) {
        int64_t ends_us = strtoll(record, &rest, 10);
        if (*rest == ' ')
            found(slice_of(rest + 1), ends_us, context);
    }
    bool is_whole =
        !ferror(file) || err_set(err, "cannot read %s: %s", place.path, strerror(errno));
    free(record);
    (void)fclose(file);
    return is_whole;
}
