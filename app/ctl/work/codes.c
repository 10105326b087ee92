/* Lists such as 400-499,501. Where the two options overlap, the narrower range wins. */
#include "ctl/work/codes.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"

#include <ctype.h>
#include <stdlib.h>

enum { DELAY_DOUBLINGS_MAX = 6 };

static const struct {
    const char *name, *example;
    long min, max;
} kinds[] = {
    [CODES_STATUS] = {"HTTP statuses", "400-499,501", 300, CODES_MAX},
    [CODES_EXIT] = {"exit codes", "2,64-78", 1, 255},
};

/* 0 if there is none. */
static long codes_take_number(const char **text)
{
    char *end;
    *text += strspn(*text, " ");
    if (!isdigit((unsigned char)**text))
        return 0;
    long number = strtol(*text, &end, 10);
    *text = end + strspn(end, " ");
    return number;
}

static bool codes_read_list(uint16_t *widths, enum codes_kind kind, const char *text)
{
    for (;; text++) {
        long first = codes_take_number(&text), last = first;
        if (*text == '-') {
            text++;
            last = codes_take_number(&text);
        }
        if (first < kinds[kind].min || last < first || last > kinds[kind].max)
            return false;
        uint16_t width = (uint16_t)(last - first + 1);
        for (long code = first; code <= last; code++)
            if (widths[code] == 0 || width < widths[code])
                widths[code] = width;
        if (*text != ',')
            return *text == '\0';
    }
}

static bool codes_read_option(uint16_t *widths, enum codes_kind kind, const struct options *options,
                              enum option_id id)
{
    const char *text;
    for (int i = 0; (text = options_value(options, id, i)) != NULL; i++)
        if (!codes_read_list(widths, kind, text))
            return terminal_error("%s must list %s from %ld to %ld, such as %s; found \"%s\"",
                                  id == OPT_DEAD_ON ? "--dead-on" : "--later-on", kinds[kind].name,
                                  kinds[kind].min, kinds[kind].max, kinds[kind].example, text);
    return true;
}

bool codes_read(struct codes *codes, enum codes_kind kind, const struct options *options)
{
    if (!codes_read_option(codes->dead, kind, options, OPT_DEAD_ON) ||
        !codes_read_option(codes->later, kind, options, OPT_LATER_ON))
        return false;
    for (int code = 0; code <= CODES_MAX; code++)
        if (codes->dead[code] != 0 && codes->dead[code] == codes->later[code])
            return terminal_error("--dead-on and --later-on both name %d", code);
    return true;
}

static int64_t codes_delay_s(const struct job *job)
{
    long long earlier = answer_int(job->message, "deliveryAttempt") - 1;
    return earlier <= 0
               ? 1
               : INT64_C(1) << (earlier < DELAY_DOUBLINGS_MAX ? earlier : DELAY_DOUBLINGS_MAX);
}

void codes_apply(const struct codes *codes, long code, struct job *job)
{
    if (code < 0 || code > CODES_MAX)
        return;
    int dead = codes->dead[code], later = codes->later[code];
    if (later != 0 && (dead == 0 || later < dead)) {
        job->outcome = JOB_POSTPONED;
        if (job->delay_s == 0)
            job->delay_s = codes_delay_s(job);
    } else if (dead == 1 || (dead > 1 && job->outcome == JOB_FAILED)) {
        job->outcome = JOB_DEAD; /* but a range overrules neither Retry-After nor an outage */
    }
}
