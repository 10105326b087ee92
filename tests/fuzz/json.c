/* Fuzzes the JSON scanner: every part of a valid text is valid, and strings survive rewriting. */
#include "wire/json.h"
#include "wire/json_write.h"

#include <assert.h>

static void string_check(struct slice text, struct arena *arena)
{
    struct buf written = {0};
    struct json_value value;
    struct slice again;
    struct err err;
    json_write_string(&written, text);
    assert(json_validate(buf_slice(&written), &value, &err));
    assert(json_string(value, arena, &again, &err) && slice_equal(text, again));
    buf_free(&written);
}

static void value_check(struct json_value value, struct arena *arena)
{
    struct json_value key, part;
    struct slice text;
    struct err err;
    int64_t number;
    assert(json_validate(value.raw, &part, &err) && part.type == value.type);
    assert(!json_int64(value, &number) || value.type == JSON_NUMBER);
    assert(!json_pick(value, &(struct json_field){.name = "a", .out = &part}, 1, &err) ||
           value.type == JSON_OBJECT);
    (void)json_prose(value, arena);
    if (json_string(value, arena, &text, &err))
        string_check(text, arena);
    struct json_iter it = json_iterate(value);
    while (value.type == JSON_OBJECT ? json_next_member(&it, &key, &part) : json_next(&it, &part))
        value_check(part, arena);
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct arena arena = {0};
    struct json_value value;
    struct err err;
    if (json_validate((struct slice){data, size}, &value, &err))
        value_check(value, &arena);
    arena_free(&arena);
    return 0;
}
