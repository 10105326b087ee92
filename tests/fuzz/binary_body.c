/* Fuzzes the reader of binary bodies. The input serves as a body of each kind, and as the messages
 * inside a group's zstd frame. */
#include "wire/binary_body.h"
#include "wire/json.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <zstd.h>

static const struct binary_limits limits = {.unpacked = 1 << 16, .messages = 50};

static void body_read(struct slice start, struct slice rest)
{
    struct buf text = {0};
    struct arena arena = {0};
    struct binary_body body;
    struct json_value headers;
    struct err err;
    buf_put_slice(&text, start);
    buf_put_slice(&text, rest);
    /* A copy of the exact size lets the sanitizer see a read beyond the end. */
    char *exact = memcpy(mem_alloc(text.n), text.p, text.n);
    bool ok = binary_body_read((struct slice){exact, text.n}, limits, &arena, &body, &err);
    assert(body.unpacked <= limits.unpacked && body.count <= limits.messages);
    assert(!ok || !body.too_large);
    assert(binary_body_stated_bytes((struct slice){exact, text.n}) >= text.n);
    const struct binary_message *m = (const void *)body.messages.p;
    for (size_t i = 0; i < body.count; i++) {
        buf_clear(&text);
        const struct slice parts[] = {m[i].queue, m[i].partition, m[i].transaction_id,
                                      m[i].payload};
        for (size_t k = 0; k < sizeof parts / sizeof *parts; k++)
            buf_put_slice(&text, parts[k]);
        assert(m[i].headers.n == 0 || json_validate(m[i].headers, &headers, &err));
    }
    buf_free(&body.messages);
    buf_free(&text);
    arena_free(&arena);
    free(exact);
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    body_read(SLICE_LITERAL("QPB1"), (struct slice){data, size});
    body_read(SLICE_LITERAL("QTB1"), (struct slice){data, size});

    size_t room = ZSTD_compressBound(size);
    char *sized = mem_alloc(sizeof(uint32_t) + room);
    size_t n = ZSTD_compress(sized + sizeof(uint32_t), room, data, size, 1);
    memcpy(sized, &(uint32_t){htole32((uint32_t)n)}, sizeof(uint32_t));
    body_read(SLICE_LITERAL("QPB1\10\1\0\0\0\1\0q\1\0p\2\0\0\0"),
              (struct slice){sized, sizeof(uint32_t) + n});
    free(sized);
    return 0;
}
