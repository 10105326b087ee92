/* Conditions against messages, and the partition that a field names. */
#include "where_fixture.h"

#include "where/decimal.h"

struct match_case {
    const char *where, *data;
    bool holds;
};

static struct where_message message_with(struct slice data)
{
    return (struct where_message){
        .queue = slice_of("orders"),
        .partition = slice_of("a\\n\""),
        .transaction_id = slice_of("5"),
        .headers = slice_of("{\"kind\": \"caf\\u00e9\", \"a.b\": \"1\"}"),
        .data = data,
    };
}

static void assert_cases(const struct match_case *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct arena arena = {0};
        char *data = exact_copy(cases[i].data);
        struct where where = parse_valid(cases[i].where, &arena);
        struct where_message message = message_with((struct slice){data, strlen(cases[i].data)});
        if (where_holds(&where, &message, &arena) != cases[i].holds)
            fail_msg("%s on %s should be %d", cases[i].where, cases[i].data, cases[i].holds);
        free(data);
        arena_free(&arena);
    }
}

static void finds_fields(void **)
{
    static const struct match_case cases[] = {
        {"", "", true},
        {"queue = 'orders' and transactionId = '5' and partition = 'a\\\\n\"'", "", true},
        {"queue = 'orders' and transactionId = '6'", "", false},
        {"headers.KIND = 'café' and headers.a.b = '1'", "", true},
        {"headers.a exists", "", false},
        {"data exists", "", false},
        {"data.a exists", " \n", false},
        {"data = 5", " 5\n", true},
        {"data.a.1.b = 2", "{\"x\": \"}\", \"a\": [[], {\"b\": 2}]}", true},
        {"data.a.b = 2", " { \"a\" : { \"b\" : 2 } } ", true},
        {"data.A exists", "{\"a\":1}", false},
        {"data.0 = 1", "{\"0\":1}", true},
        {"data.10 = 1", "[0,0,0,0,0,0,0,0,0,0,1]", true},
        {"data.2 exists", "[1,2]", false},
        {"data.0 exists", "[ ]", false},
        {"data.01 exists", "[1,2]", false},
        {"data.-1 exists", "[1,2]", false},
        {"data.18446744073709551616 exists", "[1]", false},
        {"data.0 exists", "\"ab\"", false},
        {"data.a.b exists", "{\"a\":null}", false},
        {"data.a.b exists", "{\"a.b\":1}", false},
        {"data.'a.b' exists", "{\"a.b\":1}", true},
        {"data.a = 1 and data.😀 = 2", "{\"\\u0061\":1,\"\\ud83d\\ude00\":2}", true},
        {"data.a = 2", "{\"a\":1,\"\\u0061\":2}", true},
        {"data.a.b exists", "{\"a\":{\"b\":1},\"a\":{}}", false},
        {"data.\xef\xbf\xbd exists", "{\"\\ud800\":1}", false},
    };
    assert_cases(cases, COUNT(cases));
}

static void applies_operators(void **)
{
    static const struct match_case cases[] = {
        {"data = 5", "5.0", true},
        {"data = '5'", "5", false},
        {"data = 5", "\"5\"", false},
        {"data = TRUE", "true", true},
        {"data = true", "false", false},
        {"data = null", "null", true},
        {"data = ''", "\"\"", true},
        {"data = 'a'", "\"a\\u0000\"", false},
        {"data != 5", "5e0", false},
        {"data != 5", "\"5\"", true},
        {"data != null", "{}", true},
        {"transactionId != 5", "", true},
        {"data < 10 and data <= 9 and data >= 9 and data > 8", "9", true},
        {"data < 9", "9", false},
        {"data > 9", "9", false},
        {"data <= 8", "9", false},
        {"data >= 10", "9", false},
        {"data <= 9", "\"9\"", false},
        {"data >= ''", "9", false},
        {"data > '10' and data < '9a' and data < 'é'", "\"9\"", true},
        {"data > '\xef\xbf\xbd'", "\"\\ud83d\\ude00\"", true},
        {"data in ('5', null, 5)", "0.5e1", true},
        {"data in ('5', null)", "5", false},
        {"data.a exists", "{\"a\":null}", true},
        {"data prefix 'a/' and data prefix '' and data !prefix 'a/bc'", "\"a\\/b\"", true},
        {"data prefix 'b'", "\"ab\"", false},
        {"data !prefix 'a'", "\"ab\"", false},
        {"data prefix '5'", "55", false},
        {"data !prefix 'a'", "55", false},
        {"data prefix 'a' and data != 'a\xef\xbf\xbd'", "\"a\\ud800\"", true},
        {"data.a = null", "{}", false},
        {"data.a != 1", "{}", false},
        {"data.a <= 1", "{}", false},
        {"data.a in (null)", "{}", false},
        {"data.a !prefix 'a'", "{}", false},
    };
    assert_cases(cases, COUNT(cases));
}

