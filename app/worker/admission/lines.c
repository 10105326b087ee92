/* Whose turn it is, and how long a line may grow. */
#include "worker/admission/lines.h"

#include <stdlib.h>

enum { LINES_TICK_MS = 10, PERIOD_PARTS = 8 };

/* Exists while a request waits in it, or while it is flooded. */
struct line {
    struct table_node node;
    struct lines *lines;
    TAILQ_ENTRY(line) link;
    TAILQ_HEAD(line_places, line_place) places;
    size_t length, room;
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
    struct lines *lines = line->lines;
    loop_timer_cancel(lines->loop, &line->period);
    table_remove(&lines->by_key, &line->node);
    TAILQ_REMOVE(&lines->turns, line, link);
    free(line);
}

static void line_remove(struct line *line, struct line_place *place)
{
    TAILQ_REMOVE(&line->places, place, link);
    line->length--;
}

void lines_leave(struct line_place *place)
{
    struct line *line = place->line;
    line_remove(line, place);
    if (line->length == 0 && !line->flooded)
        line_free(line);
}

static size_t line_room(const struct line *line)
{
    size_t spare = LINES_SPARE_PLACES / line->lines->by_key.count;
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
    struct line_place *oldest = TAILQ_FIRST(&line->places);
    if (oldest != NULL && now >= oldest->since_ms + line->lines->patience_ms[line->patient])
        return oldest;
    return line->length > line->room ? TAILQ_LAST(&line->places, line_places) : NULL;
}

/* Also true for the period in which a stall ended. */
static bool line_note_stall(struct line *line)
{
    struct line_place *first = TAILQ_FIRST(&line->places);
    bool stalled = first != NULL && line->lines->stalled != NULL && line->lines->stalled(first);
    unsigned before = line->stalls;
    bool spared = (stalled || before > 0) && before < LINE_STALL_PERIODS;
    line->stalls = stalled ? before + 1 : 0;
    if (spared)
        line->backlog = line->length;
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
        line_remove(line, place);
        lines->refuse(place);
    }
    if (line->length == 0 && !line->flooded)
        line_free(line);
    else
        loop_timer_set(lines->loop, timer, now + lines->period_ms);
}

static struct line *line_get(struct lines *lines, uint64_t key, bool patient)
{
    struct table_node *node = table_find(&lines->by_key, key, NULL);
    if (node != NULL)
        return TABLE_OWNER(node, struct line, node);
    struct line *line = mem_alloc(sizeof *line);
    *line = (struct line){.lines = lines,
                          .room = LINE_MAX_PLACES,
                          .patient = patient,
                          .period.fire = line_end_period};
    TAILQ_INIT(&line->places);
    table_insert(&lines->by_key, &line->node, key);
    TAILQ_INSERT_TAIL(&lines->turns, line, link);
    loop_timer_set(lines->loop, &line->period, loop_now_ms(lines->loop) + lines->period_ms);
    return line;
}

bool lines_join(struct lines *lines, struct line_place *place, uint64_t key, bool patient,
                size_t most)
{
    struct line *line = line_get(lines, key, patient);
    if (line->length >= line->room || (!patient && line->length >= most)) {
        uint64_t part = loop_now_ms(lines->loop) * PERIOD_PARTS / lines->period_ms % PERIOD_PARTS;
        line->full_parts |= 1u << part;
        return false;
    }
    *place = (struct line_place){.line = line, .since_ms = loop_now_ms(lines->loop)};
    TAILQ_INSERT_TAIL(&line->places, place, link);
    line->length++;
    if (!loop_timer_armed(&lines->tick))
        loop_timer_set(lines->loop, &lines->tick, place->since_ms + LINES_TICK_MS);
    return true;
}

void lines_pass(struct lines *lines, uint64_t key)
{
    struct table_node *node = table_find(&lines->by_key, key, NULL);
    if (node != NULL)
        TABLE_OWNER(node, struct line, node)->started++;
}

/* A line that has had its turn goes to the end, where this walk meets it again. */
static void lines_serve(struct loop_task *task)
{
    struct lines *lines = TABLE_OWNER(task, struct lines, serve);
    for (struct line *line = TAILQ_FIRST(&lines->turns), *next; line != NULL; line = next) {
        struct line_place *place = TAILQ_FIRST(&line->places);
        next = TAILQ_NEXT(line, link);
        if (place == NULL || !lines->may_start(place))
            continue;
        TAILQ_REMOVE(&lines->turns, line, link);
        TAILQ_INSERT_TAIL(&lines->turns, line, link);
        if (next == NULL && line->length > 1)
            next = line;
        line->started++;
        lines_leave(place);
        lines->start(place);
    }
}

void lines_stir(struct lines *lines)
{
    if (!TAILQ_EMPTY(&lines->turns))
        loop_task_queue(lines->loop, &lines->serve);
}

static void lines_tick(struct loop_timer *timer)
{
    struct lines *lines = TABLE_OWNER(timer, struct lines, tick);
    lines_stir(lines);
    if (!TAILQ_EMPTY(&lines->turns))
        loop_timer_set(lines->loop, timer, loop_now_ms(lines->loop) + LINES_TICK_MS);
}

void lines_open(struct lines *lines)
{
    TAILQ_INIT(&lines->turns);
    lines->serve.run = lines_serve;
    lines->tick.fire = lines_tick;
}
