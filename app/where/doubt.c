/* Refuses steps that need quotes, and comparisons that cannot be meant. */
#include "where/doubt.h"

#include "where/condition.h"
#include "where/step.h"
#include "where/text_form.h"
#include "wire/input.h"

bool doubt_field(const struct field *field, struct err *err)
{
    for (size_t i = 0; field->root == FIELD_DATA && i < field->step_count; i++) {
        struct step_character odd;
        if (field->is_quoted[i] || !step_needs_quotes(field->steps[i], &odd))
            continue;
        struct buf path = {0};
        text_form_write_field(field, &path);
        (void)err_set(err,
                      "the step \"%.*s\" can have \"%.*s\" (U+%04X) there only within straight "
                      "quotes; a path has no operators, brackets, wildcards or casts, and an index "
                      "is a step, as in data.items.0.sku; if the key is spelled exactly so, write "
                      "%.*s",
                      INPUT_QUOTE(field->steps[i]), SLICE_WHOLE(odd.text), (unsigned)odd.code_point,
                      SLICE_WHOLE(buf_slice(&path)));
        buf_free(&path);
        return false;
    }
    return true;
}

static bool text_is_digits(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] < '0' || text.p[i] > '9')
            return false;
    return text.n > 0;
}

/* The parser refuses the other comparisons of text with another type. */
static bool doubt_comparison(const struct condition *condition, struct err *err)
{
    const struct field *field = &condition->field;
    if (field->root == FIELD_DATA || condition->operands.count == 0)
        return true;
    bool is_header = field->root == FIELD_HEADERS;
    const char *root = is_header ? "headers." : field_root_name(field);
    struct slice name = is_header ? field->steps[0] : SLICE_LITERAL("");
    struct where_value value = condition->operands.first->value;
    bool by_order = condition->op >= OP_LESS && condition->op <= OP_GREATER_OR_EQUAL;
    if (value.type != JSON_STRING)
        return err_set(err, "%s%.*s is text, so it always differs from %.*s; write != '%.*s'", root,
                       INPUT_QUOTE(name), INPUT_QUOTE(value.text), INPUT_QUOTE(value.text));
    if (by_order && (is_header || text_is_digits(value.text)))
        input_warn("where: %s%.*s is text, so %s compares bytes, and '10' is less than '5'; for "
                   "numbers, list the values with in, or compare a field of data",
                   root, INPUT_QUOTE(name), condition_op_name(condition));
    return true;
}

/* In SQL and other languages, an array contains another if it has all of its elements. */
static void doubt_containment(const struct condition *condition)
{
    if (condition->op == OP_CONTAINS && condition->operands.first->value.type == JSON_ARRAY)
        input_warn("where: contains looks for one element that equals the whole array; for several "
                   "elements, join one contains for each with and or or");
}

bool doubt_where(const struct where *where, struct err *err)
{
    for (size_t i = 0; i < where->count; i++) {
        const struct condition *condition = &where->conditions[i];
        if (!doubt_field(&condition->field, err) || !doubt_comparison(condition, err))
            return false;
        doubt_containment(condition);
    }
    return true;
}
