/* Connections of the FastCGI server: kept, dying at every byte, too many, parked, not read from;
 * and its stop. */
#include "fcgi_fixture.h"

#include <sys/ioctl.h>

/* The expected lines, followed only by a generated request id. */
static void assert_head(const struct answer *a, const char *expected)
{
    int end = 0;
    assert_int_equal(strncmp(a->head.p, expected, strlen(expected)), 0);
    const char *rest = a->head.p + strlen(expected);
    (void)sscanf(rest, "X-Request-Id: %*36[0-9a-f-]%n", &end);
    assert_string_equal(rest + end, "\r\nCache-Control: no-store\r\n");
}

static void a_kept_connection_is_used_again(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    for (int i = 0; i < 200; i++) {
        ask_on(fd, "/null", NULL, 0);
        assert_answer(wire_answer(fd), 200, "{}");
        ask_on(fd, "/echo", "abc", 3);
        assert_answer(wire_answer(fd), 200, "abc");
    }
    assert_int_equal(fixture_status(&f, "answers"), 400);
    fixture_await(&f, "connections", 2); /* this one and the question's */
    ask_on(fd, "/header", NULL, 0);
    struct answer a = wire_answer(fd);
    assert_int_equal(a.status, 201);
    assert_head(&a, "Status: 201 Created\r\nContent-Type: application/json\r\n"
                    "Content-Length: 7\r\nX-One: 1\r\nX-Two: 2\r\n");
    answer_free(&a);
    ask_on(fd, "/empty", NULL, 0);
    a = wire_answer(fd);
    assert_head(&a, "Status: 204 No Content\r\n");
    assert_int_equal(a.body.n, 0);
    answer_free(&a);
    (void)close(fd);
    fixture_await(&f, "connections", 1);
    fixture_stop(&f);
}

static void a_connection_not_kept_is_closed(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    for (int i = 0; i < 20; i++) {
        int fd = fixture_connect(f.socket);
        struct buf out = wire_request(false, "GET", "/null", NULL, 0);
        wire_send(fd, &out);
        assert_answer(wire_answer(fd), 200, "{}");
        assert_closed(fd);
    }
    fixture_stop(&f);
}

static void death_at_any_byte_is_survived(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    struct buf out = wire_request(true, "POST", "/hold", "abcdefghijklmnop", 16);
    /* Longer than a small body, so that an I/O thread reads it. */
    char *bytes = fixture_bytes(100000);
    struct buf large = wire_request(true, "POST", "/hold", bytes, 100000);
    for (int kept = 0; kept < 2; kept++)
        for (size_t cut = 0; cut < out.n + 20; cut++) {
            int fd = fixture_connect(f.socket);
            if (kept) {
                ask_on(fd, "/null", NULL, 0);
                assert_answer(wire_answer(fd), 200, "{}");
            }
            if (cut < out.n)
                assert_true(wire_send_part(fd, out.p, cut));
            else
                assert_true(wire_send_part(fd, large.p, large.n - 1 - (cut - out.n) * 5000));
            (void)close(fd);
        }
    fixture_await(&f, "connections", 1);
    assert_int_equal(fixture_status(&f, "waiting"), 0); /* the application saw none of them */
    buf_free(&out);
    buf_free(&large);
    free(bytes);
    fixture_stop(&f);
}

static void connections_over_the_limit_wait(void **)
{
    const struct echo_options options = {.max_connections = 10000};
    struct fixture f;
    enum { FILES = 96, LIMIT = FILES - 64 }; /* 64 stay in reserve */
    int fd[LIMIT + 8];
    fixture_start(&f, &options, FILES);
    for (int i = 0; i < LIMIT + 8; i++) {
        fd[i] = fixture_connect(f.socket);
        ask_on(fd[i], "/null", NULL, 0);
        if (i < LIMIT)
            assert_answer(wire_answer(fd[i]), 200, "{}");
    }
    /* One goes, one comes; the kept ones go on. */
    for (int i = 0; i < 8; i++) {
        struct pollfd next = {.fd = fd[LIMIT + i], .events = POLLIN};
        ask_on(fd[10], "/null", NULL, 0);
        assert_answer(wire_answer(fd[10]), 200, "{}");
        assert_int_equal(poll(&next, 1, 0), 0);
        (void)close(fd[i]);
        assert_answer(wire_answer(fd[LIMIT + i]), 200, "{}");
    }
    for (int i = 8; i < LIMIT + 8; i++)
        (void)close(fd[i]);
    fixture_await(&f, "connections", 1);
    fixture_stop(&f);
}

