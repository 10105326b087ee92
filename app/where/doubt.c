/* Respells each step as its author probably meant it, and refuses it if that differs. */
#include "where/doubt.h"

#include "where/condition.h"
#include "wire/input.h"

/* A path while it is respelled. */
struct respelling {
    struct buf path;
    uint32_t invisible; /* the first such character of the current step; 0 = none */
    const char *limit;  /* what the path asks for that no spelling offers, or NULL */
};

/* Control characters, spaces other than U+0020, and those that only steer the layout. */
static bool character_is_invisible(uint32_t character)
{
    static const uint32_t ranges[][2] = {
        {0x01, 0x1f},     {0x7f, 0xa0},     {0xad, 0xad},     {0x34f, 0x34f},
        {0x61c, 0x61c},   {0x115f, 0x1160}, {0x180e, 0x180e}, {0x2000, 0x200f},
        {0x2028, 0x202f}, {0x205f, 0x206f}, {0x3000, 0x3000}, {0x3164, 0x3164},
        {0xfe00, 0xfe0f}, {0xfeff, 0xfeff}, {0xffa0, 0xffa0}, {0xe0000, 0xe01ef}};
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (character >= ranges[i][0] && character <= ranges[i][1])
            return true;
    return false;
}

/* Reads the character at *at of valid UTF-8, and moves behind it. */
static uint32_t character_next(struct slice text, size_t *at)
{
    uint32_t first = (unsigned char)text.p[(*at)++];
    unsigned more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : first >= 0xc0 ? 1 : 0;
    uint32_t character = more == 0 ? first : first & (0x3fU >> more);
    for (; more > 0 && *at < text.n; more--)
        character = character << 6 | ((unsigned char)text.p[(*at)++] & 0x3fU);
    return character;
}

/* Returns the step without invisible characters and outer spaces. It lives in `out`. */
static struct slice step_visible(struct slice step, struct respelling *meant, struct buf *out)
{
    meant->invisible = 0;
    for (size_t at = 0; at < step.n;) {
        size_t from = at;
        uint32_t character = character_next(step, &at);
        bool outer_space = character == ' ' && (from == 0 || at == step.n);
        if (!character_is_invisible(character) && !outer_space)
            buf_put(out, step.p + from, at - from);
        else if (meant->invisible == 0)
            meant->invisible = character;
    }
    return slice_trim(buf_slice(out));
}

static bool text_has_at(struct slice text, size_t at, const char *word)
{
    return text.n - at >= strlen(word) && memcmp(text.p + at, word, strlen(word)) == 0;
}

static bool text_is_digits(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] < '0' || text.p[i] > '9')
            return false;
    return text.n > 0;
}

/* Appends one key or index, which other languages may quote or mark as optional. */
static void part_respell(struct slice part, struct respelling *meant)
{
    part = slice_trim(part);
    if (part.n > 1 && part.p[part.n - 1] == '?')
        part.n--;
    if (part.n > 2 && strchr("'\"`", *part.p) != NULL && part.p[part.n - 1] == *part.p)
        part = (struct slice){part.p + 1, part.n - 2};
    if (part.n == 0 || slice_is(part, "$") || slice_is(part, "@"))
        return;
    if (slice_is(part, "*") || slice_is(part, "**") || slice_is(part, "#")) {
        meant->limit = "there are no wildcards";
        part = SLICE_LITERAL("0");
    } else if (*part.p == '-' && text_is_digits((struct slice){part.p + 1, part.n - 1})) {
        meant->limit = "an index counts from the start";
        part = SLICE_LITERAL("0");
    }
    buf_putc(&meant->path, '.');
    buf_put_slice(&meant->path, part);
}

/* The length of the separator at this place, as in a[0], a->b or a->>b. 0 if there is none. */
static size_t separator_length(struct slice step, size_t at)
{
    if (text_has_at(step, at, "->"))
        return text_has_at(step, at, "->>") ? 3 : 2;
    return step.p[at] == '[' || step.p[at] == ']';
}

static void step_respell(struct slice step, struct respelling *meant)
{
    size_t from = 0, at = 0;
    if (step.n > 1 && text_has_at(step, step.n - 2, "()")) {
        meant->limit = "there are no functions";
        return;
    }
    while (at < step.n && !text_has_at(step, at, "::")) {
        size_t length = separator_length(step, at);
        if (length == 0) {
            at++;
            continue;
        }
        part_respell((struct slice){step.p + from, at - from}, meant);
        if (text_has_at(step, at, "[]"))
            part_respell(SLICE_LITERAL("*"), meant);
        from = at += length;
    }
    part_respell((struct slice){step.p + from, at - from}, meant);
    if (at < step.n)
        meant->limit = "there are no casts";
}

/* Appends the step as it was probably meant, and returns whether that differs. */
static bool step_differs(struct slice step, struct respelling *meant)
{
    struct buf visible = {0};
    size_t dot = meant->path.n;
    step_respell(step_visible(step, meant, &visible), meant);
    buf_free(&visible);
    return meant->path.n != dot + 1 + step.n ||
           memcmp(meant->path.p + dot + 1, step.p, step.n) != 0;
}

bool doubt_step(struct slice step)
{
    struct respelling meant = {0};
    BUF_PUT_LITERAL(&meant.path, "data");
    bool differs = step_differs(step, &meant);
    buf_free(&meant.path);
    return differs;
}

bool doubt_field(const struct field *field, struct err *err)
{
    struct respelling meant = {0};
    const struct slice *odd = NULL; /* the first step that is spelled differently */
    uint32_t invisible = 0;
    buf_put_slice(&meant.path, slice_of(field_root_name(field)));
    for (size_t i = 0; i < field->step_count; i++) {
        if (step_differs(field->steps[i], &meant) && !field->is_quoted[i] && odd == NULL) {
            odd = &field->steps[i];
            invisible = meant.invisible;
        }
    }
    struct slice path = buf_slice(&meant.path);
    if (invisible != 0)
        (void)err_set(err, "the step \"%.*s\" holds the invisible character U+%04X; write %.*s",
                      INPUT_QUOTE(*odd), (unsigned)invisible, INPUT_QUOTE(path));
    else if (odd != NULL)
        (void)err_set(err, "the step \"%.*s\" would be read as a plain key%s%s; write %.*s",
                      INPUT_QUOTE(*odd), meant.limit != NULL ? ", and " : "",
                      meant.limit != NULL ? meant.limit : "", INPUT_QUOTE(path));
    buf_free(&meant.path);
    return odd == NULL;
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