static void compares_numbers_exactly(void **)
{
    /* Ascending. The numbers of one row are equal. */
    static const char *const rows[][4] = {
        {"-1e99999999999999999999999"},
        {"-1e400"},
        {"-9223372036854775808"},
        {"-9223372036854775807"},
        {"-1.5", "-15e-1"},
        {"-1e-400"},
        {"0", "-0", "0.000", "-0e99999999999999999999999"},
        {"1e-99999999999999999999999", "0.1e-99999999999999999999998"},
        {"1e-400"},
        {"0.05", "5E-2", "0.0500"},
        {"0.1"},
        {"0.10000000000000000001"},
        {"5", "5.0", "0.5e1", "500e-00000000000000000000000002"},
        {"10.01", "1.001e+1", "1001e-2"},
        {"100", "1e2", "100.0"},
        {"9007199254740992"},
        {"9007199254740993", "9.007199254740993e15"},
        {"1e400", "10e399"},
        {"9e99999999999999999999998"},
        {"1e99999999999999999999999", "0.1e100000000000000000000000"},
        {"1e100000000000000000000000"},
    };
    enum { WIDTH = COUNT(rows[0]), CELLS = COUNT(rows) * WIDTH };
    for (size_t i = 0; i < CELLS; i++) {
        for (size_t j = 0; j < CELLS; j++) {
            const char *a = rows[i / WIDTH][i % WIDTH], *b = rows[j / WIDTH][j % WIDTH];
            if (a == NULL || b == NULL)
                continue;
            struct decimal left = decimal_read(slice_of(a)), right = decimal_read(slice_of(b));
            int order = decimal_compare(&left, &right);
            if ((order < 0) != (i / WIDTH < j / WIDTH) || (order > 0) != (i / WIDTH > j / WIDTH))
                fail_msg("%s against %s gave %d", a, b, order);
        }
    }
}

static void allocates_nothing_without_escapes(void **)
{
    struct arena arena = {0}, scratch = {0};
    struct where where = parse_valid("data.a.0 in (1, 2.0) and data.b prefix 'x'", &arena);
    struct where_message message = {.data = slice_of("{\"a\":[2],\"b\":\"xy\",\"c\":\"\\n\"}")};
    assert_true(where_holds(&where, &message, &scratch));
    assert_int_equal(scratch.bytes, 0);
    arena_free(&arena);
}

static void names_partitions(void **)
{
    static const char *const cases[][2] = {
        {"[\"caf\\u00e9\"]", "café"},
        {"[5]", "5"},
        {"[5.0]", "5"},
        {"[5e0]", "5"},
        {"[-0.0]", "0"},
        {"[1.2e3]", "1200"},
        {"[-12.50]", "-12.5"},
        {"[1.25e1]", "12.5"},
        {"[5e-1]", "0.5"},
        {"[12e-4]", "0.0012"},
        {"[123456789012345678901234567890]", "123456789012345678901234567890"},
        {"[-1e-65]", "-0.00000000000000000000000000000000000000000000000000000000000000001"},
        {"[1e400]", "1e400"},
        {"[1e-99999999999999999999999]", "1e-99999999999999999999999"},
        {"[\"\"]", NULL},
        {"[\"\\ud800\"]", NULL},
        {"[\"a\\u0000\"]", NULL},
        {"[null]", NULL},
        {"[true]", NULL},
        {"[[1]]", NULL},
        {"[{}]", NULL},
        {"[]", NULL},
        {"", NULL},
    };
    struct arena arena = {0};
    struct field field;
    assert_true(field_parse(slice_of("data.0"), &arena, &field, NULL));
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct where_message message = message_with(slice_of(cases[i][0]));
        struct slice name = {0};
        assert_int_equal(field_partition(&field, &message, &arena, &name), cases[i][1] != NULL);
        if (cases[i][1] != NULL)
            assert_string_equal(arena_cstr(&arena, name), cases[i][1]);
    }
    arena_free(&arena);
}

static void only_a_path_or_header_can_partition(void **)
{
    static const char *const fields[] = {"data.a", "headers.a", "data", "queue", "transactionId"};
    struct arena arena = {0};
    struct field field;
    for (size_t i = 0; i < COUNT(fields); i++) {
        assert_true(field_parse(slice_of(fields[i]), &arena, &field, NULL));
        assert_int_equal(field_can_partition(&field), i < 2);
    }
    assert_false(field_parse((struct slice){0}, &arena, &field, NULL));
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_fields),
        cmocka_unit_test(applies_operators),
        cmocka_unit_test(compares_numbers_exactly),
        cmocka_unit_test(allocates_nothing_without_escapes),
        cmocka_unit_test(names_partitions),
        cmocka_unit_test(only_a_path_or_header_can_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
