/* Reads conditions in the text form. `not` binds most tightly, then `and`, then `or`. No field
 * begins with one of those words, so they need no quotes as steps of a path. */
#include "where/clause.h"
#include "where/text_form.h"

struct parser {
    const char *p, *end;
    const char *token; /* the start of what is being read, which an error points to */
    struct buf string; /* the last quoted string, decoded */
    struct where *where;
    struct arena *arena;
    struct err *err;
};

static bool parser_at(const struct parser *parser, const char *any_of)
{
    return parser->p < parser->end && *parser->p != '\0' && strchr(any_of, *parser->p) != NULL;
}

static bool parser_take(struct parser *parser, const char *any_of)
{
    bool found = parser_at(parser, any_of);
    parser->p += found;
    return found;
}

/* Moves to the next token; false at the end. */
static bool parser_next(struct parser *parser)
{
    while (parser_at(parser, " \t\r\n"))
        parser->p++;
    parser->token = parser->p;
    return parser->p < parser->end;
}

/* The token up to here. */
static struct slice parser_token(const struct parser *parser)
{
    return (struct slice){parser->token, (size_t)(parser->p - parser->token)};
}

/* Reads the rest of a word, which may also have the characters of `extra`. */
static struct slice word_read(struct parser *parser, const char *extra)
{
    while (parser->p < parser->end && (text_form_is_bare(*parser->p) || parser_at(parser, extra)))
        parser->p++;
    return parser_token(parser);
}

/* Takes the next token if it is this word. */
static bool word_take(struct parser *parser, const char *word)
{
    parser_next(parser);
    if (slice_is_any_case(word_read(parser, ""), word))
        return true;
    parser->p = parser->token;
    return false;
}

/* The result is valid until the next string is read. */
static bool string_read(struct parser *parser, struct slice *out)
{
    struct slice rest = {parser->p, (size_t)(parser->end - parser->p)};
    size_t length = text_form_read_string(rest, &parser->string);
    if (length == 0)
        return err_set(parser->err, "the closing quote is missing");
    parser->p += length;
    *out = buf_slice(&parser->string);
    return true;
}

static bool field_read(struct parser *parser, struct field *field)
{
    struct slice word = word_read(parser, "");
    if (parser->where->is_for_feed && field_parse_number(word, field))
        return true;
    if (!field_begin(word, field, parser->err))
        return false;
    while (parser_take(parser, ".")) {
        struct slice step = {0};
        parser->token = parser->p;
        bool is_quoted = parser_at(parser, "'\"");
        if (!is_quoted)
            step = word_read(parser, field->root == FIELD_HEADERS ? "." : "");
        else if (!string_read(parser, &step))
            return false;
        if (!field_add_step(field, step, parser->arena, parser->err))
            return false;
        field->is_quoted[field->step_count - 1] = is_quoted;
    }
    return field_end(field, parser->err);
}

static bool operator_read(struct parser *parser, struct clause *clause)
{
    clause->negated = word_take(parser, "not");
    parser_next(parser);
    if (parser_at(parser, "["))
        return err_set(parser->err, "expected an operator; write an index as in data.items.0");
    while (parser_at(parser, "=!<>"))
        parser->p++;
    struct slice name = parser_token(parser);
    if (name.n == 0 || slice_is(name, "!"))
        name = word_read(parser, "");
    return condition_set_op(clause->condition, name, clause->negated, parser->err);
}

/* A number, true, false or null. */
static bool literal_read(struct parser *parser, struct where_value *out)
{
    static const char *const words[] = {"true", "false", "null"};
    struct slice text = word_read(parser, ".");
    struct json_value json;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (slice_is_any_case(text, words[i]))
            text = slice_of(words[i]);
    if (text.n == 0 || !json_validate(text, &json, NULL))
        return err_set(parser->err, "expected a value: a string in quotes, a JSON number, true, "
                                    "false, null or an array in square brackets");
    *out = (struct where_value){json.type, json.raw};
    return true;
}

static bool list_read(struct parser *parser, struct condition *condition, struct operand *array,
                      size_t depth);

