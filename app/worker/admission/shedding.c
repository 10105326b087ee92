/* The files by which workers tell nginx that a line is full. */
#include "worker/admission/shedding.h"

#include "base/clock.h"
#include "base/table.h"
#include "shm/refusals.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MOST_MARKS = 32, LINE_NAME_BYTES = 96 };

/* The lines that this worker has marked in the current span of time. */
struct marks {
    struct worker *w;
    const char *prefix;
    int64_t span_ms, span; /* its length; its number since the epoch */
    uint64_t quiet_ms;     /* without a full line for so long, the marks are removed */
    struct loop_timer tidy;
    char names[MOST_MARKS][LINE_NAME_BYTES + 1];
    bool has_file[MOST_MARKS];
    size_t count;
};

struct shedding {
    struct marks full, flooded;
};

static void mark_path(const struct marks *m, size_t i, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/nginx/marks/%s.%lld.%s", m->w->settings.run_dir, m->prefix,
                   (long long)m->span, m->names[i]);
}

static void marks_tidy(struct loop_timer *timer)
{
    struct marks *m = TABLE_OWNER(timer, struct marks, tidy);
    char path[PATH_MAX];
    while (m->count > 0) {
        mark_path(m, --m->count, path);
        if (m->has_file[m->count])
            (void)unlink(path);
    }
}

/* False if the name is there already, or has no room. */
static bool marks_add(struct marks *m, struct slice name)
{
    int64_t span = clock_wall_us() / 1000 / m->span_ms;
    if (span != m->span)
        marks_tidy(&m->tidy);
    m->span = span;
    loop_timer_set(m->w->loop, &m->tidy, loop_now_ms(m->w->loop) + m->quiet_ms);
    for (size_t i = 0; i < m->count; i++)
        if (slice_is(name, m->names[i]))
            return false;
    if (m->count == MOST_MARKS)
        return false;
    (void)snprintf(m->names[m->count], sizeof *m->names, "%.*s", SLICE_ARGS(name));
    m->has_file[m->count++] = false;
    return true;
}

static void marks_publish_last(struct marks *m)
{
    char path[PATH_MAX];
    mark_path(m, m->count - 1, path);
    m->has_file[m->count - 1] = mknod(path, S_IFREG | S_IRUSR, 0) == 0;
}

static bool name_is_plain(struct slice name)
{
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && strchr("._-", name.p[i]) == NULL)
            return false;
    return name.n > 0 && name.n <= LINE_NAME_BYTES;
}

/* One worker that is stuck must not close the way to the others. */
static bool most_workers_agree(const struct marks *m, struct slice name)
{
    uint32_t indexes[SLOT_MOST_WORKERS];
    struct slice span = {(const char *)&m->span, sizeof m->span};
    size_t workers = slot_workers(m->w->shm, NULL, indexes, SLOT_MOST_WORKERS);
    return 2 * refusals_vote(m->w->shm, table_hash(name, span)) > workers;
}

void shedding_note(struct shedding *s, const struct request *r)
{
    struct slice name = request_header(r, "Queen-Line");
    if (!name_is_plain(name) || !marks_add(&s->full, name) || !most_workers_agree(&s->full, name))
        return;
    marks_publish_last(&s->full);
    if (marks_add(&s->flooded, name))
        marks_publish_last(&s->flooded);
}

struct shedding *shedding_new(struct worker *w)
{
    struct shedding *s = mem_alloc(sizeof *s);
    *s = (struct shedding){
        .full = {w, "full", .span_ms = 100, .quiet_ms = 100, .tidy.fire = marks_tidy},
        .flooded = {w, "flooded", .span_ms = 10000, .quiet_ms = 1000, .tidy.fire = marks_tidy}};
    return s;
}
