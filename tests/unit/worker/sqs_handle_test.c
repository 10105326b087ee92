/* Receipt handles: their stored form, and seeded random damage.
 * objects: worker/sqs/handle */
#include "worker/sqs/handle.h"

#include "../soak.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define QUEUE SLICE_LITERAL("orders")
#define LEASE SLICE_LITERAL("01890000-0000-7000-8000-000000000001")

/* A client may hold a handle during an upgrade. */
static void the_text_does_not_change(void **)
{
    struct buf text = {0};
    sqs_handle_write(&(struct sqs_handle){{{1, 2, 3}}, LEASE, 258, SLICE_LITERAL("id")}, QUEUE,
                     &text);
    buf_putc(&text, '\0');
    assert_string_equal(text.p,
                        "AQECAwAAAAAAAAAAAAAAAAABiQAAAABwAIAAAAAAAAABAAAAAAAAAQJpZA30VVgpNFN0");
    buf_free(&text);
}

static void damage(struct buf *text, unsigned *seed)
{
    static const char bytes[] = "AQgw09-_+/= \n\xff"; /* and NUL */
    size_t at = (size_t)rand_r(seed) % text->n;
    char byte = bytes[(size_t)rand_r(seed) % sizeof bytes];
    switch (rand_r(seed) % 4) {
    case 0:
        text->n = at;
        break;
    case 1:
        buf_putc(text, byte);
        break;
    case 2:
        text->p[at] = (char)(text->p[at] ^ (1 << rand_r(seed) % 8));
        break;
    default:
        text->p[at] = (char)(text->p[at] == byte ? '*' : byte);
    }
}

static void only_an_undamaged_handle_of_the_queue_is_read(void **)
{
    unsigned seed = 1;
    for (int i = 0; i < sized(100000); i++) {
        struct arena arena = {0};
        struct buf text = {0};
        char id[64];
        struct sqs_handle read, made = {.lease = LEASE, .offset = (int64_t)rand_r(&seed) << 20};
        for (size_t k = 0; k < sizeof id; k++)
            id[k] = (char)rand_r(&seed);
        memcpy(made.partition_id.bytes, id + 48, sizeof made.partition_id.bytes);
        made.transaction_id = (struct slice){id, (size_t)rand_r(&seed) % sizeof id};
        sqs_handle_write(&made, QUEUE, &text);
        assert_true(sqs_handle_read(buf_slice(&text), QUEUE, &arena, &read));
        assert_true(uuid_equal(&read.partition_id, &made.partition_id) &&
                    slice_equal(read.lease, LEASE) && read.offset == made.offset &&
                    slice_equal(read.transaction_id, made.transaction_id));
        assert_false(sqs_handle_read(buf_slice(&text), SLICE_LITERAL("order"), &arena, &read));
        damage(&text, &seed);
        assert_false(sqs_handle_read(buf_slice(&text), QUEUE, &arena, &read));
        buf_free(&text);
        arena_free(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_text_does_not_change),
        cmocka_unit_test(only_an_undamaged_handle_of_the_queue_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
