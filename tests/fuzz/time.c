/* Fuzzes the time parser: the normal form of a time means the same instant. */
#include "wire/timestamp.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct arena arena = {0};
    struct slice text = {data, size};
    struct err err;
    int64_t before, normal, after;
    if (timestamp_parse(text, "from", &before, &err)) {
        assert(timestamp_normalize("from", &arena, &text, &err));
        assert(timestamp_parse(text, "from", &normal, &err));
        assert(timestamp_parse((struct slice){data, size}, "from", &after, &err));
        assert(before <= normal && normal <= after); /* "now" moves on */
    }
    arena_free(&arena);
    return 0;
}