static void a_silent_peer_does_not_hold_the_acceptor(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    struct buf out = {0};
    wire_begin(&out, true);
    wire_send(fd, &out);
    assert_answer(wire_ask(&f, "GET", "/null", NULL, 0), 200, "{}");
    assert_closed(fd);
    fixture_stop(&f);
}

static void a_client_that_leaves_is_reported_once(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd[50];
    for (int i = 0; i < 50; i++) {
        fd[i] = fixture_connect(f.socket);
        if (i % 2 == 0) { /* on a fresh connection and on a kept one */
            ask_on(fd[i], "/null", NULL, 0);
            assert_answer(wire_answer(fd[i]), 200, "{}");
        }
        ask_on(fd[i], "/park", NULL, 0);
    }
    fixture_await(&f, "waiting", 50);
    for (int i = 0; i < 30; i++)
        (void)close(fd[i]);
    fixture_await(&f, "gone", 30);
    fixture_await(&f, "connections", 21);
    /* Bytes of a next request are not a farewell. */
    ask_on(fd[40], "/echo", "next", 4);
    assert_answer(wire_ask(&f, "GET", "/release", NULL, 0), 200, "released 20");
    for (int i = 30; i < 50; i++)
        assert_answer(wire_answer(fd[i]), 200, "held 0");
    assert_answer(wire_answer(fd[40]), 200, "next");
    assert_int_equal(fixture_status(&f, "gone"), 30);
    for (int i = 30; i < 50; i++)
        (void)close(fd[i]);
    fixture_await(&f, "connections", 1);
    assert_int_equal(fixture_status(&f, "gone"), 30);
    fixture_stop(&f);
}

static void a_client_that_left_before_parking_is_reported(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int kept = fixture_connect(f.socket), fresh = fixture_connect(f.socket);
    ask_on(kept, "/null", NULL, 0);
    assert_answer(wire_answer(kept), 200, "{}");
    ask_on(kept, "/lazy", NULL, 0);
    ask_on(fresh, "/lazy", NULL, 0);
    fixture_await(&f, "waiting", 2);
    (void)close(kept);
    (void)close(fresh);
    assert_int_equal(fixture_status(&f, "gone"), 0);
    assert_answer(wire_ask(&f, "GET", "/release", NULL, 0), 200, "released 2");
    fixture_await(&f, "gone", 2);
    fixture_await(&f, "connections", 1);
    /* Nobody asked to hear of it: un-parked, and open without ever being parked. */
    int brief = fixture_connect(f.socket), held = fixture_connect(f.socket);
    ask_on(brief, "/brief", NULL, 0);
    ask_on(held, "/hold", "x", 1);
    fixture_await(&f, "waiting", 2);
    (void)close(brief);
    (void)close(held);
    (void)fixture_status(&f, "gone");
    assert_answer(wire_ask(&f, "GET", "/release", NULL, 0), 200, "released 2");
    fixture_await(&f, "connections", 1);
    assert_int_equal(fixture_status(&f, "gone"), 2);
    fixture_stop(&f);
}

