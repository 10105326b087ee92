/* Reads the broker's answers in place. json-c would round the large integers of payloads. */
#ifndef CTL_REMOTE_ANSWER_H
#define CTL_REMOTE_ANSWER_H

#include "wire/json.h"

/* `path` is a member's name, or several joined by dots. A missing member is JSON_ABSENT.
 * The empty path is the value itself. */
struct json_value answer_get(struct json_value object, const char *path);

/* 0 unless the member is a whole number. */
long long answer_int(struct json_value object, const char *path);

/* Whether the member is there and not null. */
bool answer_has(struct json_value object, const char *path);

/* False for a member that is missing. */
bool answer_is_true(struct json_value object, const char *path);

/* The elements of an array member, for json_next(). */
struct json_iter answer_each(struct json_value object, const char *path);

/* The first element of an array member, or JSON_ABSENT. */
struct json_value answer_first(struct json_value object, const char *path);

/* The member for people, "-" if it is null or missing. NUL is written as \u0000. */
const char *answer_text(struct arena *arena, struct json_value object, const char *path);

/* A number of seconds, such as "3m 20s". */
const char *answer_duration(struct arena *arena, struct json_value object, const char *path);
const char *answer_seconds(struct arena *arena, long long seconds);

/* Formats text into the arena. */
const char *answer_format(struct arena *arena, const char *format, ...) PRINTF_LIKE(2, 3);

/* The value as JSON without white space. */
const char *answer_compact(struct arena *arena, struct json_value value);

/* Prints the value as one line of JSON. */
void answer_print(struct json_value value);

#endif
