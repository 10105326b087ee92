/* Warnings about a request's input: what was ignored, and what was changed to fit a limit.
 *
 * The router makes a request's input the current one while its handler runs. The readers of fields
 * and query parameters report to it, so a route needs no code to warn about what it does not read.
 * A handler must therefore read its body and all its query parameters before it returns.
 *
 * Some input must not be ignored: a known name that is misspelled or misplaced (wire/stray.h), a
 * field that cannot apply, an unusable value, and anything in a strict request.
 * request_input_accept() refuses such a request before its work starts. */
#ifndef WIRE_INPUT_H
#define WIRE_INPUT_H

#include "base/arena.h"
#include "base/err.h"

#include <stdarg.h>
#include <stdint.h>

enum { INPUT_MAX_WARNINGS = 8, INPUT_MAX_PARAMETERS = 64 };

/* Begins a warning that tells of a consequence of a request, all of which was obeyed. */
#define INPUT_NOTE "note: "

/* Decides about a field that the route does not read. False, with err: it must not be ignored. */
struct input_screen {
    bool (*may_ignore)(const struct input_screen *screen, struct slice name, struct slice value,
                       struct err *err);
};

struct input {
    struct arena *arena; /* holds the warnings */
    bool body_unread;
    bool exact_times;   /* an ambiguous time is an error, because a deletion depends on it */
    bool date_is_start; /* a date in `to` excludes its day, because a change depends on it */
    bool strict;        /* the request has Prefer: handling=strict */
    const struct input_screen *screen; /* NULL: every field may be ignored */
    const char *refusal;               /* the first reason to refuse the request, or NULL */
    const char *ignored; /* in a strict request, the first warning about ignored input, or NULL */
    struct slice query;
    uint64_t parameters_read;                 /* one bit for each position in the query */
    const char *warnings[INPUT_MAX_WARNINGS]; /* distinct, printable ASCII */
    size_t warning_count;
};

/* Sets this thread's current input. With NULL, reports are discarded. */
void input_set_current(struct input *input);
struct input *input_current(void);

void input_add_warning(struct input *input, bool ignored, const char *fmt, va_list args)
    PRINTF_LIKE(3, 0);

/* Adds a warning to an input, which may be NULL. */
void input_warn_in(struct input *input, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The same for a warning that something was ignored, which refuses a strict request. */
void input_ignore_in(struct input *input, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Refuses the request, at its next request_input_accept(). The handler reads on as if the field
 * were absent. The text names the field and what it takes. */
void input_refuse_in(struct input *input, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The same three for the current input. */
#define input_warn(...)   input_warn_in(input_current(), __VA_ARGS__)
#define input_ignore(...) input_ignore_in(input_current(), __VA_ARGS__)
#define input_refuse(...) input_refuse_in(input_current(), __VA_ARGS__)

/* These three return the nearest value from low to high. The first refuses any other value. */
int64_t input_range(const char *name, int64_t value, int64_t low, int64_t high);

/* For the most that a client wants: a page, a batch, a wait or an extension. Queen MQ's libraries
 * know no maximum for these, so a larger value only warns. A smaller one is refused, because 0 or
 * -1 may mean "no limit" to its sender. */
int64_t input_cap(const char *name, int64_t value, int64_t low, int64_t high);

/* Only warns. Use it only where Queen MQ's libraries send or promise a value below low. */
int64_t input_clamp(const char *name, int64_t value, int64_t low, int64_t high);

/* Records that the parameter at this position of the query was read. */
void input_mark_parameter(struct slice query, size_t position);
void input_set_parameter_read(struct input *input, size_t position);
bool input_has_read_parameter(const struct input *input, size_t position);

/* For printf("%.*s"): a client's text, cut so that the rest of the message stays visible. */
#define INPUT_QUOTE(s) ((int)((s).n > 64 ? 64 : (s).n)), ((s).n > 0 ? (s).p : "")

#endif
