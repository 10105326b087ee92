/* Reads the JSON that clients send. */
#include "wire/json_field.h"

#include "wire/json_cause.h"
#include "wire/stray.h"
#include "wire/timestamp.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define EMPTY_OBJECT ((struct json_value){JSON_OBJECT, {"{}", 2}})

static bool starts_with(struct slice text, struct slice prefix)
{
    return text.n >= prefix.n && memcmp(text.p, prefix.p, prefix.n) == 0;
}

static struct slice skip_byte_order_mark(struct slice text)
{
    const struct slice mark = SLICE_LITERAL("\xef\xbb\xbf");
    return starts_with(text, mark) ? (struct slice){text.p + mark.n, text.n - mark.n} : text;
}

const char *json_field_foreign_encoding(struct slice text)
{
    static const struct {
        struct slice magic;
        const char *name;
    } known[] = {
        {{"\xff\xfe\0\0", 4}, "UTF-32"},
        {{"\0\0", 2}, "UTF-32"},
        {{"{\0\0\0", 4}, "UTF-32"},
        {{"[\0\0\0", 4}, "UTF-32"},
        {{"\xff\xfe", 2}, "UTF-16"},
        {{"\xfe\xff", 2}, "UTF-16"},
        {{"{\0", 2}, "UTF-16"},
        {{"[\0", 2}, "UTF-16"},
        {{"\0{", 2}, "UTF-16"},
        {{"\0[", 2}, "UTF-16"},
        {{"\x1f\x8b", 2}, "gzip"},
        {{"\x78\x01", 2}, "deflate"},
        {{"\x78\x5e", 2}, "deflate"},
        {{"\x78\x9c", 2}, "deflate"},
        {{"\x78\xda", 2}, "deflate"},
        {{"\x28\xb5\x2f\xfd", 4}, "zstd"},
        {{"BZh", 3}, "bzip2"},
        {{"\xfd\x37zXZ", 5}, "xz"},
        {{"PK\3\4", 4}, "zip"},
        {{"QPB1", 4}, "a binary push on this route"},
        {{"QTB1", 4}, "a binary transaction on this route"},
    };
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (starts_with(text, known[i].magic))
            return known[i].name;
    return NULL;
}

static bool document_read(struct slice text, struct json_document *out, struct err *err)
{
    struct err found;
    if (json_validate_document(skip_byte_order_mark(text), out, &found))
        return true;
    const char *encoding = json_field_foreign_encoding(text);
    if (encoding != NULL)
        return err_set(err, "%s is not supported; send uncompressed JSON in UTF-8", encoding);
    const char *cause = json_cause(skip_byte_order_mark(text), out->fault);
    return cause != NULL ? err_set(err, "%s; %s", found.text, cause)
                         : err_set(err, "%s", found.text);
}

bool json_field_document(struct slice text, struct json_value *out, struct err *err)
{
    struct json_document document;
    if (!document_read(text, &document, err))
        return false;
    *out = document.root;
    return true;
}

bool json_field_batch(struct slice text, const struct json_field *fields, size_t count,
                      struct json_document *document, struct err *err)
{
    if (!document_read(text, document, err))
        return false;
    struct json_iter it = json_at(document->root);
    it.bulk = document->bulk;
    return json_field_next_pick(&it, fields, count, err);
}

bool json_field_body(struct slice text, const struct json_field *fields, size_t count,
                     struct err *err)
{
    struct json_document document;
    return json_field_batch(text, fields, count, &document, err);
}

struct json_value json_field_as_object(struct json_value v)
{
    struct json_iter it = json_iterate(v);
    return v.type == JSON_ARRAY && !json_more(&it) ? EMPTY_OBJECT : v;
}

bool json_field_optional_document(struct slice text, struct json_value *out, struct err *err)
{
    *out = EMPTY_OBJECT;
    if (slice_trim(skip_byte_order_mark(text)).n > 0 && !json_field_document(text, out, err))
        return false;
    *out = json_present(*out) ? json_field_as_object(*out) : EMPTY_OBJECT;
    return true;
}

bool json_field_optional_body(struct slice text, const struct json_field *fields, size_t count,
                              struct err *err)
{
    struct json_value body;
    return json_field_optional_document(text, &body, err) &&
           json_field_pick(body, fields, count, err);
}

