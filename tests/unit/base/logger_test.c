/* The logger: escaping, the size of a line, the rate limit, and syslog with its fallback. */
#include "base/logger_output.h"
#include "wire/json.h"

#include <fcntl.h>
#include <json-c/json.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

static void text_is_escaped(void **)
{
    const struct logger_field fields[] = {
        {"absent", {0}}, {"queue", SLICE_LITERAL("\"\\\n\0\x1b\xc2\x9b\xe2\x80\xa8\xff é")}};
    struct logger_line line;
    logger_line_text(&line,
                     &(struct logger_entry){LOGGER_WARN, "p", "t", "a\nb\x1b", fields, 2, 7});
    assert_string_equal(line.text + line.prefix_n,
                        "t: a b? queue=\"\\\"\\\\\\u000a\\u0000\\u001b\\u009b\\u2028\\ufffd é\" (7 "
                        "more like it were left out)\n");
}

static void random_bytes_give_one_json_line(void **)
{
    unsigned seed = 1;
    for (size_t size = 1; size < 3000; size += 13) {
        char bytes[3000] = {0};
        struct logger_field fields[12];
        struct logger_line line;
        for (size_t i = 0; i < size; i++)
            bytes[i] = (char)(1 + rand_r(&seed) % 255);
        for (size_t i = 0; i < 12; i++)
            fields[i] = (struct logger_field){"field", {bytes, size}};
        logger_line_json(&line,
                         &(struct logger_entry){LOGGER_WARN, "p", "t", bytes, fields, 12, 7});
        assert_ptr_equal(strchr(line.text, '\n'), line.text + line.n - 1);
        /* Not json-c's strict mode, which in version 0.18 refuses all text beyond ASCII. */
        assert_true(json_validate((struct slice){line.text, line.n}, &(struct json_value){0},
                                  &(struct err){0}));
        json_tokener *parser = json_tokener_new();
        json_tokener_set_flags(parser, JSON_TOKENER_VALIDATE_UTF8);
        json_object *parsed = json_tokener_parse_ex(parser, line.text, (int)line.n);
        assert_int_equal(json_object_get_int(json_object_object_get(parsed, "suppressed")), 7);
        json_object_put(parsed);
        json_tokener_free(parser);
    }
}

static void long_values_displace_no_field(void **)
{
    static const char names[][2] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"};
    enum { COUNT = sizeof names / sizeof *names };
    char quotes[600];
    struct logger_field fields[COUNT];
    struct logger_line line;
    memset(quotes, '"', sizeof quotes);
    for (size_t i = 0; i < COUNT; i++)
        fields[i] = (struct logger_field){names[i], {quotes, sizeof quotes}};
    logger_line_text(&line, &(struct logger_entry){LOGGER_INFO, "p", "t", "m", fields, COUNT, 0});
    for (size_t i = 0; i < COUNT; i++) {
        char start[16];
        (void)snprintf(start, sizeof start, " %.1s=\"\\\"", names[i]);
        assert_non_null(strstr(line.text, start));
    }
    assert_string_equal(line.text + line.n - 5, "...\"\n");
}

static void interleaved_kinds_are_limited_separately(void **)
{
    int admitted = 0;
    for (int i = 0; i < 5000; i++) {
        char kind[16];
        (void)snprintf(kind, sizeof kind, "%d", i % 100);
        admitted += logger_admit(&(struct logger_ticket){.target = "limit"}, kind);
    }
    assert_int_equal(admitted, 100 * 10);
}

static void syslog_falls_back_to_stderr(void **)
{
    char dir[] = "/tmp/queen-logger-XXXXXX", output[128], expected[128], got[256] = {0};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    assert_non_null(mkdtemp(dir));
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/socket", dir);
    (void)snprintf(output, sizeof output, "syslog:%s", address.sun_path);
    int server = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0), saved = dup(STDERR_FILENO),
        ends[2];
    assert_int_equal(bind(server, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(pipe(ends), 0);

    (void)dup2(ends[1], STDERR_FILENO);
    bool opened = logger_output_open(output, dir, NULL);
    logger_warn("t", "first");
    (void)unlink(address.sun_path);
    logger_warn("t", "second");
    (void)dup2(saved, STDERR_FILENO);
    (void)close(ends[1]);

    assert_true(opened);
    (void)snprintf(expected, sizeof expected, "<28>queen[%d]: t: first", getpid());
    assert_true(read(server, got, sizeof got - 1) > 0);
    assert_string_equal(got, expected);
    assert_true(read(ends[0], got, sizeof got - 1) > 0);
    assert_non_null(strstr(got, "t: second\n"));
    assert_null(strstr(got, "first"));
    assert_int_equal(rmdir(dir), 0);
}

/* Neither the syslog daemon nor the reader of stderr reads until all lines are written. */
static void blocked_outputs_lose_no_audit_line(void **)
{
    enum { LINES = 3000 };
    char dir[] = "/tmp/queen-logger-XXXXXX", output[128], path[128], got[256];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    assert_non_null(mkdtemp(dir));
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/socket", dir);
    (void)snprintf(output, sizeof output, "syslog:%s", address.sun_path);
    (void)snprintf(path, sizeof path, "%s/queen.log", dir);
    int server = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0), saved = dup(STDERR_FILENO),
        ends[2];
    assert_int_equal(bind(server, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(pipe2(ends, O_NONBLOCK), 0);
    assert_true(fcntl(ends[1], F_SETPIPE_SZ, PIPE_BUF) > 0);

    (void)dup2(ends[1], STDERR_FILENO);
    bool opened = logger_output_open(output, dir, NULL);
    logger_init("queen", LOGGER_ERROR);
    for (int i = 0; i < LINES; i++)
        logger_audit("queue.delete", NULL, 0);
    (void)dup2(saved, STDERR_FILENO);
    (void)close(ends[1]);

    assert_true(opened);
    int found = 0;
    while (read(server, got, sizeof got) > 0)
        found++;
    FILE *files[] = {fdopen(ends[0], "r"), fopen(path, "r")};
    for (size_t i = 0; i < 2; i++) {
        assert_non_null(files[i]);
        while (fgets(got, sizeof got, files[i]) != NULL)
            found += strstr(got, " audit: queue.delete\n") != NULL;
        (void)fclose(files[i]);
    }
    assert_int_equal(found, LINES);
    assert_int_equal(unlink(path) | unlink(address.sun_path) | rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_is_escaped),
        cmocka_unit_test(random_bytes_give_one_json_line),
        cmocka_unit_test(long_values_displace_no_field),
        cmocka_unit_test(interleaved_kinds_are_limited_separately),
        cmocka_unit_test(syslog_falls_back_to_stderr),
        cmocka_unit_test(blocked_outputs_lose_no_audit_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
