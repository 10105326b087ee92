/* The files by which workers tell nginx that a line is full. */
#include "worker/core/shedding.h"

#include "base/clock.h"
#include "base/table.h"
#include "shm/refusals.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TENTH_US = 100000, MOST_LINES = 32, LINE_NAME_BYTES = 96 };

struct shedding {
    struct worker *w;
    struct loop_timer tidy;
    int64_t tenth; /* since the epoch */
    struct full_line {
        char name[LINE_NAME_BYTES + 1];
        bool has_file;
    } lines[MOST_LINES]; /* those that this worker has found full in that tenth */
    size_t count;
};

static void file_path(const struct shedding *s, const struct full_line *line, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/nginx/full/%lld.%d.%s", s->w->settings.run_dir,
                   (long long)(s->tenth / 10), (int)(s->tenth % 10), line->name);
}

static void shedding_tidy(struct loop_timer *timer)
{
    struct shedding *s = TABLE_OWNER(timer, struct shedding, tidy);
    char path[PATH_MAX];
    while (s->count > 0) {
        const struct full_line *line = &s->lines[--s->count];
        file_path(s, line, path);
        if (line->has_file)
            (void)unlink(path);
    }
}

static bool name_is_plain(struct slice name)
{
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && strchr("._-", name.p[i]) == NULL)
            return false;
    return name.n > 0 && name.n <= LINE_NAME_BYTES;
}

/* One worker that is stuck must not close the way to the others. */
static bool most_workers_agree(const struct shedding *s, struct slice name)
{
    uint32_t indexes[SLOT_MOST_WORKERS];
    struct slice tenth = {(const char *)&s->tenth, sizeof s->tenth};
    size_t workers = slot_workers(s->w->shm, NULL, indexes, SLOT_MOST_WORKERS);
    return 2 * refusals_vote(s->w->shm, table_hash(name, tenth)) > workers;
}

void shedding_note(struct shedding *s, const struct request *r)
{
    struct slice name = request_header(r, "Queen-Line");
    int64_t tenth = clock_wall_us() / TENTH_US;
    if (tenth != s->tenth)
        shedding_tidy(&s->tidy);
    s->tenth = tenth;
    for (size_t i = 0; i < s->count; i++)
        if (slice_is(name, s->lines[i].name))
            return;
    if (s->count == MOST_LINES || !name_is_plain(name))
        return;
    struct full_line *line = &s->lines[s->count++];
    char path[PATH_MAX];
    (void)snprintf(line->name, sizeof line->name, "%.*s", SLICE_ARGS(name));
    file_path(s, line, path);
    line->has_file = most_workers_agree(s, name) && mknod(path, S_IFREG | S_IRUSR, 0) == 0;
    loop_timer_set(s->w->loop, &s->tidy, loop_now_ms(s->w->loop) + TENTH_US / 1000);
}

struct shedding *shedding_new(struct worker *w)
{
    struct shedding *s = mem_zalloc(sizeof *s);
    s->w = w;
    s->tidy.fire = shedding_tidy;
    return s;
}
