/* Conditions: both forms, the text that is written for them, errors and limits. */
#include "where_fixture.h"

#include "wire/json_write.h"

static void writes_one_text_form(void **)
{
    static const char *const cases[][2] = {
        {"", ""},
        {" \t\r\n", ""},
        {"[]", ""},
        {"\" \"", ""},
        {"\"data.n==5\"", "data.n = 5"},
        {"data.n>=5 AND\nHEADERS.Kind IN[\"a\",'b']", "data.n >= 5 and headers.kind in ('a', 'b')"},
        {"data<>NULL and data.A<-1.50E+3", "data != null and data.A < -1.50E+3"},
        {"data in ( True , FALSE )", "data in (true, false)"},
        {"TRANSACTIONID Prefix'a'and queue!PREFIX\"\"",
         "transactionId prefix 'a' and queue !prefix ''"},
        {"partition Exists and data.and exists", "partition exists and data.and exists"},
        {"data<=1 and data>0", "data <= 1 and data > 0"},
        {"data = 'it''s' and data = \"a\"\"b'\"", "data = 'it''s' and data = 'a\"b'''"},
        {"data = '\\'\\\\\\n'", "data = '''\\\\n'"},
        {"data = 'a and b'", "data = 'a and b'"},
        {"data.\"a.b\".'c' exists", "data.'a.b'.c exists"},
        {"headers.A..b. exists and headers.'X.y' exists",
         "headers.a..b. exists and headers.x.y exists"},
        {"[{\"field\":\"data.n\",\"op\":\"==\",\"value\":5},[\"queue\",\"IN\",[\"a\"]]]",
         "data.n = 5 and queue in ('a')"},
        {"[{\"field\":\"data\",\"op\":\"exists\"},[\"data\",\"exists\"],[\"data\",\"exists\",null]"
         "]",
         "data exists and data exists and data exists"},
        {"[[\"data\",\"exists\",true],[\"data\",\"=\",null]]", "data exists and data = null"},
        {"[[\"data.a b.it's.x>1.größe\",\"=\",\"a\\nb\\\\\"]]",
         "data.'a b'.'it''s'.'x>1'.größe = 'a\nb\\\\'"},
    };
    struct arena arena = {0};
    for (size_t i = 0; i < COUNT(cases); i++) {
        for (size_t form = 0; form < 2; form++) {
            struct where where = parse_valid(cases[i][form], &arena);
            assert_string_equal(written(&where, &arena), cases[i][1]);
        }
    }
    arena_free(&arena);
}

static void names_the_place_and_cause_in_text(void **)
{
    static const char *const cases[][2] = {
        {"amount > 5", "at character 1: expected a field"},
        {"\x1b[2J", "at character 1: expected a field"},
        {"data = 1 and", "at character 13: expected a field"},
        {"queue.a exists", "at character 7: queue is text and has no path"},
        {"headers exists", "at character 1: headers needs a name"},
        {"headers.'a b' exists", "at character 9: headers: a name must be 1 to 64 characters"},
        {"headers.'a'.b exists", "at character 13: a header is text and has no path"},
        {"data..a exists", "at character 6: a step of the path is empty"},
        {"data.'a exists", "at character 6: the closing quote is missing"},
        {"data.a[0] = 1", "at character 7: expected an operator; write an index as in"},
        {"data.größe like 1", "at character 12: expected an operator"},
        {"data => 1", "at character 6: expected an operator"},
        {"data", "at character 5: expected an operator"},
        {"data =", "at character 7: expected a value"},
        {"data = word", "at character 8: expected a value"},
        {"data = 05", "at character 8: expected a value"},
        {"data = .5", "at character 8: expected a value"},
        {"data = {}", "at character 8: = needs a string, a number, a boolean, null or an array"},
        {"data = 'a''", "at character 8: the closing quote is missing"},
        {"data = 'a\\", "at character 8: the closing quote is missing"},
        {"data = '\xff'", "at character 8: a lone surrogate or invalid UTF-8"},
        {"\"data = '\\ud800'\"", "at character 8: a lone surrogate"},
        {"\"data = '\\u0000'\"", "at character 8: the character NUL"},
        {"data exists true", "at character 13: expected 'and'"},
        {"data in 1", "at character 9: in needs a list"},
        {"data in (1,)", "at character 12: expected a value"},
        {"data in (1]", "at character 11: expected ',' or ')'"},
        {"data prefix 5", "at character 13: prefix needs a string, found number"},
        {"data !prefix null", "at character 14: !prefix needs a string, found null"},
        {"data < null", "at character 8: < needs a string or a number, found null"},
        {"data >= true", "at character 9: >= needs a string or a number, found boolean"},
        {"headers.n = 5", "at character 13: a value for headers must be a string in quotes"},
    };
    for (size_t i = 0; i < COUNT(cases); i++)
        assert_refused(cases[i][0], cases[i][1]);
}

