/* Finds where each value ends, by its brackets and quotes. wire/json.h then validates it. */
#include "ctl/remote/push_input.h"

#include "base/clock.h"
#include "ctl/remote/interrupt.h"
#include "ctl/remote/push_shape.h"
#include "wire/json_field.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    READ_BYTES = 1 << 20,
    SEARCH_BYTES = 16 << 20,
    SEARCH_MS = 1000,
};

static void input_read(struct push_input *in)
{
    if (in->at > 0) {
        in->text.n -= in->at;
        memmove(in->text.p, in->text.p + in->at, in->text.n);
        in->at = 0;
    }
    ssize_t got = -1;
    buf_reserve(&in->text, READ_BYTES);
    if (in->text.n > VALUE_MAX_BYTES)
        (void)err_set(&in->failure, "longer than 192 MiB");
    else if (!in->before_read(in->context) || !interrupt_wait(in->fd, -1))
        (void)err_set(&in->failure, "interrupted");
    else if ((got = read(in->fd, in->text.p + in->text.n, READ_BYTES)) < 0)
        (void)err_set(&in->failure, "%s", strerror(errno));
    in->ended = got <= 0;
    in->failed = got < 0;
    size_t from = in->text.n;
    in->text.n += got > 0 ? (size_t)got : 0;
    text_decode(&in->decoder, &in->text, from, in->ended);
}

/* The byte that is `ahead` bytes further on, or EOF. */
static int input_peek(struct push_input *in, size_t ahead)
{
    while (in->at + ahead >= in->text.n && !in->ended)
        input_read(in);
    return in->at + ahead < in->text.n ? (unsigned char)in->text.p[in->at + ahead] : EOF;
}

static void input_consume(struct push_input *in, size_t length)
{
    for (; length > 0; length--) {
        bool newline = in->text.p[in->at++] == '\n';
        in->line += newline;
        in->column = newline ? 0 : in->column + 1;
    }
}

static bool byte_among(int byte, const char *set)
{
    return byte > 0 && strchr(set, byte) != NULL;
}

/* The length up to the end of the input or the first byte of `stops`, and at least `length`. */
static size_t input_measure_until(struct push_input *in, size_t length, const char *stops)
{
    for (int byte; (byte = input_peek(in, length)) != EOF && !byte_among(byte, stops);)
        length++;
    return length;
}

/* Returns the position behind the string that starts at `at`. A line break ends it too. */
static size_t input_pass_string(struct push_input *in, size_t at)
{
    bool escaped = false;
    for (int byte; (byte = input_peek(in, ++at)) != EOF && byte != '\n';) {
        if (byte == '"' && !escaped)
            return at + 1;
        escaped = byte == '\\' && !escaped;
    }
    return at;
}

/* Stops early at a bracket that cannot open there, so that a cut line does not swallow the rest. */
static size_t input_measure_value(struct push_input *in)
{
    int first = input_peek(in, 0);
    /* What clings to a string makes it invalid, so the key of a damaged object is no payload. */
    if (!byte_among(first, "{["))
        return input_measure_until(in, first == '"' ? input_pass_string(in, 0) : 0, " \t\r\n,]");
    size_t length = 0, depth = 0;
    int previous = ',';
    for (int byte; (length == 0 || depth > 0) && (byte = input_peek(in, length)) != EOF;) {
        bool opens = byte == '{' || byte == '[';
        if (opens && !byte_among(previous, "[,:"))
            return length + (input_peek(in, length - 1) != '\n');
        depth += opens;
        depth -= byte == '}' || byte == ']';
        previous = byte > ' ' ? byte : previous;
        length = byte == '"' ? input_pass_string(in, length) : length + 1;
    }
    return length;
}

/* The validator counts lines and columns from the start of the value. */
static void input_relocate_error(const struct push_input *in, struct err *err)
{
    static const char line_words[] = " at line ", column_words[] = " column ";
    struct err found = *err;
    char *place = strstr(found.text, line_words), *rest;
    if (place == NULL)
        return;
    long long line = strtoll(place + strlen(line_words), &rest, 10);
    long long column = strtoll(rest + strlen(column_words), &rest, 10);
    int length = (int)(place - found.text);
    if (line == 1)
        (void)err_set(err, "%.*s at column %lld%s", length, found.text, in->column + column, rest);
    else
        (void)err_set(err, "%.*s at line %lld column %lld%s", length, found.text, in->line + line,
                      column, rest);
}

/* Validates the next `length` bytes, and consumes them if they are a value. */
static bool input_take(struct push_input *in, size_t length, struct input_value *out,
                       struct err *err)
{
    *out = (struct input_value){.line = in->line + 1};
    if (in->failed)
        return err_set(err, "%s", in->failure.text);
    struct slice text = {in->text.p + in->at, length};
    while (text.n > 0 && byte_among(text.p[text.n - 1], "\r\n"))
        text.n--;
    if (!json_field_document(text, &out->json, err)) {
        input_relocate_error(in, err);
        return false;
    }
    input_consume(in, length);
    out->last_line = in->line + 1;
    return true;
}

static enum input_status input_end(const struct push_input *in, struct input_value *out,
                                   struct err *err)
{
    *out = (struct input_value){.line = in->line + 1};
    if (in->failed)
        (void)err_set(err, "%s", in->failure.text);
    else if (in->array_line != 0)
        (void)err_set(err, "the input ends inside the array that begins on line %lld",
                      in->array_line);
    return in->failed || in->array_line != 0 ? INPUT_FAILED : INPUT_END;
}