static void slow_readers_do_not_use_up_the_threads(void **)
{
    enum { SLOW = 8, BIG = 20 << 20 }; /* four times as many as I/O threads */
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd[SLOW];
    for (int i = 0; i < SLOW; i++) {
        fd[i] = fixture_connect(f.socket);
        ask_on(fd[i], "/big?20971520", NULL, 0);
    }
    fixture_await(&f, "connections", SLOW + 1);
    char *bytes = fixture_bytes(1000000);
    for (int i = 0; i < 5; i++) {
        struct answer a = wire_ask(&f, "POST", "/echo", bytes, 1000000);
        assert_int_equal(a.body.n, 1000000);
        assert_memory_equal(a.body.p, bytes, 1000000);
        answer_free(&a);
    }
    (void)close(fd[0]);
    fixture_await(&f, "connections", SLOW);
    for (int i = 1; i < SLOW; i++) {
        struct answer a = wire_answer(fd[i]);
        assert_int_equal(a.body.n, BIG);
        for (size_t k = 0; k < BIG; k += 4099)
            assert_int_equal(a.body.p[k], 'a' + (int)(k % 23));
        answer_free(&a);
        (void)close(fd[i]);
    }
    free(bytes);
    fixture_stop(&f);
}

/* Waits until this many bytes can be read; false: the peer closed first. */
static bool await_unread(int fd, int wanted)
{
    struct pollfd hangup = {.fd = fd, .events = POLLRDHUP};
    for (int i = 0; i < FIXTURE_PATIENCE_S * 1000; i++) {
        int unread = 0;
        assert_int_equal(ioctl(fd, FIONREAD, &unread), 0);
        if (unread >= wanted)
            return true;
        if (poll(&hangup, 1, 1) > 0)
            return false;
    }
    fail_msg("neither an answer nor the end");
    return false;
}

static void a_peer_that_reads_no_answers_is_dropped(void **)
{
    enum { BIG = 60000 };
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket), answers = 0;
    do
        ask_on(fd, "/big?60000", NULL, 0);
    while (await_unread(fd, ++answers * BIG) && answers < 1000);
    assert_in_range(answers, 2, 999);
    (void)close(fd);
    assert_answer(wire_ask(&f, "GET", "/null", NULL, 0), 200, "{}");
    fixture_await(&f, "connections", 1);
    fixture_stop(&f);
}

/* What makes nginx close a kept connection. */
static void assert_asked_to_close(int fd)
{
    struct buf content = {0};
    assert_int_equal(wire_read_record(fd, &content), FCGI_STDERR);
    assert_int_equal(content.n, 0);
    buf_free(&content);
}

static void assert_dismissed(int fd)
{
    assert_asked_to_close(fd);
    (void)close(fd);
}

static void stop_serves_a_request_that_crosses_the_dismissal(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int fd = fixture_connect(f.socket);
    ask_on(fd, "/null", NULL, 0);
    assert_answer(wire_answer(fd), 200, "{}");
    assert_int_equal(kill(f.server, SIGTERM), 0);
    assert_asked_to_close(fd);
    ask_on(fd, "/echo", "x", 1);
    assert_answer(wire_answer(fd), 200, "x");
    assert_dismissed(fd);
    assert_int_equal(process_wait(f.server), 0);
    fixture_remove(&f);
}

static void stop_answers_what_is_open_and_closes_the_rest(void **)
{
    struct fixture f;
    fixture_start(&f, &plain, 0);
    int idle = fixture_connect(f.socket);
    ask_on(idle, "/null", NULL, 0);
    assert_answer(wire_answer(idle), 200, "{}");
    int parked = fixture_connect(f.socket);
    ask_on(parked, "/park", NULL, 0);
    int held = fixture_connect(f.socket);
    ask_on(held, "/hold", "abc", 3);
    int sending = fixture_connect(f.socket);
    ask_on(sending, "/big?20971520", NULL, 0);
    fixture_await(&f, "waiting", 2);
    int reading = fixture_connect(f.socket);
    struct buf out = wire_request(true, "POST", "/echo", "late", 4);
    assert_true(wire_send_part(reading, out.p, out.n - 10));
    fixture_await(&f, "connections", 6);
    assert_int_equal(kill(f.server, SIGTERM), 0);
    assert_answer(wire_answer(parked), 200, "held 0");
    assert_answer(wire_answer(held), 200, "held 3");
    assert_dismissed(idle);
    assert_dismissed(parked);
    assert_dismissed(held);
    assert_true(wire_send_part(reading, out.p + out.n - 10, 10));
    assert_answer(wire_answer(reading), 200, "late");
    assert_dismissed(reading);
    struct answer a = wire_answer(sending);
    assert_int_equal(a.body.n, 20971520);
    answer_free(&a);
    assert_dismissed(sending);
    assert_int_equal(process_wait(f.server), 0);
    buf_free(&out);
    fixture_remove(&f);
}

