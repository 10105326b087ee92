/* Collects the warnings about one request's input. */
#include "wire/input.h"

#include <stdio.h>

enum { INPUT_WARNING_BYTES = 256 };

static thread_local struct input *current;

void input_set_current(struct input *input)
{
    current = input;
}

struct input *input_current(void)
{
    return current;
}

/* The text quotes the client, so it may be no UTF-8, and it may go into a header. */
static void make_printable(char *text)
{
    for (char *p = text; *p != '\0'; p++)
        if (*p < ' ' || *p > '~')
            *p = '?';
}

void input_add_warning(struct input *input, bool ignored, const char *fmt, va_list args)
{
    char text[INPUT_WARNING_BYTES];
    bool refuses = ignored && input->strict && input->ignored == NULL;
    if (input->warning_count == INPUT_MAX_WARNINGS && !refuses)
        return;
    (void)vsnprintf(text, sizeof text, fmt, args);
    make_printable(text);
    if (refuses)
        input->ignored = arena_cstr(input->arena, slice_of(text));
    if (input->warning_count == INPUT_MAX_WARNINGS)
        return;
    for (size_t i = 0; i < input->warning_count; i++)
        if (strcmp(input->warnings[i], text) == 0)
            return;
    bool last = input->warning_count == INPUT_MAX_WARNINGS - 1;
    input->warnings[input->warning_count++] =
        last ? "further warnings were left out" : arena_cstr(input->arena, slice_of(text));
}

void input_warn_in(struct input *input, const char *fmt, ...)
{
    if (input == NULL)
        return;
    va_list args;
    va_start(args, fmt);
    input_add_warning(input, false, fmt, args);
    va_end(args);
}

void input_ignore_in(struct input *input, const char *fmt, ...)
{
    if (input == NULL)
        return;
    va_list args;
    va_start(args, fmt);
    input_add_warning(input, true, fmt, args);
    va_end(args);
}

void input_refuse_in(struct input *input, const char *fmt, ...)
{
    if (input == NULL || input->refusal != NULL)
        return;
    char text[INPUT_WARNING_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    make_printable(text);
    input->refusal = arena_cstr(input->arena, slice_of(text));
}

int64_t input_range(const char *name, int64_t value, int64_t low, int64_t high)
{
    if (value >= low && value <= high)
        return value;
    input_refuse("%s must be from %lld to %lld, found %lld", name, (long long)low, (long long)high,
                 (long long)value);
    return value < low ? low : high;
}

int64_t input_cap(const char *name, int64_t value, int64_t low, int64_t high)
{
    return value > high ? input_clamp(name, value, low, high) : input_range(name, value, low, high);
}

int64_t input_clamp(const char *name, int64_t value, int64_t low, int64_t high)
{
    if (value < low) {
        input_warn("%s %lld was raised to the minimum, %lld", name, (long long)value,
                   (long long)low);
        return low;
    }
    if (value > high) {
        input_warn("%s %lld was lowered to the maximum, %lld", name, (long long)value,
                   (long long)high);
        return high;
    }
    return value;
}

void input_mark_parameter(struct slice query, size_t position)
{
    if (current != NULL && current->query.p == query.p)
        input_set_parameter_read(current, position);
}

void input_set_parameter_read(struct input *input, size_t position)
{
    if (position < INPUT_MAX_PARAMETERS)
        input->parameters_read |= UINT64_C(1) << position;
}

bool input_has_read_parameter(const struct input *input, size_t position)
{
    return position < INPUT_MAX_PARAMETERS && (input->parameters_read >> position & 1) != 0;
}
