/* No message is taken that PostgreSQL may have no room for: a full disk would stop acks as well. */
#include "worker/core/worker.h"

#include "base/logger.h"

#include <sys/statvfs.h>

/* Below the limit by so much, pushes are taken again. */
enum { STORAGE_RELIEF_PCT = 2 };

static enum storage storage_now(const struct worker *w)
{
    const struct settings *s = &w->settings;
    struct statvfs fs;
    if (*s->data_dir == '\0')
        return STORAGE_FREE;
    if (statvfs(s->data_dir, &fs) != 0)
        return STORAGE_UNKNOWN;
    /* As df(1) tells it: what only root may fill does not count. */
    uint64_t used = fs.f_blocks - fs.f_bfree, all = used + fs.f_bavail;
    int64_t limit = s->disk_high_pct - (w->storage == STORAGE_FULL ? STORAGE_RELIEF_PCT : 0);
    return all > 0 && (int64_t)(100 * used / all) >= limit ? STORAGE_FULL : STORAGE_FREE;
}

void storage_look(struct worker *w)
{
    static const char *const news[] = {[STORAGE_FREE] = "has room: pushes are taken",
                                       [STORAGE_FULL] = "is nearly full: pushes are refused",
                                       [STORAGE_UNKNOWN] = "cannot be read: pushes are taken"};
    enum storage now = storage_now(w);
    if (now != w->storage)
        logger_warn("worker", "the file system of QUEEN_DATA_DIR, %s, %s", w->settings.data_dir,
                    news[now]);
    w->storage = now;
}

bool storage_refuses(const struct worker *w, struct request *r)
{
    struct buf body = {0};
    if (w->storage != STORAGE_FULL)
        return false;
    BUF_PUT_LITERAL(&body, "{\"error\":\"storage_full\",\"code\":\"storage_full\"}");
    request_answer(r, 507, NULL, (struct slice){0}, &body);
    return true;
}
