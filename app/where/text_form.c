/* Writes conditions as text. */
#include "where/text_form.h"

#include "where/condition.h"

bool text_form_is_bare(char byte)
{
    return (unsigned char)byte > ' ' && strchr("\x7f'\"\\.,=!<>()[]", byte) == NULL;
}

static void string_write(struct slice text, struct buf *out)
{
    buf_putc(out, '\'');
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\'' || text.p[i] == '\\')
            buf_putc(out, text.p[i]);
        buf_putc(out, text.p[i]);
    }
    buf_putc(out, '\'');
}

static bool step_is_bare(struct slice step)
{
    for (size_t i = 0; i < step.n; i++)
        if (!text_form_is_bare(step.p[i]))
            return false;
    return true;
}

static void field_write(const struct field *field, struct buf *out)
{
    buf_put_slice(out, slice_of(field_root_name(field)));
    for (size_t i = 0; i < field->step_count; i++) {
        buf_putc(out, '.');
        if (field->root == FIELD_HEADERS || step_is_bare(field->steps[i]))
            buf_put_slice(out, field->steps[i]);
        else
            string_write(field->steps[i], out);
    }
}

static void condition_write(const struct condition *condition, struct buf *out)
{
    field_write(&condition->field, out);
    buf_printf(out, " %s", condition_op_name(condition));
    for (size_t i = 0; i < condition->value_count; i++) {
        struct where_value value = condition->values[i];
        const char *opening = condition->op == OP_IN ? " (" : " ";
        buf_put_slice(out, slice_of(i == 0 ? opening : ", "));
        if (value.type == JSON_STRING)
            string_write(value.text, out);
        else
            buf_put_slice(out, value.text);
    }
    if (condition->op == OP_IN)
        buf_putc(out, ')');
}

void where_write(const struct where *where, struct buf *out)
{
    for (size_t i = 0; i < where->count; i++) {
        if (i > 0)
            BUF_PUT_LITERAL(out, " and ");
        condition_write(&where->conditions[i], out);
    }
}

bool text_form_check_length(const struct where *where, struct err *err)
{
    struct buf text = {0};
    where_write(where, &text);
    size_t bytes = text.n;
    buf_free(&text);
    return bytes <= WHERE_MAX_TEXT_BYTES ||
           err_set(err, "the conditions have %zu bytes as text, the limit is %d", bytes,
                   WHERE_MAX_TEXT_BYTES);
}
