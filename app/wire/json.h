/* JSON (RFC 8259): validate a text once, then find values in it as spans of the original bytes.
 * Nothing is re-serialised, so numbers, escapes, key order and duplicate keys of payloads survive
 * (contract 1, section 0). */
#ifndef WIRE_JSON_H
#define WIRE_JSON_H

#include "base/arena.h"
#include "base/err.h"
#include "base/slice.h"

#include <stdint.h>

enum json_kind {
    JSON_ABSENT, /* no such member; raw.n is 0 */
    JSON_NULL,
    JSON_FALSE,
    JSON_TRUE,
    JSON_NUMBER,
    JSON_STRING,
    JSON_ARRAY,
    JSON_OBJECT,
};

struct json_value {
    enum json_kind type;
    struct slice raw; /* exact bytes in the text, without surrounding white space */
};

/* Deepest nesting of arrays and objects. */
#define JSON_MAX_DEPTH 512

/* Validates the whole text: grammar, UTF-8 (RFC 3629: no overlong forms, no surrogates), no raw
 * control characters in strings, depth, nothing but white space after the value. On failure err
 * says what was found and at which line and column (both from 1; columns count bytes). Does not
 * recurse. */
[[nodiscard]] bool json_validate(struct slice text, struct json_value *out, struct err *err);

/* What the validation learns of a text. */
struct json_document {
    struct json_value root;
    /* The longest array or object with elements that is directly inside the root, and their number.
     * That is a batch, which nothing then scans only to find its end or its length. */
    struct slice bulk;
    size_t bulk_length;
    size_t fault; /* after a failure, the offset of that place */
};
[[nodiscard]] bool json_validate_document(struct slice text, struct json_document *out,
                                          struct err *err);

/* The number of elements of an array, or 0 for any other value. */
size_t json_count(struct json_value array);

/* The same for an array in the document. Its bulk needs no scan. */
size_t json_length(const struct json_document *document, struct json_value array);

/* The value of a text that was validated earlier, without a scan. A blank text is JSON_ABSENT. */
struct json_value json_of_valid(struct slice text);

/* Walks an array or object of a validated text; any other value is walked as if it were empty. */
struct json_iter {
    const char *p, *end;
    struct slice bulk; /* optional: that of the document */
};

/* Walks a list that has only this value. */
static inline struct json_iter json_at(struct json_value value)
{
    return (struct json_iter){.p = value.raw.p, .end = value.raw.p + value.raw.n};
}

struct json_iter json_iterate(struct json_value container);
/* Next element of an array; false at the end. Whether it is an array is for the caller to see. */
bool json_next(struct json_iter *it, struct json_value *element);
/* Next member of an object; key->raw includes its quotes. */
bool json_next_member(struct json_iter *it, struct json_value *key, struct json_value *value);

/* Picks members of an object by name in one pass. A name that stands twice is an error (T48 of the
 * data-plane detail); names not listed are ignored. Members keep JSON_NULL when null was sent:
 * json_present() tells both apart from a value. Keys are compared after decoding escapes. An error
 * too when the value is no object. */
struct json_field {
    const char *name;
    struct json_value *out; /* NULL: the member is known but not wanted */
};
[[nodiscard]] bool json_pick(struct json_value object, const struct json_field *fields,
                             size_t count, struct err *err);

/* The same for the next element of an array, which json_more() says is there: one walk over its
 * bytes instead of two. On success the iterator is behind it. *unmatched is the element
 * if it has a member that is not listed, else JSON_ABSENT. */
[[nodiscard]] bool json_next_match(struct json_iter *it, const struct json_field *fields,
                                   size_t count, struct json_value *unmatched, struct err *err);

static inline bool json_more(const struct json_iter *it)
{
    return it->p < it->end;
}

static inline bool json_present(struct json_value v)
{
    return v.type != JSON_ABSENT && v.type != JSON_NULL;
}

/* Decodes a string. Without escapes the result points into the text; else it is allocated in the
 * arena. An escaped lone surrogate has no UTF-8 form and is an error, and so is a value of another
 * type. The result may hold NUL. */
[[nodiscard]] bool json_string(struct json_value v, struct arena *arena, struct slice *out,
                               struct err *err);

/* Decodes a string for comparisons. A lone surrogate becomes the three bytes of its code point,
 * which no valid UTF-8 contains. The value must be a string. */
struct slice json_string_bytes(struct json_value v, struct arena *arena);

/* What a value says, for people: nothing about it is an error. A lone surrogate becomes U+FFFD, and
 * what is no string is its JSON text. */
struct slice json_prose(struct json_value v, struct arena *arena);

/* The code point of the escape whose backslash is at *p; moves *p behind it. The text need not be
 * validated: nothing is read at or beyond `end`. */
unsigned json_unescape(const char **p, const char *end);

/* A number that is a whole number in the int64 range ("1e3" and "5.0" are accepted, as clients'
 * serialisers write them). */
[[nodiscard]] bool json_int64(struct json_value v, int64_t *out);

/* Name of a type for error texts: "string", "object", ... */
const char *json_type_name(enum json_kind type);

#endif
