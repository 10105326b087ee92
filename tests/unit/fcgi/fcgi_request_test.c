/* Requests to the FastCGI server, record by record: bodies of all sizes, what nginx would never
 * send, limits. */
#include "fcgi_fixture.h"

static void bodies_of_all_sizes_come_back(void **)
{
    static const size_t sizes[] = {1,     7,     8,      8176,   8184,    8192,    32767, 65535,
                                   65536, 65537, 131071, 131072, 1000000, 5000000, 0};
    struct fixture f;
    fixture_start(&f, &plain, 0);
    char *bytes = fixture_bytes(5000000);
    int fd = fixture_connect(f.socket);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        ask_on(fd, "/echo", bytes, sizes[i]);
        struct answer a = wire_answer(fd);
        assert_int_equal(a.status, 200);
        assert_int_equal(a.body.n, sizes[i]);
        assert_memory_equal(a.body.p, bytes, sizes[i]);
        answer_free(&a);
    }
    (void)close(fd);
    free(bytes);
    fixture_stop(&f);
}

static void records_may_come_byte_by_byte(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    for (int round = 0; round < 3; round++) {
        struct buf out = {0};
        wire_head(&out, true, "POST", "/echo", "26");
        wire_stdin(&out, "abcdefghijklmnopqrstuvwxyz", 26, 1);
        wire_end(&out);
        for (size_t i = 0; i < out.n; i++) {
            assert_true(wire_send_part(fd, out.p + i, 1));
            if (i % 16 == 0)
                (void)usleep(200);
        }
        buf_free(&out);
        assert_answer(wire_answer(fd), 200, "abcdefghijklmnopqrstuvwxyz");
    }
    (void)close(fd);
    fixture_stop(&f);
}

static void a_slow_request_holds_nobody_up(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int other = fixture_connect(f.socket);
    ask_on(other, "/null", NULL, 0);
    assert_answer(wire_answer(other), 200, "{}");
    struct buf out = wire_request(true, "POST", "/echo", "abcdef", 6);
    int fd = fixture_connect(f.socket);
    ask_on(fd, "/null", NULL, 0);
    assert_answer(wire_answer(fd), 200, "{}");
    /* In the middle of PARAMS, at their end, in the middle of the body, before the last record. */
    const size_t cuts[] = {40, out.n - 22, out.n - 10, out.n - 4, out.n};
    for (size_t first = 0; first < 4; first++) {
        size_t at = 0;
        for (size_t i = first; i < 5; i++) {
            assert_true(wire_send_part(fd, out.p + at, cuts[i] - at));
            at = cuts[i];
            for (int k = 0; k < 20; k++) {
                ask_on(other, "/echo", "x", 1);
                assert_answer(wire_answer(other), 200, "x");
            }
        }
        assert_answer(wire_answer(fd), 200, "abcdef");
    }
    buf_free(&out);
    (void)close(fd);
    (void)close(other);
    fixture_stop(&f);
}