bool json_field_array_body(struct slice text, const char *name, struct json_value *out,
                           struct err *err)
{
    const struct json_field fields[] = {{name, out}};
    if (!json_field_document(text, out, err))
        return false;
    if (out->type == JSON_ARRAY)
        return true;
    if (out->type != JSON_OBJECT)
        return err_set(err, "expected an array or an object, found %s", json_type_name(out->type));
    return json_field_pick(*out, JSON_FIELDS(fields), err) &&
           (out->type == JSON_ARRAY || err_set(err, "%s is required and must be an array", name));
}

static const struct json_field *field_named(struct slice name, const struct json_field *fields,
                                            size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (slice_is_any_case(name, fields[i].name))
            return &fields[i];
    return NULL;
}

static bool member_may_be_ignored(struct slice name, struct json_value value, struct arena *scratch,
                                  struct err *err)
{
    const struct input_screen *screen = input_current() != NULL ? input_current()->screen : NULL;
    return screen == NULL || !json_present(value) ||
           screen->may_ignore(screen, name, json_prose(value, scratch), err);
}

bool json_field_screen(struct json_value object, struct err *err)
{
    struct arena scratch = {0};
    struct json_value key, value;
    bool ok = true;
    for (struct json_iter it = json_iterate(object); ok && json_next_member(&it, &key, &value);)
        ok = member_may_be_ignored(json_prose(key, &scratch), value, &scratch, err);
    arena_free(&scratch);
    return ok;
}

/* The second pass, for an object with members that matched no name exactly. */
static bool pick_unmatched(struct json_value object, const struct json_field *fields, size_t count,
                           bool warn, struct err *err)
{
    struct arena scratch = {0};
    struct json_value key, value;
    bool ok = true;
    for (struct json_iter it = json_iterate(object); ok && json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, &scratch);
        const struct json_field *field = field_named(name, fields, count);
        if (field != NULL && (field->out == NULL || slice_is(name, field->name)))
            continue;
        if (field != NULL && !json_present(*field->out)) {
            *field->out = value;
        } else if (warn && json_present(value)) {
            ok = member_may_be_ignored(name, value, &scratch, err);
            if (!ok)
                break;
            stray_consider(object, fields, count, name, value);
            input_ignore("field \"%.*s\" is not used here and was ignored", INPUT_QUOTE(name));
        }
    }
    arena_free(&scratch);
    return ok;
}

static bool pick_next(struct json_iter *it, const struct json_field *fields, size_t count,
                      bool warn, struct err *err)
{
    struct json_value unmatched;
    if (warn)
        stray_know_fields(fields, count);
    return json_next_match(it, fields, count, &unmatched, err) &&
           (unmatched.type == JSON_ABSENT || pick_unmatched(unmatched, fields, count, warn, err));
}

static bool pick_object(struct json_value object, const struct json_field *fields, size_t count,
                        bool warn, struct err *err)
{
    if (object.type != JSON_OBJECT)
        return json_pick(object, fields, count, err); /* clears the fields and sets the error */
    struct json_iter it = json_at(object);
    return pick_next(&it, fields, count, warn, err);
}

bool json_field_pick(struct json_value object, const struct json_field *fields, size_t count,
                     struct err *err)
{
    return pick_object(object, fields, count, true, err);
}

bool json_field_peek(struct json_value object, const struct json_field *fields, size_t count,
                     struct err *err)
{
    return pick_object(object, fields, count, false, err);
}

bool json_field_next_pick(struct json_iter *it, const struct json_field *fields, size_t count,
                          struct err *err)
{
    return pick_next(it, fields, count, true, err);
}

bool json_field_check_used(const struct json_field *fields, size_t count, const char *used,
                           struct err *err)
{
    for (size_t i = 0; i < count; i++) {
        if (fields[i].out == NULL || !json_present(*fields[i].out))
            continue;
        const char *name = fields[i].name, *at = strstr(used, name);
        while (at != NULL && (at[-1] != ' ' || at[strlen(name)] != ' '))
            at = strstr(at + 1, name);
        if (at == NULL && fields[i].out->type != JSON_FALSE)
            return err_set(err, "%s does not apply to this operation; leave it out", name);
    }
    return true;
}

