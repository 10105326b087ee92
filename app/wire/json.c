/* JSON: one validating pass without recursion, then walking the validated text. What the bytes of a
 * scalar mean is json_decode.c. */
#include "wire/json.h"

#include "wire/json_find.h"
#include "wire/utf8.h"

#include <stdio.h>

/* What a byte outside of strings means to the loops below. */
enum {
    CLASS_SPACE = 1,
    CLASS_SCALAR_STOP = 2, /* ends a number or a word */
    CLASS_STRUCTURE = 4    /* opens or closes a container or a string */
};

static const unsigned char json_class[256] = {
    ['\t'] = CLASS_SPACE | CLASS_SCALAR_STOP,
    ['\n'] = CLASS_SPACE | CLASS_SCALAR_STOP,
    ['\r'] = CLASS_SPACE | CLASS_SCALAR_STOP,
    [' '] = CLASS_SPACE | CLASS_SCALAR_STOP,
    ['"'] = CLASS_STRUCTURE,
    [','] = CLASS_SCALAR_STOP,
    ['['] = CLASS_STRUCTURE,
    ['{'] = CLASS_STRUCTURE,
    [']'] = CLASS_SCALAR_STOP | CLASS_STRUCTURE,
    ['}'] = CLASS_SCALAR_STOP | CLASS_STRUCTURE,
};

static bool json_is(char c, unsigned class)
{
    return (json_class[(unsigned char)c] & class) != 0;
}

static const char *json_skip_space(const char *p, const char *end)
{
    while (p < end && json_is(*p, CLASS_SPACE))
        p++;
    return p;
}

static bool json_digit(const char *p, const char *end)
{
    return p < end && *p >= '0' && *p <= '9';
}

