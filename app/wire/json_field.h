/* Reads the JSON that clients send: the body, its members and their values (docs/openapi.yaml).
 * JSON that the product wrote itself is read with wire/json.h. */
#ifndef WIRE_JSON_FIELD_H
#define WIRE_JSON_FIELD_H

#include "wire/input.h"
#include "wire/json.h"

/* The two arguments `fields, count` for an array of struct json_field. */
#define JSON_FIELDS(array) (array), (sizeof(array) / sizeof *(array))

/* The encoding or compression that a body's first bytes indicate, or NULL. */
const char *json_field_foreign_encoding(struct slice text);

/* Turns [] into {}, because PHP writes an empty object that way. Other values stay unchanged. */
struct json_value json_field_as_object(struct json_value v);

/* Validates a body of any JSON type. Skips a UTF-8 byte order mark; the error names any other
 * encoding or compression that it recognises, or the cause from wire/json_cause.h. */
[[nodiscard]] bool json_field_document(struct slice text, struct json_value *out, struct err *err);

/* The same, where a blank body, null and [] count as {}. */
[[nodiscard]] bool json_field_optional_document(struct slice text, struct json_value *out,
                                                struct err *err);

/* Validates a body that must be an object, and picks its members as json_field_pick() does. */
[[nodiscard]] bool json_field_body(struct slice text, const struct json_field *fields, size_t count,
                                   struct err *err);

/* The same for a body that is mostly one array, whose json_length() the caller needs. */
[[nodiscard]] bool json_field_batch(struct slice text, const struct json_field *fields,
                                    size_t count, struct json_document *document, struct err *err);

/* The same, where a blank body, null and [] count as {}. */
[[nodiscard]] bool json_field_optional_body(struct slice text, const struct json_field *fields,
                                            size_t count, struct err *err);

/* A body that is an array, or an object with that array as its member `name`. */
[[nodiscard]] bool json_field_array_body(struct slice text, const char *name,
                                         struct json_value *out, struct err *err);

/* json_pick() that also accepts a name in another letter case, and warns about every other member
 * that is not null, or fails if the input's screen objects to it. A field whose `out` is NULL is
 * accepted without being read. A stray member (wire/stray.h) refuses the request. */
[[nodiscard]] bool json_field_pick(struct json_value object, const struct json_field *fields,
                                   size_t count, struct err *err);

/* The same for the next element of an array; see json_next_match(). */
[[nodiscard]] bool json_field_next_pick(struct json_iter *it, const struct json_field *fields,
                                        size_t count, struct err *err);

/* The same without warnings, for a first look at an object that is picked in full later. */
[[nodiscard]] bool json_field_peek(struct json_value object, const struct json_field *fields,
                                   size_t count, struct err *err);

/* For an object whose operation decides which fields count. Fails for a picked field that is
 * set but not among `used`, which has names between spaces. */
[[nodiscard]] bool json_field_check_used(const struct json_field *fields, size_t count,
                                         const char *used, struct err *err);

/* Shows every member to the input's screen, for an object that SQL reads. */
[[nodiscard]] bool json_field_screen(struct json_value object, struct err *err);

/* Counts the elements of a required array, which may have at most `max`. */
[[nodiscard]] bool json_field_list(struct json_value v, const char *name, size_t max, size_t *count,
                                   struct err *err);

/* The readers below leave *out unchanged when the value is absent or null. Errors name the field.
 */

/* A string, which may contain NUL. */
[[nodiscard]] bool json_field_string(struct json_value v, const char *name, struct arena *arena,
                                     struct slice *out, struct err *err);

/* A string that PostgreSQL can store as text: NUL is an error. */
[[nodiscard]] bool json_field_text(struct json_value v, const char *name, struct arena *arena,
                                   struct slice *out, struct err *err);

[[nodiscard]] bool json_field_bool(struct json_value v, const char *name, bool *out,
                                   struct err *err);

/* A whole number, quoted or not. */
[[nodiscard]] bool json_field_int(struct json_value v, const char *name, int64_t *out,
                                  struct err *err);

/* Any number, quoted or not. One that is too large for a double gives an infinity. */
[[nodiscard]] bool json_field_number(struct json_value v, const char *name, struct arena *arena,
                                     double *out, struct err *err);

/* A whole number from low to high. */
[[nodiscard]] bool json_field_range(struct json_value v, const char *name, int64_t low,
                                    int64_t high, int64_t *out, struct err *err);

/* A time as a string or number; see timestamp_normalize(). */
[[nodiscard]] bool json_field_time(struct json_value v, const char *name, struct arena *arena,
                                   struct slice *out, struct err *err);

/* Any value as text for people, such as a failure reason. NUL becomes U+FFFD. */
void json_field_prose(struct json_value v, struct arena *arena, struct slice *out);

#endif
