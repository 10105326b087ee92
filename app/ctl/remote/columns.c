/* Tables: one pass measures the cells, a second prints them. */
#include "ctl/remote/columns.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"

enum { MAX_COLUMNS = 10, SHORT_WIDTH = 60, GAP = 2 };

static const char *columns_marks(struct arena *arena, struct json_value row)
{
    static const char *const marks[][2] = {{"paused", "paused"},
                                           {"queuePaused", "queue paused"},
                                           {"idle", "idle"},
                                           {"maxConcurrency", "maxConcurrency"},
                                           {"rateLimit", "rateLimit"},
                                           {"overdueSince", "overdue"},
                                           {"blockedBy", "blocked"},
                                           {"noWorker", "no worker"},
                                           {"awaitsFirstPop", "no pop yet"},
                                           {"notSubscribed", "no pop yet"},
                                           {"ownOptions", "own options"}};
    const char *text = answer_has(row, "reader")
                           ? answer_format(arena, "reader %s", answer_text(arena, row, "reader"))
                           : "";
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (answer_has(row, marks[i][0]) && answer_get(row, marks[i][0]).type != JSON_FALSE)
            text = answer_format(arena, "%s%s%s", text, *text != '\0' ? ", " : "", marks[i][1]);
    if (answer_is_true(row, "filtered"))
        text = answer_format(arena, "%s%swhere %s", text, *text != '\0' ? ", " : "",
                             answer_text(arena, row, "where"));
    if (answer_has(row, "expiredUnread"))
        text = answer_format(arena, "%s%s%lld expired unread", text, *text != '\0' ? ", " : "",
                             answer_int(row, "expiredUnread"));
    return text;
}

/* A dead letter without a payload must not look like one whose payload is null. */
static const char *columns_payload(struct arena *arena, struct json_value message)
{
    if (answer_is_true(message, "payloadExpired"))
        return "(expired)";
    if (answer_get(message, "payloadAvailable").type == JSON_FALSE)
        return "(unreadable)";
    return answer_compact(arena, answer_get(message, "data"));
}

static const char *columns_names(struct arena *arena, struct json_iter names)
{
    const char *text = "";
    struct json_value name;
    for (int count = 0; count < SHORT_WIDTH && json_next(&names, &name); count++)
        text = answer_format(arena, "%s%s%s", text, count > 0 ? ", " : "",
                             answer_text(arena, name, ""));
    return text;
}

static bool column_is_optional(const struct column *column)
{
    return column->kind == COLUMN_MARKS || column->kind == COLUMN_NAMES;
}

/* Replaces `out` by the cell and returns its width. A NULL row gives the title. */
static int columns_cell(const struct column *column, const struct json_value *row, struct buf *out)
{
    struct arena arena = {0};
    const char *text;
    if (row == NULL)
        text = column->title;
    else if (column->kind == COLUMN_JSON)
        text = answer_compact(&arena, answer_get(*row, column->path));
    else if (column->kind == COLUMN_DATA)
        text = columns_payload(&arena, answer_get(*row, column->path));
    else if (column->kind == COLUMN_FIRST)
        text = answer_text(&arena, answer_first(*row, column->path), "");
    else if (column->kind == COLUMN_GROUP)
        text = default_group_reword(&arena, answer_text(&arena, *row, column->path));
    else if (column->kind == COLUMN_MARKS)
        text = columns_marks(&arena, *row);
    else if (column->kind == COLUMN_NAMES)
        text = columns_names(&arena, answer_each(*row, column->path));
    else if (column->kind == COLUMN_SECONDS)
        text = answer_duration(&arena, *row, column->path);
    else
        text = answer_text(&arena, *row, column->path);
    buf_clear(out);
    bool whole = column->kind == COLUMN_NAME || column->kind == COLUMN_GROUP;
    size_t width = terminal_escape(out, slice_of(text), whole ? 0 : SHORT_WIDTH);
    arena_free(&arena);
    return (int)width;
}

static void columns_measure(const struct column *columns, const struct json_value *row, int *widths)
{
    struct buf cell = {0};
    for (size_t i = 0; i < MAX_COLUMNS && columns[i].title != NULL; i++) {
        int width = columns_cell(&columns[i], row, &cell);
        if (column_is_optional(&columns[i])) {
            if (row == NULL || width == 0)
                continue;
            int title_width = columns_cell(&columns[i], NULL, &cell);
            width = title_width > width ? title_width : width;
        }
        if (width > widths[i])
            widths[i] = width;
    }
    buf_free(&cell);
}

static void columns_print_row(const struct column *columns, const struct json_value *row,
                              const int *widths)
{
    struct buf line = {0}, cell = {0};
    int spaces = 0; /* due before the next cell, so that no line ends in spaces */
    for (size_t i = 0; i < MAX_COLUMNS && columns[i].title != NULL; i++) {
        int padding = widths[i] - columns_cell(&columns[i], row, &cell);
        if (column_is_optional(&columns[i]) && widths[i] == 0)
            continue;
        if (cell.n == 0) {
            spaces += widths[i] + GAP;
            continue;
        }
        bool right = columns[i].kind == COLUMN_NUMBER || columns[i].kind == COLUMN_SECONDS;
        buf_printf(&line, "%*s", spaces + (right ? padding : 0), "");
        buf_put_slice(&line, buf_slice(&cell));
        spaces = GAP + (right ? 0 : padding);
    }
    terminal_print("%.*s", (int)line.n, line.p);
    buf_free(&line);
    buf_free(&cell);
}

long long columns_print(const struct column *columns, struct json_iter rows)
{
    int widths[MAX_COLUMNS] = {0};
    long long count = 0;
    struct json_value row;
    columns_measure(columns, NULL, widths);
    for (struct json_iter it = rows; json_next(&it, &row); count++)
        columns_measure(columns, &row, widths);
    if (count > 0)
        columns_print_row(columns, NULL, widths);
    while (json_next(&rows, &row))
        columns_print_row(columns, &row, widths);
    return count;
}