static bool json_hex(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

/* --- validation --- */

struct json_scan {
    const char *start, *p, *end;
    struct err *err;
    struct json_document *document;
    const char *child;   /* where the open container directly inside the root begins */
    size_t child_commas; /* its own so far */
};

static bool json_fail(struct json_scan *s, const char *what)
{
    size_t line = 1, column = 1;
    for (const char *c = s->start; c < s->p; c++) {
        column++;
        if (*c == '\n') {
            line++;
            column = 1;
        }
    }
    return err_set(s->err, "%s at line %zu column %zu", what, line, column);
}

static bool json_expected(struct json_scan *s, const char *what)
{
    char text[96];
    unsigned char c = s->p < s->end ? (unsigned char)*s->p : 0;
    if (s->p == s->end)
        (void)snprintf(text, sizeof text, "expected %s, found the end of the text", what);
    else if (c >= 0x20 && c < 0x7f)
        (void)snprintf(text, sizeof text, "expected %s, found '%c'", what, c);
    else
        (void)snprintf(text, sizeof text, "expected %s, found byte 0x%02x", what, c);
    return json_fail(s, text);
}

static bool json_scan_escape(struct json_scan *s)
{
    s->p++;
    if (s->p == s->end)
        return json_fail(s, "unterminated string");
    if (*s->p == 'u') {
        s->p++;
        for (int i = 0; i < 4; i++, s->p++) {
            if (s->p == s->end || !json_hex(*s->p))
                return json_expected(s, "four hexadecimal digits after \\u");
        }
        return true;
    }
    if (*s->p == '\0' || strchr("\"\\/bfnrt", *s->p) == NULL)
        return json_expected(s, "one of \"\\/bfnrtu after a backslash");
    s->p++;
    return true;
}

/* Passes the non-ASCII characters at s->p, if any. */
static bool json_scan_utf8(struct json_scan *s)
{
    const unsigned char *p = (const unsigned char *)s->p, *end = (const unsigned char *)s->end;
    while (p < end && *p >= 0x80) {
        size_t n = 2; /* the common case in line */
        if (*p < 0xc2 || *p > 0xdf || end - p < 2 || (p[1] & 0xc0) != 0x80)
            n = utf8_sequence((const char *)p, (size_t)(end - p));
        if (n == 0) {
            s->p = (const char *)p;
            return json_fail(s, "invalid UTF-8");
        }
        p += n;
    }
    s->p = (const char *)p;
    return true;
}

/* From inside a string to behind it. */
static bool json_scan_string_rest(struct json_scan *s)
{
    for (;;) {
        s->p = json_find(s->p, s->end, false);
        if (s->p == s->end)
            return json_fail(s, "unterminated string");
        unsigned char c = (unsigned char)*s->p;
        if (c == '"') {
            s->p++;
            return true;
        }
        if (c == '\\') {
            if (!json_scan_escape(s))
                return false;
        } else if (c < 0x20) {
            return json_fail(s, "raw control character in a string");
        }
        if (!json_scan_utf8(s))
            return false;
    }
}

/* Most strings are plain ASCII, and need no call. */
[[gnu::always_inline]] static inline bool json_scan_string(struct json_scan *s)
{
    s->p = json_find(s->p + 1, s->end, false);
    if (s->p == s->end || *s->p != '"')
        return json_scan_string_rest(s);
    s->p++;
    return true;
}

static bool json_scan_digits(struct json_scan *s)
{
    if (!json_digit(s->p, s->end))
        return json_expected(s, "a digit");
    const char *p = s->p;
    while (json_digit(p, s->end))
        p++;
    s->p = p;
    return true;
}

static bool json_scan_number(struct json_scan *s)
{
    if (*s->p == '-')
        s->p++;
    if (s->p < s->end && *s->p == '0')
        s->p++;
    else if (!json_scan_digits(s))
        return false;
    if (s->p < s->end && *s->p == '.') {
        s->p++;
        if (!json_scan_digits(s))
            return false;
    }
    if (s->p < s->end && (*s->p == 'e' || *s->p == 'E')) {
        s->p++;
        if (s->p < s->end && (*s->p == '+' || *s->p == '-'))
            s->p++;
        if (!json_scan_digits(s))
            return false;
    }
    return true;
}

static bool json_scan_word(struct json_scan *s, const char *word)
{
    for (const char *w = word; *w != '\0'; w++, s->p++)
        if (s->p == s->end || *s->p != *w)
            return json_expected(s, word);
    return true;
}

static bool json_scan_scalar(struct json_scan *s)
{
    switch (*s->p) {
    case '"':
        return json_scan_string(s);
    case 't':
        return json_scan_word(s, "true");
    case 'f':
        return json_scan_word(s, "false");
    case 'n':
        return json_scan_word(s, "null");
    default:
        if (*s->p == '-' || json_digit(s->p, s->end))
            return json_scan_number(s);
        return json_expected(s, "a value");
    }
}

/* Which of the open containers are objects; one bit a level. */
static_assert(JSON_MAX_DEPTH % 64 == 0, "whole words");
struct json_nesting {
    uint64_t bits[JSON_MAX_DEPTH / 64];
    size_t depth;
};

static bool json_open(struct json_scan *s, struct json_nesting *n, bool object)
{
    if (n->depth == JSON_MAX_DEPTH)
        return json_fail(s, "nested deeper than 512 levels");
    uint64_t bit = UINT64_C(1) << (n->depth % 64);
    if (object)
        n->bits[n->depth / 64] |= bit;
    else
        n->bits[n->depth / 64] &= ~bit;
    if (++n->depth == 2) {
        s->child = s->p;
        s->child_commas = 0;
    }
    s->p++;
    return true;
}

/* Passes the bracket that closes a container with one element or more. */
static void json_close(struct json_scan *s, struct json_nesting *n)
{
    s->p++;
    if (n->depth-- == 2 && (size_t)(s->p - s->child) > s->document->bulk.n) {
        s->document->bulk = (struct slice){s->child, (size_t)(s->p - s->child)};
        s->document->bulk_length = s->child_commas + 1;
    }
}

static bool json_in_object(const struct json_nesting *n)
{
    return n->bits[(n->depth - 1) / 64] >> ((n->depth - 1) % 64) & 1;
}

[[gnu::always_inline]] static inline bool json_scan_key(struct json_scan *s)
{
    s->p = json_skip_space(s->p, s->end);
    if (s->p == s->end || *s->p != '"')
        return json_expected(s, "a member name");
    if (!json_scan_string(s))
        return false;
    s->p = json_skip_space(s->p, s->end);
    if (s->p == s->end || *s->p != ':')
        return json_expected(s, "':'");
    s->p++;
    return true;
}

/* After a value: closes what ends here, or steps to the next value. True with depth 0: the end. */
static bool json_scan_after(struct json_scan *s, struct json_nesting *n)
{
    while (n->depth > 0) {
        bool object = json_in_object(n);
        s->p = json_skip_space(s->p, s->end);
        if (s->p < s->end && *s->p == ',') {
            s->p++;
            s->child_commas += n->depth == 2;
            return !object || json_scan_key(s);
        }
        if (s->p == s->end || *s->p != (object ? '}' : ']'))
            return json_expected(s, object ? "',' or '}'" : "',' or ']'");
        json_close(s, n);
    }
    return true;
}

static bool json_scan_value(struct json_scan *s)
{
    struct json_nesting n = {0};
    do {
        s->p = json_skip_space(s->p, s->end);
        if (s->p == s->end)
            return json_expected(s, "a value");
        if (*s->p == '{' || *s->p == '[') {
            bool object = *s->p == '{';
            if (!json_open(s, &n, object))
                return false;
            s->p = json_skip_space(s->p, s->end);
            if (s->p == s->end || *s->p != (object ? '}' : ']')) {
                if (object && !json_scan_key(s))
                    return false;
                continue; /* the container's first value */
            }
            s->p++;
            n.depth--;
        } else if (!json_scan_scalar(s)) {
            return false;
        }
        if (!json_scan_after(s, &n))
            return false;
    } while (n.depth > 0);
    return true;
}

static enum json_kind json_type_at(char c)
{
    switch (c) {
    case '{':
        return JSON_OBJECT;
    case '[':
        return JSON_ARRAY;
    case '"':
        return JSON_STRING;
    case 't':
        return JSON_TRUE;
    case 'f':
        return JSON_FALSE;
    case 'n':
        return JSON_NULL;
    default:
        return JSON_NUMBER;
    }
}

bool json_validate_document(struct slice text, struct json_document *out, struct err *err)
{
    struct json_scan s = {
        .start = text.p, .p = text.p, .end = text.p + text.n, .err = err, .document = out};
    *out = (struct json_document){};
    if (text.n == 0)
        return err_set(err, "empty text, expected a JSON value");
    const char *first = json_skip_space(s.p, s.end);
    bool valid = json_scan_value(&s);
    if (valid) {
        out->root = (struct json_value){json_type_at(*first), {first, (size_t)(s.p - first)}};
        s.p = json_skip_space(s.p, s.end);
        valid = s.p == s.end || json_expected(&s, "the end of the text");
    }
    out->fault = (size_t)(s.p - s.start);
    return valid;
}

bool json_validate(struct slice text, struct json_value *out, struct err *err)
{
    struct json_document document;
    if (!json_validate_document(text, &document, err))
        return false;
    *out = document.root;
    return true;
}

/* --- walking a validated text --- */

struct json_value json_of_valid(struct slice text)
{
    text = slice_trim(text);
    return (struct json_value){text.n > 0 ? json_type_at(*text.p) : JSON_ABSENT, text};
}

/* Behind the string that starts at p. */
[[gnu::always_inline]] static inline const char *json_after_string(const char *p, const char *end)
{
    p = json_find(p + 1, end, true);
    while (*p == '\\')
        p = json_find(p + 2, end, true);
    return p + 1;
}

/* Behind the container that starts at p. */
static const char *json_after_container(const char *p, const char *end)
{
    size_t depth = 0;
    do {
        while (!json_is(*p, CLASS_STRUCTURE))
            p++;
        if (*p == '"') {
            p = json_after_string(p, end);
            continue;
        }
        if (*p == '{' || *p == '[')
            depth++;
        else
            depth--;
        p++;
    } while (depth > 0);
    return p;
}

/* Behind the iterator's next value. */
[[gnu::always_inline]] static inline const char *json_after_value(const struct json_iter *it)
{
    const char *p = it->p;
    if (*p == '"')
        return json_after_string(p, it->end);
    if (*p == '{' || *p == '[')
        return p == it->bulk.p ? p + it->bulk.n : json_after_container(p, it->end);
    while (p < it->end && !json_is(*p, CLASS_SCALAR_STOP))
        p++;
    return p;
}

struct json_iter json_iterate(struct json_value container)
{
    if (container.type != JSON_ARRAY && container.type != JSON_OBJECT)
        return (struct json_iter){};
    /* Without the closing bracket, so that the end is the end of the range. */
    const char *p = container.raw.p + 1, *end = container.raw.p + container.raw.n - 1;
    return (struct json_iter){.p = json_skip_space(p, end), .end = end};
}

[[gnu::always_inline]] static inline void json_take(struct json_iter *it, struct json_value *value)
{
    const char *after = json_after_value(it);
    *value = (struct json_value){json_type_at(*it->p), {it->p, (size_t)(after - it->p)}};
    it->p = json_skip_space(after, it->end);
}

/* Behind an element: to the next one, or to what closes the container. An object that is walked as
 * an array ends behind its first key. */
static inline void json_pass_comma(struct json_iter *it)
{
    if (it->p < it->end && *it->p == ',')
        it->p = json_skip_space(it->p + 1, it->end);
    else if (it->p < it->end && *it->p == ':')
        it->p = it->end;
}

bool json_next(struct json_iter *it, struct json_value *element)
{
    if (!json_more(it))
        return false;
    json_take(it, element);
    json_pass_comma(it);
    return true;
}

[[gnu::always_inline]] static inline void
json_take_member(struct json_iter *it, struct json_value *key, struct json_value *value)
{
    json_take(it, key);
    it->p = json_skip_space(it->p + 1, it->end); /* the colon */
    json_take(it, value);
    json_pass_comma(it);
}

bool json_next_member(struct json_iter *it, struct json_value *key, struct json_value *value)
{
    if (!json_more(it))
        return false;
    json_take_member(it, key, value);
    return true;
}

size_t json_count(struct json_value array)
{
    struct json_value element;
    size_t count = 0;
    if (array.type != JSON_ARRAY)
        return 0;
    for (struct json_iter it = json_iterate(array); json_next(&it, &element);)
        count++;
    return count;
}

size_t json_length(const struct json_document *document, struct json_value array)
{
    return array.raw.p == document->bulk.p ? document->bulk_length : json_count(array);
}

/* The index of the field with this name, or `count`. */
static inline size_t json_field_index(struct slice text, const struct json_field *fields,
                                      size_t count)
{
    for (size_t i = 0; i < count && text.n > 0; i++) {
        const char *name = fields[i].name;
        if (name[0] == text.p[0] && (text.n == 1 || name[1] == text.p[1]) && slice_is(text, name))
            return i;
    }
    return count;
}

/* The same for a key that is not a field's name as it is written. */
static size_t json_escaped_field_index(struct json_value key, const struct json_field *fields,
                                       size_t count)
{
    struct arena scratch = {};
    struct slice text;
    bool decoded =
        memchr(key.raw.p, '\\', key.raw.n) != NULL && json_string(key, &scratch, &text, NULL);
    size_t i = decoded ? json_field_index(text, fields, count) : count;
    arena_free(&scratch);
    return i;
}

static void json_clear(const struct json_field *fields, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (fields[i].out != NULL)
            *fields[i].out = (struct json_value){JSON_ABSENT, {NULL, 0}};
}

/* From the brace of an object to behind it. */
static bool json_pick_members(struct json_iter *it, const struct json_field *fields, size_t count,
                              bool *all_matched, struct err *err)
{
    struct json_iter members = {json_skip_space(it->p + 1, it->end), it->end, it->bulk};
    while (*members.p != '}') {
        struct json_value key, value;
        json_take_member(&members, &key, &value);
        size_t i = json_field_index((struct slice){key.raw.p + 1, key.raw.n - 2}, fields, count);
        if (i == count)
            i = json_escaped_field_index(key, fields, count);
        if (i == count) {
            *all_matched = false;
        } else if (fields[i].out != NULL) {
            bool repeats = fields[i].out->type != JSON_ABSENT;
            *fields[i].out = value;
            if (repeats)
                return err_set(err, "duplicate field %s", fields[i].name);
        }
    }
    it->p = json_skip_space(members.p + 1, it->end);
    return true;
}

bool json_pick(struct json_value object, const struct json_field *fields, size_t count,
               struct err *err)
{
    json_clear(fields, count);
    if (object.type != JSON_OBJECT)
        return err_set(err, "expected an object, found %s", json_type_name(object.type));
    struct json_iter it = json_at(object);
    return json_pick_members(&it, fields, count, &(bool){true}, err);
}

bool json_next_match(struct json_iter *it, const struct json_field *fields, size_t count,
                     struct json_value *unmatched, struct err *err)
{
    const char *start = it->p;
    bool all_matched = true;
    json_clear(fields, count);
    if (*it->p != '{')
        return err_set(err, "expected an object, found %s", json_type_name(json_type_at(*it->p)));
    if (!json_pick_members(it, fields, count, &all_matched, err))
        return false;
    *unmatched = (struct json_value){JSON_ABSENT, {NULL, 0}};
    if (!all_matched)
        *unmatched = (struct json_value){
            JSON_OBJECT, slice_trim((struct slice){start, (size_t)(it->p - start)})};
    json_pass_comma(it);
    return true;
}
