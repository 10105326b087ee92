/* Fuzzes conditions. The input is their text or JSON, then optionally '|' and a payload. */
#include "where/where.h"

#include <assert.h>

static void check_round_trip(const struct where *where, struct slice data, struct arena *arena)
{
    struct where_message message = {.data = data};
    struct buf first = {0}, second = {0};
    struct where again;
    where_write(where, &first);
    assert(where_check_storable(buf_slice(&first), NULL));
    assert(where_parse_text(buf_slice(&first), arena, &again, NULL));
    where_write(&again, &second);
    assert(slice_equal(buf_slice(&first), buf_slice(&second)));
    assert(where_holds(where, &message, arena) == where_holds(&again, &message, arena));
    buf_free(&first);
    buf_free(&second);
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct slice text = {data, size}, payload = {0}, partition;
    struct arena arena = {0};
    struct json_value json;
    struct where where;
    struct err err;
    const char *bar = memchr(data, '|', size);
    if (bar != NULL) {
        text.n = (size_t)(bar - data);
        payload = (struct slice){bar + 1, size - text.n - 1};
        if (!json_validate(payload, &json, NULL))
            payload.n = 0;
    }
    if (json_validate(text, &json, NULL) ? where_parse(json, &arena, &where, &err)
                                         : where_parse_text(text, &arena, &where, &err))
        check_round_trip(&where, payload, &arena);

    struct field field;
    if (field_parse(text, &arena, &field, &err) &&
        field_partition(&field, &(struct where_message){.data = payload}, &arena, &partition))
        assert(partition.n > 0 && where_check_storable(partition, NULL));
    arena_free(&arena);
    return 0;
}
