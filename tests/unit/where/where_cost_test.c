/* How often a condition reads a message. Two pages in the middle of the message take turns in being
 * unreadable, so each pass over them raises one fault in the first. */
#include "where_fixture.h"

#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

enum { PAGES = 8, DEPTH = 16 };

static size_t page_bytes;
static char *first_page, *second_page;
static volatile sig_atomic_t passes;

static void page_fault(int, siginfo_t *info, void *)
{
    bool is_first = (char *)info->si_addr < second_page;
    passes += is_first;
    mprotect(is_first ? first_page : second_page, page_bytes, PROT_READ);
    mprotect(is_first ? second_page : first_page, page_bytes, PROT_NONE);
}

/* The passes of a condition that does not hold. The payload has `filler` repeated in its middle. */
static int passes_of(const char *condition, const char *head, const char *filler, const char *tail)
{
    struct arena arena = {0};
    struct buf data = {0};
    struct where where = parse_valid(condition, &arena);
    page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    buf_printf(&data, "%s", head);
    while (data.n < (PAGES - 1) * page_bytes)
        buf_printf(&data, "%s", filler);
    buf_printf(&data, "%s", tail);
    assert_true(json_validate(buf_slice(&data), &(struct json_value){0}, NULL));

    char *pages =
        mmap(NULL, PAGES * page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    struct where_message message = {.data = {memcpy(pages, data.p, data.n), data.n}};
    struct sigaction handler = {.sa_sigaction = page_fault, .sa_flags = SA_SIGINFO}, former;
    first_page = pages + 2 * page_bytes;
    second_page = pages + 4 * page_bytes;
    passes = 0;
    assert_int_equal(sigaction(SIGSEGV, &handler, &former), 0);
    assert_int_equal(mprotect(first_page, page_bytes, PROT_NONE), 0);
    assert_false(where_holds(&where, &message, &arena));
    assert_int_equal(sigaction(SIGSEGV, &former, NULL), 0);
    munmap(pages, PAGES * page_bytes);
    buf_free(&data);
    arena_free(&arena);
    return passes;
}

/* Lives until the program ends. */
static const char *repeated(const char *head, const char *part, int times, const char *tail)
{
    static struct arena texts;
    struct buf text = {0};
    buf_printf(&text, "%s", head);
    for (int i = 0; i < times; i++)
        buf_printf(&text, "%s", part);
    buf_printf(&text, "%s", tail);
    const char *result = arena_cstr(&texts, buf_slice(&text));
    buf_free(&text);
    return result;
}

static void assert_few(int count)
{
    assert_in_range(count, 1, 4);
}

static void reads_a_number_once_for_all_values(void **)
{
    const char *listed = repeated("data in (1", ", 1", WHERE_MAX_VALUES - 1, ")");
    assert_few(passes_of(listed, "1", "7", ""));
    assert_few(passes_of(listed, "1.", "0", "1"));
    assert_few(passes_of(listed, "1e", "0", "1"));
    assert_int_equal(passes_of(listed, "1e-", "9", ""), 0); /* its first digits decide */
}

static void reads_an_array_once_for_all_values_and_levels(void **)
{
    const char *listed = repeated("data in ([[[1]]]", ", [[[1]]]", WHERE_MAX_VALUES - 1, ")");
    const char *nested = repeated(repeated("data contains ", "[", DEPTH, "1"), "]", DEPTH, "");
    assert_few(passes_of(listed, "[[[1", "7", "]]]"));
    assert_few(passes_of(listed, "[[[\"", "\\n", "\"]]]"));
    assert_few(passes_of(listed, "[[[1", " ", "]], 2]"));
    assert_few(
        passes_of(nested, repeated("[", "[", DEPTH, "2"), ",1", repeated("]", "]", DEPTH, "")));
}

static void reads_a_string_once_for_all_values(void **)
{
    const char *listed = repeated("data in ('a'", ", 'a'", WHERE_MAX_VALUES - 1, ")");
    assert_few(passes_of(listed, "\"", "\\u0061", "\""));
}

static void follows_a_path_in_one_pass(void **)
{
    assert_few(passes_of(repeated("data", ".a", DEPTH, " = 1"), repeated("", "{\"a\":", DEPTH, "["),
                         "1,", repeated("1]", "}", DEPTH, "")));
    assert_few(passes_of(repeated("data", ".0", DEPTH, " = 1"), repeated("", "[", DEPTH, "["), "1,",
                         repeated("1]", "]", DEPTH, "")));
}

static void judges_one_condition_at_a_time_with_the_same_result(void **)
{
    struct arena arena = {0};
    struct where where =
        parse_valid("not (data.0 = 1 and data.1 = 1) and (data.2 = 1 or not data.3 = 1)", &arena);
    for (unsigned bits = 0; bits < 16; bits++) {
        bool a = bits & 1, b = bits & 2, c = bits & 4, d = bits & 8;
        struct buf data = {0};
        buf_printf(&data, "[%d,%d,%d,%d]", a, b, c, d);
        struct where_message message = {.data = buf_slice(&data)};
        struct where_verdicts verdicts = {0};
        enum where_result result = WHERE_UNDECIDED;
        for (size_t step = 0; step < where.count && result == WHERE_UNDECIDED; step++) {
            struct where_cost cost = {.limit = 1};
            result = where_judge(&where, &message, &verdicts, &cost, &arena);
            assert_int_equal(cost.bytes, data.n);
        }
        assert_int_equal(result, !(a && b) && (c || !d) ? WHERE_HOLDS : WHERE_FAILS);
        buf_free(&data);
    }
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_a_number_once_for_all_values),
        cmocka_unit_test(reads_an_array_once_for_all_values_and_levels),
        cmocka_unit_test(reads_a_string_once_for_all_values),
        cmocka_unit_test(follows_a_path_in_one_pass),
        cmocka_unit_test(judges_one_condition_at_a_time_with_the_same_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