static void names_the_place_and_cause_in_a_list(void **)
{
    static const char *const cases[][2] = {
        {"{}", "field must be a string, found nothing"},
        {"[\"data\",\"=\",1]", "at index 0: expected {field, op, value} or [field, op, value]"},
        {"[[\"data\",\"exists\"],[]]", "at index 1: field must be a string, found nothing"},
        {"[{\"field\":\"data\"}]", "at index 0: op must be a string, found nothing"},
        {"[[\"data\",\"=\",1,2]]", "at index 0: expected [field, op, value], found more"},
        {"[[\"data\",\"~\",1]]", "at index 0: expected an operator"},
        {"[[\"\",\"exists\"]]", "at index 0: expected a field"},
        {"[[\"data.\",\"exists\"]]", "at index 0: a step of the path is empty"},
        {"[[\"data\",\"=\"]]", "at index 0: = needs a string, a number, a boolean, null or an"},
        {"[[\"data\",\"exists\",false]]", "at index 0: exists takes no value"},
        {"[[\"data\",\"in\",1]]", "at index 0: in needs a list, found number"},
        {"[[\"data\",\"in\",[1,{}]]]", "at index 0: value[1]: in needs a string"},
        {"[[\"data\",\"=\",\"\\u0000\"]]", "at index 0: the character NUL"},
        {"[[\"data.\\u0000\",\"exists\"]]", "at index 0: the character NUL"},
        {"[[\"data\",\"=\",\"\\udc00\"]]", "at index 0: a lone surrogate"},
        {"[[\"data.\\ud800\",\"exists\"]]", "at index 0: a lone surrogate"},
    };
    for (size_t i = 0; i < COUNT(cases); i++)
        assert_refused(cases[i][0], cases[i][1]);
}

static void accepts_each_limit_and_no_more(void **)
{
    static const struct {
        const char *head, *repeated, *tail;
        size_t times;
        const char *error;
    } cases[] = {
        {"data=1", " and data=1", "", 15, "at character 177: the limit is 16 conditions"},
        {"[", "[\"data\",\"=\",1],", "[\"data\",\"=\",1]]", 15, "at index 16: the limit is 16"},
        {"data in (1", ",1", ")", 63, "at character 138: the limit is 64 values"},
        {"[[\"data\",\"in\",[1", ",1", "]]]", 63, "at index 0: value[64]: the limit is 64"},
        {"data", ".a", "=1", 16, "at character 38: the limit is 16 steps"},
        {"[[\"data", ".a", "\",\"exists\"]]", 16, "at index 0: the limit is 16 steps"},
        {"data='", "a", "'", 16375, "the conditions have 16385 bytes as text, the limit is 16384"},
        {"[[\"data\",\"=\",\"", "'", "\"]]", 8187, "the conditions have 16385 bytes"},
    };
    struct arena arena = {0};
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct buf text = {0};
        buf_printf(&text, "%s", cases[i].head);
        for (size_t n = 0; n < cases[i].times; n++)
            buf_printf(&text, "%s", cases[i].repeated);
        size_t before_tail = text.n;
        buf_printf(&text, "%s", cases[i].tail);
        struct where where = parse_valid(arena_cstr(&arena, buf_slice(&text)), &arena);
        parse_valid(written(&where, &arena), &arena);

        text.n = before_tail;
        buf_printf(&text, "%s%s", cases[i].repeated, cases[i].tail);
        assert_refused(arena_cstr(&arena, buf_slice(&text)), cases[i].error);
        buf_free(&text);
    }
    arena_free(&arena);
}

static const char *random_json_string(const char *start, unsigned *seed, struct arena *arena)
{
    static const char *const pieces[] = {"a",  "B",  "0", " ",  "'",    "\"",  "\\",    "\n",
                                         "=",  "!",  "<", "(",  "]",    ",",   " and ", "é",
                                         "😀", "\t", "{", "''", "\x01", "\x7f"};
    struct buf text = {0}, json = {0};
    buf_put_slice(&text, slice_of(start));
    for (int left = rand_r(seed) % 5; left >= 0; left--)
        buf_printf(&text, "%s", pieces[(size_t)rand_r(seed) % COUNT(pieces)]);
    json_write_string(&json, buf_slice(&text));
    const char *result = arena_cstr(arena, buf_slice(&json));
    buf_free(&text);
    buf_free(&json);
    return result;
}

static void written_text_keeps_random_keys_and_strings(void **)
{
    for (unsigned round = 0; round < 5000; round++) {
        struct arena arena = {0};
        struct buf list = {0}, data = {0};
        unsigned seed = round, same_seed = round;
        const char *key = random_json_string("k", &same_seed, &arena);
        const char *field = random_json_string("data.k", &seed, &arena);
        const char *value = random_json_string("", &seed, &arena);
        buf_printf(&list, "[[%s,\"=\",%s],[%s,\"in\",[1,%s]]]", field, value, field, value);
        buf_printf(&data, "{%s:%s}", key, value);

        struct where first = parse_valid(arena_cstr(&arena, buf_slice(&list)), &arena);
        struct where second = parse_valid(written(&first, &arena), &arena);
        assert_string_equal(written(&second, &arena), written(&first, &arena));
        assert_int_equal(second.count, 2);
        assert_true(
            where_holds(&second, &(struct where_message){.data = buf_slice(&data)}, &arena));
        buf_free(&list);
        buf_free(&data);
        arena_free(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_one_text_form),
        cmocka_unit_test(names_the_place_and_cause_in_text),
        cmocka_unit_test(names_the_place_and_cause_in_a_list),
        cmocka_unit_test(accepts_each_limit_and_no_more),
        cmocka_unit_test(written_text_keeps_random_keys_and_strings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
