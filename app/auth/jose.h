/* The JSON objects of tokens and key sets. */
#ifndef AUTH_JOSE_H
#define AUTH_JOSE_H

#include "base/buf.h"

#include <json-c/json_object.h>

/* Deepest nesting of arrays and objects. */
enum { JOSE_MAX_DEPTH = 32 };

/* For errors: what jose_parse() requires beyond valid JSON. */
#define JOSE_NAME_RULE "no name may contain NUL or have two values"

/* NULL unless the text is one JSON object that keeps JOSE_NAME_RULE and JOSE_MAX_DEPTH.
 * Every number is a double. A string may hold NUL, and is invalid UTF-8 if it had a lone surrogate.
 * Release the result with json_object_put(). */
json_object *jose_parse(struct slice text);

/* The same for an array. */
json_object *jose_parse_list(struct slice text);

/* The bytes of a string, owned by the value. p is NULL for every other type. */
struct slice jose_string(json_object *value);

/* jose_string() of an object's member. */
struct slice jose_member(json_object *object, const char *name);

#endif
