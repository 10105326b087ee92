/* Only a process that has QUEEN_TEST_TIMERS obeys a test's files. */
#include "base/named_timer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { USUAL_MS = 250 };

static char directory[] = "/tmp/queen-timers-XXXXXX";

static int make_files(void **)
{
    return mkdtemp(directory) == NULL || chdir(directory) != 0 ||
           mknod("a.held", S_IFREG, 0) != 0 || mknod("b.skipped", S_IFREG, 0) != 0;
}

static int remove_files(void **)
{
    return unlink("a.held") != 0 || unlink("b.skipped") != 0 || rmdir(directory) != 0;
}

static void a_file_changes_only_its_timer(void **)
{
    assert_int_equal(setenv("QUEEN_TEST_TIMERS", directory, 1), 0);
    assert_int_equal(named_timer_ms("a", USUAL_MS), NAMED_TIMER_HELD_MS);
    assert_int_equal(named_timer_ms("b", USUAL_MS), 0);
    assert_int_equal(named_timer_ms("c", USUAL_MS), USUAL_MS);
}

static void an_ordinary_process_ignores_files_in_its_directories(void **)
{
    assert_int_equal(unsetenv("QUEEN_TEST_TIMERS"), 0);
    assert_int_equal(setenv("QUEEN_RUN_DIR", directory, 1), 0);
    assert_int_equal(named_timer_ms("a", USUAL_MS), USUAL_MS);
    assert_int_equal(named_timer_ms("b", USUAL_MS), USUAL_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_changes_only_its_timer),
        cmocka_unit_test(an_ordinary_process_ignores_files_in_its_directories),
    };
    return cmocka_run_group_tests(tests, make_files, remove_files);
}
