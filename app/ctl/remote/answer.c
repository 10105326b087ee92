/* Members of an answer as numbers and text. */
#include "ctl/remote/answer.h"

#include "ctl/remote/terminal.h"
#include "wire/json_write.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR };

struct json_value answer_get(struct json_value object, const char *path)
{
    while (*path != '\0') {
        struct slice name = {path, strcspn(path, ".")};
        struct json_iter it = json_iterate(object);
        struct json_value key, value;
        do {
            if (object.type != JSON_OBJECT || !json_next_member(&it, &key, &value))
                return (struct json_value){0};
        } while (!slice_equal((struct slice){key.raw.p + 1, key.raw.n - 2}, name));
        object = value;
        path += name.n + (path[name.n] == '.');
    }
    return object;
}

long long answer_int(struct json_value object, const char *path)
{
    int64_t number;
    return json_int64(answer_get(object, path), &number) ? number : 0;
}

bool answer_has(struct json_value object, const char *path)
{
    return json_present(answer_get(object, path));
}

bool answer_is_true(struct json_value object, const char *path)
{
    return answer_get(object, path).type == JSON_TRUE;
}

struct json_value answer_first(struct json_value object, const char *path)
{
    struct json_iter it = answer_each(object, path);
    struct json_value first;
    return json_next(&it, &first) ? first : (struct json_value){0};
}

struct json_iter answer_each(struct json_value object, const char *path)
{
    struct json_value array = answer_get(object, path);
    return array.type == JSON_ARRAY ? json_iterate(array) : (struct json_iter){0};
}

/* Moves the buffer's text into the arena. */
static const char *answer_keep(struct arena *arena, struct buf *text)
{
    const char *kept = arena_cstr(arena, buf_slice(text));
    buf_free(text);
    return kept;
}

const char *answer_text(struct arena *arena, struct json_value object, const char *path)
{
    struct json_value value = answer_get(object, path);
    if (!json_present(value))
        return "-";
    struct slice text = json_prose(value, arena);
    struct buf out = {0};
    for (size_t i = 0; i < text.n; i++)
        buf_put_slice(&out,
                      text.p[i] == '\0' ? SLICE_LITERAL("\\u0000") : (struct slice){text.p + i, 1});
    return answer_keep(arena, &out);
}

const char *answer_duration(struct arena *arena, struct json_value object, const char *path)
{
    return answer_seconds(arena, answer_int(object, path));
}

const char *answer_seconds(struct arena *arena, long long seconds)
{
    struct buf out = {0};
    if (seconds < MINUTE)
        buf_printf(&out, "%llds", seconds);
    else if (seconds < HOUR)
        buf_printf(&out, "%lldm %llds", seconds / MINUTE, seconds % MINUTE);
    else if (seconds < DAY)
        buf_printf(&out, "%lldh %lldm", seconds / HOUR, seconds % HOUR / MINUTE);
    else
        buf_printf(&out, "%lldd %lldh", seconds / DAY, seconds % DAY / HOUR);
    return answer_keep(arena, &out);
}

const char *answer_format(struct arena *arena, const char *format, ...)
{
    va_list arguments;
    char *text;
    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0)
        die("out of memory");
    va_end(arguments);
    const char *kept = arena_cstr(arena, slice_of(text));
    free(text);
    return kept;
}

const char *answer_compact(struct arena *arena, struct json_value value)
{
    struct buf out = {0};
    json_write_compact(&out, value.raw);
    return answer_keep(arena, &out);
}

void answer_print(struct json_value value)
{
    struct arena arena = {0};
    terminal_print("%s", answer_compact(&arena, value));
    arena_free(&arena);
}
