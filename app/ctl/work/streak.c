/* The note stands before the error's first colon, because the handler's own text follows that. */
#include "ctl/work/streak.h"

#include "wire/json_write.h"

#include <stdlib.h>
#include <time.h>

#define SINCE_FORMAT "(failing since %Y-%m-%dT%H:%M:%SZ"
#define TIMEOUT_TEXT ", timeout "

struct streak streak_read(const char *error)
{
    struct tm since = {0};
    const char *rest = strptime(error + strcspn(error, ":("), SINCE_FORMAT, &since);
    if (rest == NULL)
        return (struct streak){.charged_timeout = strstr(error, "HTTP 504") == error};
    time_t passed_s = time(NULL) - timegm(&since);
    struct streak streak = {.failing_s = passed_s > 0 ? (uint64_t)passed_s : 0};
    if (strstr(rest, TIMEOUT_TEXT) == rest)
        streak.timeouts = (unsigned)strtoul(rest + strlen(TIMEOUT_TEXT), NULL, 10);
    return streak;
}

void streak_write(struct buf *body, struct slice error, struct streak streak)
{
    const char *colon = memchr(error.p, ':', error.n);
    size_t head = colon != NULL ? (size_t)(colon - error.p) : error.n;
    time_t since = time(NULL) - (time_t)streak.failing_s;
    char note[2 * sizeof SINCE_FORMAT];
    struct tm utc;
    struct buf text = {0};
    buf_put(&text, error.p, head);
    buf_put(&text, note, strftime(note, sizeof note, " " SINCE_FORMAT, gmtime_r(&since, &utc)));
    if (streak.timeouts > 0)
        buf_printf(&text, TIMEOUT_TEXT "%u", streak.timeouts);
    buf_putc(&text, ')');
    buf_put(&text, error.p + head, error.n - head);
    json_write_string(body, buf_slice(&text));
    buf_free(&text);
}
