/* Reads the rows of erase_readers_v1. */
#include "worker/control/erase_plan.h"

#include "wire/json_write.h"

enum { PLAN_QUEUE, PLAN_REASON };

static const struct {
    const char *code, *text;
} reasons[] = {
    {"repartitioned", "its copies can be in partitions of other names"},
    {"stopped", "it has stopped reading"},
    {"indirect", "it reads a queue that keeps copies"},
    {"shared", "its partition can also hold the messages of another source"},
    {"protected", "it is protected, and the call has no override"},
};

struct erase_target *erase_plan_extend(const PGresult *plan, struct erase_target *list,
                                       struct arena *arena)
{
    struct erase_target *first = NULL;
    for (int row = 0; row < PQntuples(plan); row++) {
        if (!pg_is_null(plan, row, PLAN_REASON))
            continue;
        struct slice queue = pg_get_bytes(plan, row, PLAN_QUEUE);
        struct erase_target **place = &list->next;
        while (*place != NULL && !slice_equal((*place)->queue, queue))
            place = &(*place)->next;
        if (*place != NULL)
            continue;
        *place = arena_alloc(arena, sizeof **place);
        **place = (struct erase_target){.queue = arena_copy(arena, queue)};
        if (first == NULL)
            first = *place;
    }
    return first;
}

bool erase_plan_is_complete(const PGresult *plan)
{
    for (int row = 0; row < PQntuples(plan); row++)
        if (!pg_is_null(plan, row, PLAN_REASON))
            return false;
    return true;
}

/* Whether the row is that of a queue which is left, and which the caller may see. */
static bool row_is_named(const PGresult *plan, int row)
{
    return !pg_is_null(plan, row, PLAN_REASON) && !pg_is_null(plan, row, PLAN_QUEUE);
}

static struct slice row_name(const PGresult *plan, int row)
{
    return scope_plain_name(pg_get_bytes(plan, row, PLAN_QUEUE));
}

static const char *row_reason_text(const PGresult *plan, int row)
{
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (slice_is(pg_get_bytes(plan, row, PLAN_REASON), reasons[i].code))
            return reasons[i].text;
    return "see reasons";
}

void erase_plan_write_left(const PGresult *plan, struct buf *body)
{
    struct buf names = {0}, codes = {0};
    for (int row = 0; row < PQntuples(plan); row++) {
        if (!row_is_named(plan, row))
            continue;
        buf_putc(&names, names.n == 0 ? '[' : ',');
        json_write_string(&names, row_name(plan, row));
        buf_putc(&codes, codes.n == 0 ? '{' : ',');
        json_write_string(&codes, row_name(plan, row));
        buf_putc(&codes, ':');
        json_write_string(&codes, pg_get_bytes(plan, row, PLAN_REASON));
    }
    if (names.n > 0) {
        BUF_PUT_LITERAL(body, ",\"readers\":");
        buf_put_slice(body, buf_slice(&names));
        BUF_PUT_LITERAL(body, "],\"reasons\":");
        buf_put_slice(body, buf_slice(&codes));
        buf_putc(body, '}');
    }
    buf_free(&names);
    buf_free(&codes);
}

void erase_plan_describe_left(const PGresult *plan, bool with_reasons, struct buf *text)
{
    const char *separator = "";
    bool has_hidden = false;
    for (int row = 0; row < PQntuples(plan); row++) {
        has_hidden |= pg_is_null(plan, row, PLAN_QUEUE);
        if (!row_is_named(plan, row))
            continue;
        buf_printf(text, "%s\"%.*s\"", separator, SLICE_ARGS(row_name(plan, row)));
        if (with_reasons)
            buf_printf(text, " (%s)", row_reason_text(plan, row));
        separator = ", ";
    }
    if (has_hidden)
        buf_printf(text, "%sreading queues that the token does not cover", separator);
}
