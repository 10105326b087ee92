/* Finds nginx's processes as the children of its master. */
#include "pool/nginx_watch.h"

#include "base/bundled_nginx.h"
#include "base/logger.h"
#include "pool/watchdog.h"
#include "shm/liveness.h"
#include "shm/process.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A file that cannot be read gives an empty text. */
static void text_read(const char *path, char *text, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? 0 : read(fd, text, size - 1);
    text[n > 0 ? n : 0] = '\0';
    if (fd >= 0)
        (void)close(fd);
}

static void process_look(struct nginx_watch *watch, const struct nginx_watch *last, pid_t pid,
                         uint64_t limit_ms)
{
    struct process_activity activity = process_activity(pid);
    if (!activity.stopped || watch->count == NGINX_WATCH_MOST)
        return;
    uint64_t looks = 0;
    for (size_t i = 0; i < last->count; i++)
        if (last->stopped[i].pid == pid && last->stopped[i].work == activity.work)
            looks = last->stopped[i].looks + 1;
    if (looks * WATCHDOG_LOOK_MS < limit_ms) {
        watch->stopped[watch->count++] = (struct stopped_nginx){pid, activity.work, looks};
        return;
    }
    logger_error("pool", "nginx %d has made no progress for %" PRIu64 " s: killing it", (int)pid,
                 looks * WATCHDOG_LOOK_MS / 1000);
    (void)kill(pid, SIGKILL);
}

void nginx_watch_look(struct nginx_watch *watch, const struct settings *settings)
{
    const struct nginx_watch last = *watch;
    uint64_t limit_ms = liveness_limit_ms(settings);
    pid_t master = bundled_nginx_master(settings->run_dir);
    char path[64], children[16384];
    watch->count = 0;
    if (master == 0)
        return;
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)master, (int)master);
    text_read(path, children, sizeof children);
    /* A space follows each number that was read whole. */
    for (char *p = children; strchr(p, ' ') != NULL; p = strchr(p, ' ') + 1)
        process_look(watch, &last, (pid_t)strtol(p, NULL, 10), limit_ms);
    process_look(watch, &last, master, limit_ms);
}
