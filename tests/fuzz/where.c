/* Fuzzes conditions. The input is their text or JSON, then optionally '|' and a payload. */
#include "where/clause.h"
#include "where/text_form.h"
#include "wire/json_write.h"

#include <assert.h>

static void operand_write(const struct operand *operand, struct buf *out);

static void list_write(const struct operand_list *list, struct buf *out)
{
    buf_putc(out, '[');
    for (const struct operand *operand = list->first; operand != NULL; operand = operand->next) {
        if (operand != list->first)
            buf_putc(out, ',');
        operand_write(operand, out);
    }
    buf_putc(out, ']');
}

static void operand_write(const struct operand *operand, struct buf *out)
{
    if (operand->value.type == JSON_ARRAY)
        list_write(&operand->elements, out);
    else if (operand->value.type == JSON_STRING)
        json_write_string(out, operand->value.text);
    else
        buf_put_slice(out, operand->value.text);
}

static void condition_write(const struct condition *condition, struct buf *out)
{
    struct buf name = {0};
    text_form_write_field(&condition->field, &name);
    buf_putc(out, '[');
    json_write_string(out, buf_slice(&name));
    buf_free(&name);
    buf_printf(out, ",\"%s\",", condition_op_name(condition));
    if (condition->op == OP_EXISTS)
        BUF_PUT_LITERAL(out, "null");
    else if (condition->op == OP_IN)
        list_write(&condition->operands, out);
    else
        operand_write(condition->operands.first, out);
    buf_putc(out, ']');
}

/* Writes the JSON form. */
static void clause_write(const struct clause *clause, struct buf *out)
{
    if (clause->negated)
        BUF_PUT_LITERAL(out, "{\"not\":");
    if (clause->kind == CLAUSE_CONDITION) {
        condition_write(clause->condition, out);
    } else {
        buf_printf(out, "{\"%s\":[", clause_kind_name(clause->kind));
        clause_write(clause->left, out);
        buf_putc(out, ',');
        clause_write(clause->right, out);
        BUF_PUT_LITERAL(out, "]}");
    }
    if (clause->negated)
        buf_putc(out, '}');
}

static void check_same(const struct where *where, struct slice text, bool holds,
                       const struct where_message *message, struct arena *arena)
{
    struct buf written = {0};
    where_write(where, &written);
    assert(slice_equal(buf_slice(&written), text));
    assert(where_holds(where, message, arena) == holds);
    buf_free(&written);
}

static void check_round_trips(const struct where *where, struct slice data, struct arena *arena)
{
    struct where_message message = {.data = data};
    bool holds = where_holds(where, &message, arena);
    struct buf text = {0}, list = {0};
    struct json_value json;
    struct where again;
    where_write(where, &text);
    assert(where_check_storable(buf_slice(&text), NULL));
    assert(where_parse_text(buf_slice(&text), arena, &again, NULL));
    check_same(&again, buf_slice(&text), holds, &message, arena);

    buf_putc(&list, '[');
    if (where->root != NULL)
        clause_write(where->root, &list);
    buf_putc(&list, ']');
    assert(json_validate(buf_slice(&list), &json, NULL));
    assert(where_parse(json, arena, &again, NULL));
    check_same(&again, buf_slice(&text), holds, &message, arena);
    buf_free(&text);
    buf_free(&list);
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct slice text = {data, size}, payload = {0}, partition;
    struct arena arena = {0};
    struct json_value json;
    struct where where;
    struct err err;
    const char *bar = memchr(data, '|', size);
    if (bar != NULL) {
        text.n = (size_t)(bar - data);
        payload = (struct slice){bar + 1, size - text.n - 1};
        if (!json_validate(payload, &json, NULL))
            payload.n = 0;
    }
    if (json_validate(text, &json, NULL) ? where_parse(json, &arena, &where, &err)
                                         : where_parse_text(text, &arena, &where, &err))
        check_round_trips(&where, payload, &arena);

    struct field field;
    if (field_parse(text, &arena, &field, &err) &&
        field_partition(&field, &(struct where_message){.data = payload}, &arena, &partition))
        assert(partition.n > 0 && where_check_storable(partition, NULL));
    arena_free(&arena);
    return 0;
}