static void stop_refuses_who_waits_for_memory(void **)
{
    const struct echo_options options = {.max_memory = 1000000};
    struct fixture f;
    fixture_start(&f, &options, 0);
    char *bytes = fixture_bytes(900000);
    int holder = fixture_connect(f.socket);
    ask_on(holder, "/hold", bytes, 900000);
    fixture_await(&f, "waiting", 1);
    int waiter = fixture_connect(f.socket);
    ask_on(waiter, "/size", bytes, 150000);
    fixture_await(&f, "connections", 3);
    assert_int_equal(kill(f.server, SIGTERM), 0);
    assert_answer(wire_answer(waiter), 429, "{\"error\":\"overloaded\",\"code\":\"overloaded\"}");
    assert_answer(wire_answer(holder), 200, "held 900000");
    (void)close(holder);
    (void)close(waiter);
    assert_int_equal(process_wait(f.server), 0);
    free(bytes);
    fixture_remove(&f);
}

static void requests_already_written_are_served_at_stop(void **)
{
    enum { N = 50 };
    struct fixture f;
    int fd[N];
    fixture_start(&f, &plain, 0);
    for (int i = 0; i < N; i++) {
        fd[i] = fixture_connect(f.socket);
        ask_on(fd[i], "/null", NULL, 0);
        assert_answer(wire_answer(fd[i]), 200, "{}");
    }
    /* The server sleeps while the signal and the requests arrive, so it finds them all at once. */
    assert_int_equal(kill(f.server, SIGSTOP), 0);
    assert_int_equal(kill(f.server, SIGTERM), 0);
    for (int i = 0; i < N; i++)
        ask_on(fd[i], "/echo", "x", 1);
    assert_int_equal(kill(f.server, SIGCONT), 0);
    for (int i = 0; i < N; i++) {
        assert_answer(wire_answer(fd[i]), 200, "x");
        assert_dismissed(fd[i]);
    }
    assert_int_equal(process_wait(f.server), 0);
    fixture_remove(&f);
}

static void a_server_without_connections_stops(void **)
{
    for (int i = 0; i < 20; i++) {
        struct fixture f;
        fixture_start(&f, &plain, 0);
        (void)fixture_status(&f, "requests"); /* up, and its acceptor about to wait again */
        fixture_stop(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_kept_connection_is_used_again),
        cmocka_unit_test(a_connection_not_kept_is_closed),
        cmocka_unit_test(death_at_any_byte_is_survived),
        cmocka_unit_test(connections_over_the_limit_wait),
        cmocka_unit_test(a_silent_peer_does_not_hold_the_acceptor),
        cmocka_unit_test(a_client_that_leaves_is_reported_once),
        cmocka_unit_test(a_client_that_left_before_parking_is_reported),
        cmocka_unit_test(slow_readers_do_not_use_up_the_threads),
        cmocka_unit_test(a_peer_that_reads_no_answers_is_dropped),
        cmocka_unit_test(stop_answers_what_is_open_and_closes_the_rest),
        cmocka_unit_test(stop_serves_a_request_that_crosses_the_dismissal),
        cmocka_unit_test(stop_refuses_who_waits_for_memory),
        cmocka_unit_test(requests_already_written_are_served_at_stop),
        cmocka_unit_test(a_server_without_connections_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
