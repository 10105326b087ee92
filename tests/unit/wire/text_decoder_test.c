/* UTF-16 becomes UTF-8, wherever its bytes are cut. */
#include "wire/text_decoder.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void assert_decodes(struct slice raw, const char *expected)
{
    for (size_t piece = 1; piece <= raw.n; piece++) {
        struct text_decoder decoder = {};
        struct buf text = {};
        for (size_t at = 0; at < raw.n; at += piece) {
            size_t from = text.n, left = raw.n - at;
            buf_put(&text, raw.p + at, left < piece ? left : piece);
            text_decode(&decoder, &text, from, left <= piece);
        }
        assert_true(slice_is(buf_slice(&text), expected));
        buf_free(&text);
    }
}

static void both_byte_orders_convert(void **)
{
    assert_decodes(SLICE_LITERAL("\xff\xfex\0\xac\x20\x3d\xd8\x00\xde"), "x\u20ac\U0001f600");
    assert_decodes(SLICE_LITERAL("\xfe\xff\0x\x20\xac\xd8\x3d\xde\x00"), "x\u20ac\U0001f600");
}

static void only_the_first_mark_is_dropped(void **)
{
    assert_decodes(SLICE_LITERAL("\xff\xfe\xff\xfex\0"), "\ufeffx");
}

static void invalid_text_stays_invalid_and_keeps_its_neighbours(void **)
{
    assert_decodes(SLICE_LITERAL("\xff\xfex\0\x3d\xd8y\0\x00\xdez\0"), "x\xffy\xffz");
    assert_decodes(SLICE_LITERAL("\xff\xfex\0\x3d\xd8"), "x\xff");
    assert_decodes(SLICE_LITERAL("\xff\xfex\0y"), "x\xff");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_byte_orders_convert),
        cmocka_unit_test(only_the_first_mark_is_dropped),
        cmocka_unit_test(invalid_text_stays_invalid_and_keeps_its_neighbours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