/* `array` is as for condition_add_value(), and `depth` counts the arrays around the value. */
static bool value_read(struct parser *parser, struct condition *condition, struct operand *array,
                       size_t depth)
{
    struct where_value value = {.type = JSON_STRING};
    bool read;
    parser_next(parser);
    if (parser_at(parser, "[")) {
        value.type = JSON_ARRAY;
        read = clause_check_depth(depth, parser->err);
    } else if (parser_at(parser, "'\"")) {
        read = string_read(parser, &value.text);
    } else {
        read = literal_read(parser, &value);
    }
    if (!read)
        return false;
    struct operand *added =
        condition_add_value(condition, array, value, parser->arena, parser->err);
    return added != NULL &&
           (value.type != JSON_ARRAY || list_read(parser, condition, added, depth + 1));
}

/* Reads the elements of `array`, or the operands of `in` if that is NULL. */
static bool list_read(struct parser *parser, struct condition *condition, struct operand *array,
                      size_t depth)
{
    parser_next(parser);
    const char *closing = parser_at(parser, "(") ? ")" : "]";
    if (!parser_take(parser, "(["))
        return err_set(parser->err, "in needs a list, such as ('a', 'b')");
    parser_next(parser);
    if (parser_take(parser, closing))
        return true;
    do {
        if (!value_read(parser, condition, array, depth))
            return false;
        parser_next(parser);
    } while (parser_take(parser, ","));
    return parser_take(parser, closing) || err_set(parser->err, "expected ',' or '%s'", closing);
}

static bool operands_read(struct parser *parser, struct condition *condition)
{
    if (condition->op == OP_EXISTS)
        return true;
    return condition->op == OP_IN ? list_read(parser, condition, NULL, 0)
                                  : value_read(parser, condition, NULL, 0);
}

/* This and the next functions return NULL after an error. */
static struct clause *condition_read(struct parser *parser)
{
    struct clause *clause = clause_begin(parser->where, parser->arena, parser->err);
    bool read = clause != NULL && field_read(parser, &clause->condition->field) &&
                operator_read(parser, clause) && operands_read(parser, clause->condition);
    return read ? clause : NULL;
}

static struct clause *series_read(struct parser *parser, enum clause_kind kind, size_t depth);

/* A condition, a negation, or a clause in parentheses. */
static struct clause *term_read(struct parser *parser, size_t depth)
{
    bool negates = word_take(parser, "not");
    if (!negates && !parser_take(parser, "("))
        return condition_read(parser);
    if (!clause_check_depth(depth, parser->err))
        return NULL;
    struct clause *clause =
        negates ? term_read(parser, depth + 1) : series_read(parser, CLAUSE_OR, depth + 1);
    if (clause == NULL)
        return NULL;
    if (negates) {
        clause->negated = !clause->negated;
    } else if (!parser_take(parser, ")")) {
        err_set(parser->err, "expected 'and', 'or' or ')'");
        return NULL;
    }
    return clause;
}

/* Terms that are joined by `and`, or such series that are joined by `or`. It stops at the start of
 * the next token. */
static struct clause *series_read(struct parser *parser, enum clause_kind kind, size_t depth)
{
    struct clause *series = NULL;
    do {
        struct clause *next =
            kind == CLAUSE_OR ? series_read(parser, CLAUSE_AND, depth) : term_read(parser, depth);
        if (next == NULL)
            return NULL;
        series = clause_join(kind, series, next, parser->arena);
    } while (word_take(parser, clause_kind_name(kind)));
    return series;
}

/* Counts UTF-8 characters, from 1. */
static size_t character_position(const char *start, const char *at)
{
    size_t position = 1;
    for (; start < at; start++)
        position += ((unsigned char)*start & 0xc0) != 0x80;
    return position;
}

bool clause_parse_text(struct slice text, struct arena *arena, struct where *out, struct err *err)
{
    if (slice_trim(text).n == 0)
        return true;
    struct parser parser = {
        .p = text.p, .end = text.p + text.n, .where = out, .arena = arena, .err = err};
    out->root = series_read(&parser, CLAUSE_OR, 0);
    bool read = out->root != NULL && (!parser_next(&parser) ||
                                      err_set(err, "expected 'and', 'or' or the end of the text"));
    buf_free(&parser.string);
    return read || err_prefix(err, "at character %zu", character_position(text.p, parser.token));
}

bool where_parse_stored(struct slice text, struct arena *arena, struct where *out, struct err *err)
{
    *out = (struct where){0};
    return clause_parse_text(text, arena, out, err);
}

bool where_parse_text(struct slice text, struct arena *arena, struct where *out, struct err *err)
{
    return where_parse_stored(text, arena, out, err) && text_form_check_length(out, err);
}
