/* Conditions with or, not, parentheses, contains and arrays. */
#include "where_fixture.h"

static void writes_one_text_form(void **)
{
    static const char *const cases[][2] = {
        {"data=1 OR data=2 and data=3", "data = 1 or (data = 2 and data = 3)"},
        {"(data=1 or data=2)and data=3", "(data = 1 or data = 2) and data = 3"},
        {"((data=1) and (data=2 and (data=3)))", "data = 1 and data = 2 and data = 3"},
        {"NOT data=1 and data=2", "not (data = 1) and data = 2"},
        {"data=0 or not(data=1 or data=2)", "data = 0 or not (data = 1 or data = 2)"},
        {"not not data=1 and not (not (data=2 and data=3))", "data = 1 and data = 2 and data = 3"},
        {"not data exists or not data NOT\nin[1]", "data not exists or data in (1)"},
        {"not data prefix 'a' or not data !prefix 'a'",
         "data not prefix 'a' or not (data !prefix 'a')"},
        {"data.not not exists or data.or.contains contains 'or'",
         "data.not not exists or data.or.contains contains 'or'"},
        {"data in ( ) or queue in[]", "data in () or queue in ()"},
        {"data=[ ]or data!=[1,[\"a\",NULL]]", "data = [] or data != [1, ['a', null]]"},
        {"data in [[1],[],2]", "data in ([1], [], 2)"},
        {"[ ]", ""},
        {"{\"field\":\"data\",\"op\":\"NOT Exists\"}", "data not exists"},
        {"{\"OR\":[[\"data\",\"in\",[]],{\"and\":[[\"data\",\"=\",[1,[\"it's\"]]]]}],\"not\":null}",
         "data in () or data = [1, ['it''s']]"},
        {"[[\"data\",\"not "
         "contains\",1],{\"not\":{\"or\":[[\"data\",\"<\",1],[\"data\",\">\",2]]}}]",
         "data not contains 1 and not (data < 1 or data > 2)"},
        {"[{\"not\":false,\"or\":[],\"Field\":\"data\",\"op\":\"exists\"}]", "data exists"},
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

static void decides_as_the_manual_says(void **)
{
    static const struct {
        const char *where, *data;
        bool holds;
    } cases[] = {
        {"data=1 or data=2 and data=3", "1", true},
        {"(data=1 or data=2) and data=3", "1", false},
        {"not data=1 and data=2", "1", false},
        {"not (data=1 and data=2)", "1", true},
        {"data.n != 1", "{}", false},
        {"not data.n = 1", "{}", true},
        {"data.n not in (1)", "{}", true},
        {"data.n not prefix 'a'", "{}", true},
        {"data.n not exists", "{}", true},
        {"data.n not exists", "{\"n\":null}", false},
        {"data in ()", "null", false},
        {"data not in ()", "null", true},
        {"data contains 5", "[1, 5.0]", true},
        {"data contains 5", "[\"5\", [5], {\"a\":5}]", false},
        {"data contains 'é'", "[\"\\u00e9\"]", true},
        {"data contains ''", "[[], \"a\"]", false},
        {"data contains null", "[null]", true},
        {"data contains 'a'", "\"a\"", false},
        {"data contains 'a'", "{\"a\":\"a\"}", false},
        {"data contains [1]", "[1]", false},
        {"data contains [1]", "[2, [ 1 ]]", true},
        {"data = [1, ['a']]", "[ 1e0 , [\"\\u0061\"] ]", true},
        {"data = [1, 2]", "[2, 1]", false},
        {"data = [1, 2]", "[1]", false},
        {"data = [1]", "[1, 2]", false},
        {"data = [[]]", "[\"\"]", false},
        {"data = []", "[ ]", true},
        {"data = []", "{}", false},
        {"data != []", "\"\"", true},
        {"data in (1, [1])", "[1]", true},
    };
    struct arena arena = {0};
    for (size_t i = 0; i < COUNT(cases); i++) {
        char *data = exact_copy(cases[i].data);
        struct where where = parse_valid(cases[i].where, &arena);
        struct where_message message = {.data = {data, strlen(cases[i].data)}};
        if (where_holds(&where, &message, &arena) != cases[i].holds)
            fail_msg("%s on %s should be %d", cases[i].where, cases[i].data, cases[i].holds);
        free(data);
    }
    arena_free(&arena);
}

static void names_the_place_and_cause(void **)
{
    static const char *const cases[][2] = {
        {"()", "at character 2: expected a field"},
        {"not", "at character 4: expected a field"},
        {"data = 1 or", "at character 12: expected a field"},
        {"(data = 1", "at character 10: expected 'and', 'or' or ')'"},
        {"data = 1)", "at character 9: expected 'and', 'or' or the end"},
        {"data not = 1", "at character 10: expected in, exists, contains or prefix after not"},
        {"headers.a contains 'b'", "at character 11: contains looks for an element of an array"},
        {"queue != ['a']", "at character 10: a value for queue must be a string"},
        {"data < [1]", "at character 8: < needs a string or a number, found array"},
        {"data = [1)", "at character 10: expected ',' or ']'"},
        {"data = (1)", "at character 8: expected a value"},
        {"data = [{}]", "at character 9: an array in a condition cannot hold an object"},
        {"[[\"data\",\"=\",[[\"\\u0000\"]]]]", "at index 0: the character NUL"},
        {"{\"or\":[]}", "or needs a list of at least one condition"},
        {"{\"and\":{\"a\":[\"data\",\"exists\"]}}", "and needs a list"},
        {"{\"not\":[[\"data\",\"exists\"]]}", "not takes one condition"},
        {"{\"not\":true,\"or\":[[\"data\",\"exists\"]]}", "or must be the only member"},
        {"[{\"or\":[[\"data\",\"exists\"],{\"not\":5}]}]", "at index 0: or[1]: not: expected {"},
        {"[{\"field\":\"data\",\"op\":\"exists\",\"not\":true}]", "at index 0: not is not supp"},
    };
    for (size_t i = 0; i < COUNT(cases); i++)
        assert_refused(cases[i][0], cases[i][1]);
}

struct nesting {
    const char *head, *opening, *core, *closing, *tail;
    size_t most;
    const char *error;
};

static const char *nested(const struct nesting *nesting, size_t times, struct arena *arena)
{
    struct buf text = {0};
    buf_printf(&text, "%s", nesting->head);
    for (size_t i = 0; i < times; i++)
        buf_printf(&text, "%s", nesting->opening);
    buf_printf(&text, "%s", nesting->core);
    for (size_t i = 0; i < times; i++)
        buf_printf(&text, "%s", nesting->closing);
    buf_printf(&text, "%s", nesting->tail);
    const char *result = arena_cstr(arena, buf_slice(&text));
    buf_free(&text);
    return result;
}

static void accepts_each_limit_and_no_more(void **)
{
    static const char *const deep = "the limit is 32 levels", *const many = "the limit is 16 cond";
    const struct nesting cases[] = {
        {"", "(", "data=1", ")", "", 32, deep},
        {"", "not ", "data=1", "", "", 32, deep},
        {"data=", "[", "", "]", "", 32, deep},
        {"[[\"data\",\"=\",", "[", "", "]", "]]", 32, deep},
        {"", "{\"not\":", "[\"data\",\"exists\"]", "}", "", 32, deep},
        {"[", "{\"or\":[", "[\"data\",\"exists\"]", "]}", "]", 32, deep},
        {"", "not (data=1 or ", "not data=1", ")", "", 15, deep},
        {"[", "{\"or\":[[\"data\",\"=\",1],", "[\"data\",\"=\",1]", "]}", "]", 15, many},
        {"data=[", "1,", "1", "", "]", 5458, "the limit is 16384"},
    };
    struct arena arena = {0};
    struct err err;
    for (const struct nesting *nesting = cases; nesting < cases + COUNT(cases); nesting++) {
        struct where where = parse_valid(nested(nesting, nesting->most, &arena), &arena);
        parse_valid(written(&where, &arena), &arena);
        for (size_t factor = 1; factor <= 5; factor += 4) {
            const char *input = nested(nesting, factor * nesting->most + 1, &arena);
            assert_false(parse(input, &arena, &where, &err));
            if (strstr(err.text, nesting->error) == NULL)
                fail_msg("%s: %s", input, err.text);
        }
    }
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_one_text_form),
        cmocka_unit_test(decides_as_the_manual_says),
        cmocka_unit_test(names_the_place_and_cause),
        cmocka_unit_test(accepts_each_limit_and_no_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