static void rubbish_closes_the_connection(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    for (int kept = 0; kept < 2; kept++) {
        struct buf abort = {0};
        wire_head(&abort, true, "POST", "/echo", "5");
        wire_record(&abort, FCGI_ABORT_REQUEST, 1, NULL, 0, 0);
        struct buf unknown = {0};
        wire_head(&unknown, true, "POST", "/echo", "5");
        wire_record(&unknown, 77, 1, "12345", 5, 0);
        struct buf http = {0};
        buf_put_slice(&http, SLICE_LITERAL("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        struct buf *all[] = {&abort, &unknown, &http};
        for (size_t i = 0; i < 3; i++) {
            int fd = fixture_connect(f.socket);
            if (kept) {
                ask_on(fd, "/null", NULL, 0);
                assert_answer(wire_answer(fd), 200, "{}");
            }
            wire_send(fd, all[i]);
            assert_closed(fd);
        }
    }
    fixture_await(&f, "connections", 1);
    fixture_stop(&f);
}

static void management_records_are_answered(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    struct buf content = {0};
    for (int round = 0; round < 2; round++) {
        struct buf out = {0}, names = {0};
        wire_param(&names, FCGI_MPXS_CONNS, "");
        wire_record(&out, FCGI_GET_VALUES, 0, names.p, names.n, 0);
        wire_record(&out, 99, 0, NULL, 0, 8);
        struct buf request = wire_request(true, "POST", "/echo", "q", 1);
        buf_put_slice(&out, buf_slice(&request));
        wire_send(fd, &out);
        assert_int_equal(wire_read_record(fd, &content), FCGI_GET_VALUES_RESULT);
        assert_int_equal(wire_read_record(fd, &content), FCGI_UNKNOWN_TYPE);
        assert_int_equal(content.p[0], 99);
        assert_answer(wire_answer(fd), 200, "q");
        buf_free(&names);
        buf_free(&request);
    }
    buf_free(&content);
    (void)close(fd);
    /* Not by SIGTERM: libfcgi loses a few bytes with each unknown record, and a leak check tells.
     */
    assert_int_equal(kill(f.server, SIGKILL), 0);
    assert_int_equal(process_wait(f.server), 128 + SIGKILL);
    fixture_remove(&f);
}

/* head, then STDIN with this many bytes. */
static void ask_with_length(int fd, const char *length, const char *data, size_t n)
{
    struct buf out = {0};
    wire_head(&out, true, "POST", "/size", length);
    wire_stdin(&out, data, n, 30000);
    wire_end(&out);
    wire_send(fd, &out);
}

static void a_bad_content_length_is_400(void **)
{
    static const char *const bad[] = {"-1",
                                      "+1",
                                      " 1",
                                      "1 ",
                                      "0x10",
                                      "1e3",
                                      "five",
                                      "1,1",
                                      "1.0",
                                      "18446744073709551616",
                                      "99999999999999999999999999"};
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    char *bytes = fixture_bytes(100000);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ask_with_length(fd, bad[i], bytes, i * 10000);
        assert_answer(wire_answer(fd), 400, "{\"error\":\"Content-Length is not a number\"}");
    }
    ask_with_length(fd, "18446744073709551615", "abc", 3);
    assert_answer(wire_answer(fd), 413, "{\"error\":\"request body too large\"}");
    /* Not what was announced. */
    ask_with_length(fd, "4", "abc", 3);
    assert_answer(wire_answer(fd), 400,
                  "{\"error\":\"the body is shorter than its Content-Length\"}");
    ask_with_length(fd, "99999", bytes, 99998);
    assert_answer(wire_answer(fd), 400,
                  "{\"error\":\"the body is shorter than its Content-Length\"}");
    ask_with_length(fd, "2", "abc", 3);
    assert_answer(wire_answer(fd), 400,
                  "{\"error\":\"the body is longer than its Content-Length\"}");
    ask_with_length(fd, "70000", bytes, 100000);
    assert_answer(wire_answer(fd), 400,
                  "{\"error\":\"the body is longer than its Content-Length\"}");
    ask_with_length(fd, NULL, "abc", 3);
    assert_answer(wire_answer(fd), 400,
                  "{\"error\":\"the body is longer than its Content-Length\"}");
    ask_with_length(fd, NULL, NULL, 0);
    assert_answer(wire_answer(fd), 200, "0");
    ask_with_length(fd, "000003", "abc", 3);
    assert_answer(wire_answer(fd), 200, "3");
    (void)close(fd);
    fixture_await(&f, "connections", 1);
    free(bytes);
    fixture_stop(&f);
}

static void a_request_without_method_or_target_is_400(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    assert_answer(wire_ask(&f, "", "/null", NULL, 0), 400,
                  "{\"error\":\"the request has no method or no target\"}");
    assert_answer(wire_ask(&f, "GET", "", NULL, 0), 400,
                  "{\"error\":\"the request has no method or no target\"}");
    fixture_stop(&f);
}

static void head_gets_no_body(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    struct answer a = wire_ask(&f, "HEAD", "/big?200000", NULL, 0);
    assert_int_equal(a.status, 200);
    assert_non_null(strstr(a.head.p, "Content-Length: 200000\r\n"));
    assert_int_equal(a.body.n, 0);
    answer_free(&a);
    fixture_stop(&f);
}

static void a_body_over_the_limit_is_413(void **)
{
    const struct echo_options options = {.max_body = 1000000};
    struct fixture f;
    fixture_start(&f, &options, 0);
    char *bytes = fixture_bytes(3000000);
    int fd = fixture_connect(f.socket);
    for (int i = 0; i < 3; i++) {
        ask_on(fd, "/size", bytes, 3000000);
        assert_answer(wire_answer(fd), 413, "{\"error\":\"request body too large\"}");
        ask_on(fd, "/size", bytes, 1000001);
        assert_answer(wire_answer(fd), 413, "{\"error\":\"request body too large\"}");
        ask_on(fd, "/size", bytes, 1000000);
        assert_answer(wire_answer(fd), 200, "1000000");
    }
    fixture_await(&f, "connections", 2);
    (void)close(fd);
    free(bytes);
    fixture_stop(&f);
}

static void body_memory_is_bounded(void **)
{
    const struct echo_options options = {.max_memory = 1000000};
    struct fixture f;
    fixture_start(&f, &options, 0);
    char *bytes = fixture_bytes(2000000);
    int holder = fixture_connect(f.socket);
    ask_on(holder, "/hold", bytes, 900000);
    fixture_await(&f, "waiting", 1);
    int first = fixture_connect(f.socket);
    ask_on(first, "/size", bytes, 150000);
    int leaver = fixture_connect(f.socket);
    ask_on(leaver, "/size", bytes, 130000);
    int second = fixture_connect(f.socket);
    ask_on(second, "/size", bytes, 110000);
    fixture_await(&f, "connections", 5);
    /* With a body that fits, others go on. */
    for (int i = 0; i < 5; i++)
        assert_answer(wire_ask(&f, "POST", "/size", bytes, 60000), 200, "60000");
    assert_int_equal(fixture_status(&f, "requests"), 6);
    (void)close(leaver);
    fixture_await(&f, "connections", 4); /* holder, first, second and the question's */
    assert_answer(wire_ask(&f, "GET", "/release", NULL, 0), 200, "released 1");
    assert_answer(wire_answer(holder), 200, "held 900000");
    assert_answer(wire_answer(first), 200, "150000");
    assert_answer(wire_answer(second), 200, "110000");
    /* Larger than all of it: alone. */
    ask_on(first, "/size", bytes, 2000000);
    assert_answer(wire_answer(first), 200, "2000000");
    (void)close(holder);
    (void)close(first);
    (void)close(second);
    free(bytes);
    fixture_stop(&f);
}

static void who_waits_too_long_for_memory_is_429(void **)
{
    const struct echo_options options = {.max_memory = 1000000, .patience_ms = 200};
    struct fixture f;
    fixture_start(&f, &options, 0);
    char *bytes = fixture_bytes(2000000);
    int holder = fixture_connect(f.socket);
    ask_on(holder, "/hold", bytes, 900000);
    fixture_await(&f, "waiting", 1);
    int waiter = fixture_connect(f.socket);
    ask_on(waiter, "/size", bytes, 150000);
    assert_answer(wire_answer(waiter), 429, "{\"error\":\"overloaded\",\"code\":\"overloaded\"}");
    assert_answer(wire_ask(&f, "GET", "/release", NULL, 0), 200, "released 1");
    assert_answer(wire_answer(holder), 200, "held 900000");
    ask_on(waiter, "/size", bytes, 150000); /* the connection is as good as before */
    assert_answer(wire_answer(waiter), 200, "150000");
    (void)close(holder);
    (void)close(waiter);
    free(bytes);
    fixture_stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bodies_of_all_sizes_come_back),
        cmocka_unit_test(records_may_come_byte_by_byte),
        cmocka_unit_test(a_slow_request_holds_nobody_up),
        cmocka_unit_test(rubbish_closes_the_connection),
        cmocka_unit_test(management_records_are_answered),
        cmocka_unit_test(a_bad_content_length_is_400),
        cmocka_unit_test(a_request_without_method_or_target_is_400),
        cmocka_unit_test(head_gets_no_body),
        cmocka_unit_test(a_body_over_the_limit_is_413),
        cmocka_unit_test(body_memory_is_bounded),
        cmocka_unit_test(who_waits_too_long_for_memory_is_429),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
