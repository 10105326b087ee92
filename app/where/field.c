/* Reads the name of a field. field_value.c finds its value in a message. */
#include "where/field.h"

#include "where/text_form.h"
#include "wire/header_name.h"

static const char *const root_names[] = {
    [FIELD_QUEUE] = "queue",
    [FIELD_PARTITION] = "partition",
    [FIELD_TRANSACTION_ID] = "transactionId",
    [FIELD_HEADERS] = "headers",
    [FIELD_DATA] = "data",
    [FIELD_POSITION] = "position",
    [FIELD_OFFSET] = "offset",
};

const char *field_root_name(const struct field *field)
{
    return root_names[field->root];
}

static bool root_find(struct slice word, enum field_root first, enum field_root last,
                      struct field *out)
{
    for (enum field_root root = first; root <= last; root++) {
        if (slice_is_any_case(word, root_names[root])) {
            *out = (struct field){.root = root};
            return true;
        }
    }
    return false;
}

bool field_parse_number(struct slice word, struct field *out)
{
    return root_find(word, FIELD_POSITION, FIELD_OFFSET, out);
}

bool field_begin(struct slice word, struct field *out, struct err *err)
{
    return root_find(word, FIELD_QUEUE, FIELD_DATA, out) ||
           err_set(err, "expected a field: queue, partition, transactionId, headers.NAME, data or "
                        "data.PATH");
}

bool field_add_step(struct field *field, struct slice step, struct arena *arena, struct err *err)
{
    if (field->root != FIELD_DATA && field->root != FIELD_HEADERS)
        return err_set(err, "%s is text and has no path", field_root_name(field));
    if (field->root == FIELD_HEADERS) {
        if (field->step_count > 0)
            return err_set(err, "a header is text and has no path");
        step = header_name_fold(arena, step);
        if (!header_name_check(step, err))
            return err_prefix(err, "headers");
    }
    if (step.n == 0)
        return err_set(err, "a step of the path is empty");
    if (field->step_count == FIELD_MAX_STEPS)
        return err_set(err, "the limit is %d steps in a path", FIELD_MAX_STEPS);
    if (!where_check_storable(step, err))
        return false;
    field->steps[field->step_count++] = arena_copy(arena, step);
    return true;
}

bool field_end(const struct field *field, struct err *err)
{
    return field->root != FIELD_HEADERS || field->step_count > 0 ||
           err_set(err, "headers needs a name, as in headers.kind");
}

static struct slice text_before_dot(struct slice text)
{
    size_t n = 0;
    while (n < text.n && text.p[n] != '.')
        n++;
    return (struct slice){text.p, n};
}

/* The length of the quoted step that begins the text, which is decoded into `out`; 0 = none. */
static size_t quoted_step_read(struct slice text, struct buf *out)
{
    if (text.n == 0 || (*text.p != '\'' && *text.p != '"'))
        return 0;
    size_t length = text_form_read_string(text, out);
    return out->n > 0 && (length == text.n || text.p[length] == '.') ? length : 0;
}

bool field_parse(struct slice text, struct arena *arena, struct field *out, struct err *err)
{
    struct buf quoted = {0};
    size_t dot = text_before_dot(text).n;
    bool is_valid = field_begin((struct slice){text.p, dot}, out, err);
    while (is_valid && dot < text.n) {
        struct slice rest = {text.p + dot + 1, text.n - dot - 1};
        struct slice bare = out->root == FIELD_HEADERS ? rest : text_before_dot(rest);
        size_t quoted_length = quoted_step_read(rest, &quoted);
        is_valid = field_add_step(out, quoted_length > 0 ? buf_slice(&quoted) : bare, arena, err);
        if (is_valid)
            out->is_quoted[out->step_count - 1] = quoted_length > 0;
        dot += 1 + (quoted_length > 0 ? quoted_length : bare.n);
    }
    buf_free(&quoted);
    return is_valid && field_end(out, err);
}

bool field_can_partition(const struct field *field)
{
    return field->step_count > 0;
}
