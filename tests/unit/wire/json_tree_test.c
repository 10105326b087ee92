/* Text that passes through json-c, whose versions differ in what they take as a string. */
#include "wire/json_tree.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void assert_written_as(const char *text, const char *expected)
{
    struct buf out = {0};
    struct json_object *tree = json_tree_new();
    json_tree_add_text(tree, "name", text);
    json_tree_write(&out, tree);
    buf_putc(&out, '\0');
    assert_string_equal(out.p, expected);
    buf_free(&out);
}

static void text_beyond_ascii_is_kept(void **)
{
    assert_written_as("José 😀\n", "{\"name\":\"José 😀\\n\"}");
    assert_written_as("José 😀\n\xff", "{\"name\":\"José 😀\\n\xef\xbf\xbd\"}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(text_beyond_ascii_is_kept)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