/* Files that were joined with cat can have a byte order mark on any line. */
static void input_skip_blanks(struct push_input *in)
{
    for (;;) {
        if (byte_among(input_peek(in, 0), " \t\r\n"))
            input_consume(in, 1);
        else if (input_peek(in, 0) == 0xef && input_peek(in, 1) == 0xbb &&
                 input_peek(in, 2) == 0xbf)
            in->at += 3;
        else
            return;
    }
}

/* Whether the text could be the first line of pretty-printed JSON. */
static bool line_is_unfinished(struct slice line, const struct err *err)
{
    return byte_among(*line.p, "{[") && strstr(err->text, "found the end of the text") != NULL;
}

enum input_status push_input_line(struct push_input *in, struct input_value *out, struct err *err)
{
    for (input_skip_blanks(in); input_peek(in, 0) != EOF; input_skip_blanks(in)) {
        size_t length = input_measure_until(in, 0, "\n");
        if (in->line + 1 < in->from_line) {
            input_consume(in, length);
            continue;
        }
        if (input_take(in, length, out, err))
            return INPUT_VALUE;
        if (line_is_unfinished((struct slice){in->text.p + in->at, length}, err)) {
            const struct err cause = *err;
            (void)err_set(err, "%s; for pretty-printed JSON, add --items", cause.text);
        }
        return INPUT_FAILED;
    }
    return input_end(in, out, err);
}

/* input_peek(), but EOF if the byte has not arrived by then. */
static int input_peek_until(struct push_input *in, size_t ahead, uint64_t until_ms)
{
    while (in->at + ahead >= in->text.n && !in->ended) {
        if (!in->before_read(in->context))
            return EOF;
        uint64_t now_ms = clock_mono_ms();
        struct pollfd source = {.fd = in->fd, .events = POLLIN};
        if (poll(&source, 1, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) <= 0)
            return EOF;
        input_read(in);
    }
    return input_peek(in, ahead);
}

/* Searches the keys of the elements of the array that begins here. It consumes nothing. */
static bool input_array_has_condition(struct push_input *in)
{
    uint64_t until_ms = clock_mono_ms() + SEARCH_MS;
    size_t depth = 1, string_at = 0; /* 0 = outside of a string */
    bool escaped = false, named = false;
    int previous = '[';
    for (size_t at = 1; depth > 0 && at < SEARCH_BYTES; at++) {
        int byte = input_peek_until(in, at, until_ms);
        if (byte == EOF)
            break;
        if (string_at != 0 && byte == '"' && !escaped) {
            struct slice key = {in->text.p + in->at + string_at, at + 1 - string_at};
            named = depth == 2 && shape_key_is_condition(key);
            string_at = 0;
        } else if (string_at != 0) {
            escaped = byte == '\\' && !escaped;
        } else if (byte > ' ') {
            if (named && previous == ':' && byte != 'n') /* not null */
                return true;
            string_at = byte == '"' ? at : 0;
            depth += byte == '{' || byte == '[';
            depth -= byte == '}' || byte == ']';
            previous = byte;
        }
    }
    return false;
}

/* Passes white space and the punctuation of the outermost array. Returns the next byte, which is
 * a comma or a bracket only if it is out of place. Outside of an array, commas are optional. */
static int input_skip_to_value(struct push_input *in)
{
    for (;; input_consume(in, 1)) {
        input_skip_blanks(in);
        int byte = input_peek(in, 0);
        bool inside = in->array_line != 0;
        if (byte == '[' && !inside) {
            in->array_line = in->line + 1;
            in->elements = 0;
            in->conditional = input_array_has_condition(in);
            in->after = AFTER_BRACKET;
        } else if (byte == ']' && inside && in->after != AFTER_COMMA) {
            in->array_line = 0;
            in->after_array(in->context);
        } else if (byte == ',' && (!inside || in->after == AFTER_VALUE)) {
            in->after = AFTER_COMMA;
        } else {
            return byte;
        }
    }
}

enum input_status push_input_value(struct push_input *in, struct input_value *out, struct err *err)
{
    while (input_skip_to_value(in) != EOF) {
        if (in->array_line != 0 && in->after == AFTER_VALUE && in->line + 1 >= in->from_line) {
            *out = (struct input_value){.line = in->line + 1};
            (void)err_set(err, "expected ',' or ']' at column %lld", in->column + 1);
            return INPUT_FAILED;
        }
        if (in->array_line != 0 && input_peek(in, 0) == ']' && in->line + 1 >= in->from_line) {
            *out = (struct input_value){.line = in->line + 1};
            (void)err_set(err, "JSON allows no trailing comma before the ']' at column %lld",
                          in->column + 1);
            return INPUT_FAILED;
        }
        size_t length = input_measure_value(in);
        if (input_take(in, length > 0 ? length : 1, out, err)) {
            out->element = in->array_line != 0 ? ++in->elements : 0;
            out->conditional = in->array_line != 0 && in->conditional;
            in->after = AFTER_VALUE;
            return INPUT_VALUE;
        }
        if (in->failed || out->line >= in->from_line)
            return INPUT_FAILED;
        if (in->array_line == out->line)
            in->array_line = 0;
        in->after = AFTER_BRACKET;
        input_consume(in, input_measure_until(in, 0, "\n"));
    }
    return input_end(in, out, err);
}

void push_input_free(struct push_input *in)
{
    buf_free(&in->text);
}
