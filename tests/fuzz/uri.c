/* Fuzzes the readers of request targets. */
#include "wire/uri.h"

#include <assert.h>

enum { PARTS = 10 };

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct arena arena = {0};
    struct slice path, query, parts[PARTS], text = {0};
    struct err err;
    uri_split((struct slice){data, size}, &path, &query);
    size_t count = uri_segments(path, parts, PARTS);
    for (size_t i = 0; i < count && i < PARTS; i++)
        assert(!uri_decode(parts[i], false, &arena, &text) || text.n <= parts[i].n);

    bool found = false, flag = false;
    int64_t number = 0;
    if (uri_param(query, "a", &arena, &text, &found, &err)) {
        assert(!uri_param_int(query, "a", &number, &err) || found || number == 0);
        assert(!uri_param_bool(query, "a", &flag, &err) || found || !flag);
    }
    arena_free(&arena);
    return 0;
}
