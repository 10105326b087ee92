/* Shared by the tests of conditions. */
#ifndef TESTS_WHERE_FIXTURE_H
#define TESTS_WHERE_FIXTURE_H

#include "where/where.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

/* A copy without a terminator, so that a sanitizer sees any read beyond it. The caller frees it. */
static inline char *exact_copy(const char *text)
{
    size_t n = strlen(text);
    return n == 0 ? NULL : memcpy(mem_alloc(n), text, n);
}

/* Input that begins with [, { or " is the option's JSON value. Any other is the text form. */
static inline bool parse(const char *input, struct arena *arena, struct where *out, struct err *err)
{
    char *copy = exact_copy(input);
    struct slice text = {copy, strlen(input)};
    struct json_value json;
    bool parsed;
    if (text.n > 0 && strchr("[{\"", *input) != NULL) {
        assert_true(json_validate(text, &json, err));
        parsed = where_parse(json, arena, out, err);
    } else {
        parsed = where_parse_text(text, arena, out, err);
    }
    free(copy);
    return parsed;
}

static inline struct where parse_valid(const char *input, struct arena *arena)
{
    struct where where;
    struct err err;
    if (!parse(input, arena, &where, &err))
        fail_msg("%s: %s", input, err.text);
    return where;
}

static inline void assert_refused(const char *input, const char *start)
{
    struct arena arena = {0};
    struct where where;
    struct err err;
    if (parse(input, &arena, &where, &err))
        fail_msg("accepted: %s", input);
    if (strncmp(err.text, start, strlen(start)) != 0)
        fail_msg("%s: %s", input, err.text);
    arena_free(&arena);
}

static inline const char *written(const struct where *where, struct arena *arena)
{
    struct buf out = {0};
    where_write(where, &out);
    const char *text = arena_cstr(arena, buf_slice(&out));
    buf_free(&out);
    return text;
}

#endif
