/* Turns the clock readings of a cron expression into instants, across the changes of a time zone.
 * A zone is taken to change at most once a day, and by at most a day. */
#include "wire/recurrence.h"

#include "wire/input.h"
#include "wire/time_zone.h"

/* Two kinds of files in tzdata are refused. "localtime" means another zone on each host. A zone in
 * "right/" makes gmtime_r() count leap seconds, and cron_next() would then never reach its day. */
static bool zone_select(struct slice zone, struct err *err)
{
    const char *slash = zone.n > 0 ? memchr(zone.p, '/', zone.n) : NULL;
    if (slash != NULL &&
        slice_is_any_case((struct slice){zone.p, (size_t)(slash - zone.p)}, "right"))
        return err_set(err, "timezone: zones in right/ count leap seconds; leave out that prefix");
    if (!slice_is_any_case(zone, "localtime") && time_zone_select(zone))
        return true;
    return err_set(
        err, "timezone: this host's tzdata has no zone \"%.*s\"; use a name such as Europe/Berlin",
        INPUT_QUOTE(zone));
}

bool recurrence_open(struct recurrence *out, struct slice cron, struct slice zone, int64_t every_s,
                     struct err *err)
{
    *out = (struct recurrence){.every_s = every_s};
    return every_s > 0 || (cron_parse(cron, &out->cron, err) && zone_select(zone, err));
}

/* The first instant after `from` whose offset is that of `to`. */
static time_t zone_change_between(time_t from, time_t to)
{
    long offset = time_zone_offset_at(to);
    while (to - from > 1) {
        time_t middle = from + (to - from) / 2;
        *(time_zone_offset_at(middle) == offset ? &to : &from) = middle;
    }
    return to;
}

/* Whether the clock showed this instant's reading before, and was then set back. */
static bool zone_repeats(time_t instant)
{
    long earlier = time_zone_offset_at(instant - DAY_SECONDS);
    long set_back = earlier - time_zone_offset_at(instant);
    return set_back > 0 && time_zone_offset_at(instant - set_back) == earlier;
}

static time_t cron_next_instant(const struct cron *cron, time_t after)
{
    bool once_a_reading = !cron_has_every_hour(cron);
    long offset = time_zone_offset_at(after);
    for (;;) {
        /* The match if the offset stays. That is checked for a day ahead at most. */
        time_t match = cron_next(cron, after + offset) - offset;
        time_t checked = match < after + DAY_SECONDS ? match : after + DAY_SECONDS;
        long later_offset = time_zone_offset_at(checked);
        if (later_offset != offset) {
            time_t change = zone_change_between(after, checked);
            if (once_a_reading && match - change < later_offset - offset)
                return change; /* the clock skips the match */
            after = change - 1;
            offset = later_offset;
        } else if (checked < match) {
            time_t near = match - 2 * (time_t)DAY_SECONDS;
            after = near > checked ? near : checked;
            offset = time_zone_offset_at(after);
        } else if (once_a_reading && zone_repeats(match)) {
            after = match;
        } else {
            return match;
        }
    }
}

time_t recurrence_next(const struct recurrence *r, time_t after)
{
    return r->every_s > 0 ? after + r->every_s : cron_next_instant(&r->cron, after);
}

time_t recurrence_latest(const struct recurrence *r, time_t first, time_t now)
{
    if (r->every_s > 0)
        return now < first ? first : now - (now - first) % r->every_s;
    /* A bisection: no time lies after `bound` and up to `now`. */
    time_t latest = first, bound = now;
    while (recurrence_next(r, latest) <= bound) {
        time_t middle = latest + (bound - latest) / 2, next = recurrence_next(r, middle);
        if (next <= bound)
            latest = next;
        else
            bound = middle;
    }
    return latest;
}
