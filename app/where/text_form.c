/* Writes conditions as text, and reads its quoted strings. */
#include "where/text_form.h"

#include "where/clause.h"
#include "where/step.h"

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

size_t text_form_read_string(struct slice text, struct buf *out)
{
    buf_clear(out);
    for (size_t at = 1; at < text.n; at++) {
        bool is_quote = text.p[at] == text.p[0], is_last = at + 1 == text.n;
        if (is_quote && (is_last || text.p[at + 1] != text.p[0]))
            return at + 1;
        if (!is_last && (is_quote || text.p[at] == '\\'))
            at++;
        buf_putc(out, text.p[at]);
    }
    return 0;
}

void text_form_write_field(const struct field *field, struct buf *out)
{
    struct step_character odd;
    buf_put_slice(out, slice_of(field_root_name(field)));
    for (size_t i = 0; i < field->step_count; i++) {
        buf_putc(out, '.');
        if (field->root == FIELD_DATA && step_needs_quotes(field->steps[i], &odd))
            string_write(field->steps[i], out);
        else
            buf_put_slice(out, field->steps[i]);
    }
}

static void operands_write(const struct operand_list *list, const char *opening,
                           const char *closing, struct buf *out)
{
    buf_put_slice(out, slice_of(opening));
    for (const struct operand *operand = list->first; operand != NULL; operand = operand->next) {
        if (operand != list->first)
            BUF_PUT_LITERAL(out, ", ");
        if (operand->value.type == JSON_ARRAY)
            operands_write(&operand->elements, "[", "]", out);
        else if (operand->value.type == JSON_STRING)
            string_write(operand->value.text, out);
        else
            buf_put_slice(out, operand->value.text);
    }
    buf_put_slice(out, slice_of(closing));
}

static void condition_write(const struct condition *condition, bool negated, struct buf *out)
{
    text_form_write_field(&condition->field, out);
    buf_printf(out, " %s%s", negated ? "not " : "", condition_op_name(condition));
    if (condition->op == OP_IN)
        operands_write(&condition->operands, " (", ")", out);
    else if (condition->op != OP_EXISTS)
        operands_write(&condition->operands, " ", "", out);
}

/* `outer` is the kind of the clause around it. Where `and` meets `or`, it writes parentheses even
 * if precedence makes them needless, so that an answer shows how the text was read. */
static void clause_write(const struct clause *clause, enum clause_kind outer, struct buf *out)
{
    bool is_condition = clause->kind == CLAUSE_CONDITION;
    if (is_condition && condition_op_is_word(clause->condition)) {
        condition_write(clause->condition, clause->negated, out);
        return;
    }
    bool is_enclosed = clause->negated || (!is_condition && clause->kind != outer);
    if (is_enclosed)
        buf_put_slice(out, slice_of(clause->negated ? "not (" : "("));
    if (is_condition) {
        condition_write(clause->condition, false, out);
    } else {
        clause_write(clause->left, clause->kind, out);
        buf_printf(out, " %s ", clause_kind_name(clause->kind));
        clause_write(clause->right, clause->kind, out);
    }
    if (is_enclosed)
        buf_putc(out, ')');
}

void where_write(const struct where *where, struct buf *out)
{
    if (where->root != NULL)
        clause_write(where->root, where->root->kind, out);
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