bool json_field_string(struct json_value v, const char *name, struct arena *arena,
                       struct slice *out, struct err *err)
{
    if (!json_present(v))
        return true;
    if (v.type != JSON_STRING)
        return err_set(err, "%s must be a string, found %s", name, json_type_name(v.type));
    return json_string(v, arena, out, err) || err_prefix(err, "%s", name);
}

bool json_field_text(struct json_value v, const char *name, struct arena *arena, struct slice *out,
                     struct err *err)
{
    if (!json_present(v))
        return true;
    return json_field_string(v, name, arena, out, err) &&
           (memchr(out->p, 0, out->n) == NULL ||
            err_set(err, "%s holds a NUL character, which is not allowed", name));
}

/* The number inside a string such as "600". Any other value is returned unchanged. */
static struct json_value unquote_number(struct json_value v)
{
    struct json_value inner;
    if (v.type != JSON_STRING)
        return v;
    struct slice text = {v.raw.p + 1, v.raw.n - 2};
    return json_validate(text, &inner, NULL) && inner.type == JSON_NUMBER ? inner : v;
}

bool json_field_bool(struct json_value v, const char *name, bool *out, struct err *err)
{
    if (!json_present(v))
        return true;
    if (v.type != JSON_TRUE && v.type != JSON_FALSE)
        return err_set(err, "%s must be true or false, found %s", name, json_type_name(v.type));
    *out = v.type == JSON_TRUE;
    return true;
}

bool json_field_int(struct json_value v, const char *name, int64_t *out, struct err *err)
{
    return !json_present(v) || json_int64(unquote_number(v), out) ||
           err_set(err, "%s must be a whole number, such as 60 or \"60\", found %.*s", name,
                   INPUT_QUOTE(v.raw));
}

bool json_field_number(struct json_value v, const char *name, struct arena *arena, double *out,
                       struct err *err)
{
    struct json_value number = unquote_number(v);
    if (!json_present(v))
        return true;
    if (number.type != JSON_NUMBER)
        return err_set(err, "%s must be a number, found %.*s; write it without a unit, such as 90",
                       name, INPUT_QUOTE(v.raw));
    *out = strtod(arena_cstr(arena, number.raw), NULL);
    return true;
}

bool json_field_range(struct json_value v, const char *name, int64_t low, int64_t high,
                      int64_t *out, struct err *err)
{
    if (!json_field_int(v, name, out, err))
        return false;
    return !json_present(v) || (*out >= low && *out <= high) ||
           err_set(err, "%s must be from %" PRId64 " to %" PRId64 ", found %" PRId64, name, low,
                   high, *out);
}

bool json_field_list(struct json_value v, const char *name, size_t max, size_t *count,
                     struct err *err)
{
    *count = json_count(v);
    if (v.type != JSON_ARRAY)
        return err_set(err, "%s must be an array", name);
    return *count <= max ||
           err_set(err, "%s has %zu elements, the limit is %zu", name, *count, max);
}

bool json_field_time(struct json_value v, const char *name, struct arena *arena, struct slice *out,
                     struct err *err)
{
    char digits[24];
    int64_t number;
    if (!json_present(v))
        return true;
    *out = json_prose(v, arena);
    if (json_int64(v, &number)) { /* may be written as 1.7e12 */
        (void)snprintf(digits, sizeof digits, "%lld", (long long)number);
        *out = arena_copy(arena, slice_of(digits));
    }
    return timestamp_normalize(name, arena, out, err);
}

void json_field_prose(struct json_value v, struct arena *arena, struct slice *out)
{
    const struct slice replacement = SLICE_LITERAL("\xef\xbf\xbd");
    if (!json_present(v))
        return;
    struct slice text = json_prose(v, arena);
    *out = text;
    if (memchr(text.p, 0, text.n) == NULL)
        return;
    /* The replacement is shorter than the escape \u0000. */
    char *start = arena_alloc(arena, v.raw.n), *to = start;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\0')
            to = mempcpy(to, replacement.p, replacement.n);
        else
            *to++ = text.p[i];
    }
    *out = (struct slice){start, (size_t)(to - start)};
}
