/* The JSON objects of tokens and key sets. */
#ifndef AUTH_JOSE_H
#define AUTH_JOSE_H

#include "base/buf.h"

#include <json-c/json_object.h>

/* NULL unless the text is one JSON object. Release the result with json_object_put(). */
json_object *jose_parse(struct slice text);

/* The bytes of a string, owned by the value. p is NULL for every other type. */
struct slice jose_string(json_object *value);

/* jose_string() of an object's member. */
struct slice jose_member(json_object *object, const char *name);

#endif
