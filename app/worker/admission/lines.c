/* Whose turn it is, and how long a line may grow. */
#include "worker/admission/lines.h"

enum { LINES_TICK_MS = 10, PERIOD_PARTS = 8 };

/* Exists while a request waits in it, or while it is flooded. */
struct line {
    struct fair_list list;
    struct lines *lines;
    size_t room;
    size_t started;      /* in the current period */
    unsigned full_parts; /* a bit for each part of that period in which it refused an arrival */
    bool flooded;        /* it did so in most parts of the last period */
    unsigned stalls;     /* the periods in a row that ended in a stall */
    size_t backlog;      /* of the last stall: those at its head that have not started yet */
    bool patient;
    struct loop_timer period;
};

static void line_free(struct line *line)
{
    loop_timer_cancel(line->lines->loop, &line->period);
    fair_close(&line->lines->queue, &line->list);
}

void lines_leave(struct line_place *place)
{
    struct line *line = (struct line *)place->entry.list;
    fair_remove(&place->entry);
    if (line->list.length == 0 && !line->flooded)
        line_free(line);
}

static size_t line_room(const struct line *line)
{
    size_t spare = LINES_SPARE_PLACES / line->lines->queue.by_key.count;
    size_t room = line->started > spare ? line->started : spare;
    if (line->flooded && line->started > 0)
        room = line->started / LINE_SHORT_DIVISOR;
    room += line->backlog;
    if (line->patient || room > LINE_MAX_PLACES)
        return LINE_MAX_PLACES;
    return room > LINE_MIN_PLACES ? room : LINE_MIN_PLACES;
}

/* The next request to refuse, or NULL. */
static struct line_place *line_surplus(const struct line *line, uint64_t now)
{
    struct line_place *oldest = FAIR_FIRST(&line->list, struct line_place);
    if (oldest != NULL && now >= oldest->since_ms + line->lines->patience_ms[line->patient])
        return oldest;
    return line->list.length > line->room ? FAIR_LAST(&line->list, struct line_place) : NULL;
}

/* Also true for the period in which a stall ended. */
static bool line_note_stall(struct line *line)
{
    struct line_place *first = FAIR_FIRST(&line->list, struct line_place);
    bool stalled = first != NULL && line->lines->stalled != NULL && line->lines->stalled(first);
    unsigned before = line->stalls;
    bool spared = (stalled || before > 0) && before < LINE_STALL_PERIODS;
    line->stalls = stalled ? before + 1 : 0;
    if (spared)
        line->backlog = line->list.length;
    else if (!stalled && line->backlog > line->started)
        line->backlog -= line->started;
    else
        line->backlog = 0;
    return spared;
}

static void line_end_period(struct loop_timer *timer)
{
    struct line *line = TABLE_OWNER(timer, struct line, period);
    struct lines *lines = line->lines;
    uint64_t now = loop_now_ms(lines->loop);
    line->flooded = __builtin_popcount(line->full_parts) > PERIOD_PARTS / 2;
    line->room = line_note_stall(line) ? LINE_MAX_PLACES : line_room(line);
    line->started = line->full_parts = 0;
    for (struct line_place *place; (place = line_surplus(line, now)) != NULL;) {
        fair_remove(&place->entry);
        lines->refuse(place);
    }
    if (line->list.length == 0 && !line->flooded)
        line_free(line);
    else
        loop_timer_set(lines->loop, timer, now + lines->period_ms);
}

static struct line *line_get(struct lines *lines, uint64_t key, bool patient)
{
    struct line *line = (struct line *)fair_open(&lines->queue, key, sizeof *line);
    if (line->lines != NULL)
        return line;
    line->lines = lines;
    line->room = LINE_MAX_PLACES;
    line->patient = patient;
    line->period.fire = line_end_period;
    loop_timer_set(lines->loop, &line->period, loop_now_ms(lines->loop) + lines->period_ms);
    return line;
}

bool lines_join(struct lines *lines, struct line_place *place, uint64_t key, bool patient,
                size_t most)
{
    struct line *line = line_get(lines, key, patient);
    if (line->list.length >= line->room || (!patient && line->list.length >= most)) {
        uint64_t part = loop_now_ms(lines->loop) * PERIOD_PARTS / lines->period_ms % PERIOD_PARTS;
        line->full_parts |= 1u << part;
        return false;
    }
    place->since_ms = loop_now_ms(lines->loop);
    fair_append(&line->list, &place->entry);
    if (!loop_timer_armed(&lines->tick))
        loop_timer_set(lines->loop, &lines->tick, place->since_ms + LINES_TICK_MS);
    return true;
}

void lines_pass(struct lines *lines, uint64_t key)
{
    struct line *line = (struct line *)fair_find(&lines->queue, key);
    if (line != NULL)
        line->started++;
}

/* A line that has had its turn goes to the end, where this walk meets it again. */
static void lines_serve(struct loop_task *task)
{
    struct lines *lines = TABLE_OWNER(task, struct lines, serve);
    struct line *line = FAIR_FIRST_LIST(&lines->queue, struct line), *next;
    for (; line != NULL; line = next) {
        struct line_place *place = FAIR_FIRST(&line->list, struct line_place);
        next = FAIR_NEXT_LIST(&line->list, struct line);
        if (place == NULL || !lines->may_start(place))
            continue;
        fair_yield(&lines->queue, &line->list);
        if (next == NULL && line->list.length > 1)
            next = line;
        line->started++;
        lines_leave(place);
        lines->start(place);
    }
}

void lines_stir(struct lines *lines)
{
    if (lines->queue.by_key.count > 0)
        loop_task_queue(lines->loop, &lines->serve);
}

static void lines_tick(struct loop_timer *timer)
{
    struct lines *lines = TABLE_OWNER(timer, struct lines, tick);
    lines_stir(lines);
    if (lines->queue.by_key.count > 0)
        loop_timer_set(lines->loop, timer, loop_now_ms(lines->loop) + LINES_TICK_MS);
}

void lines_open(struct lines *lines)
{
    lines->serve.run = lines_serve;
    lines->tick.fire = lines_tick;
}
