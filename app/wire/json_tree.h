/* Builds JSON with json-c, for answers off the hot path that hold no user payload.
 * Like every allocation in the product, these functions die when memory runs out. */
#ifndef WIRE_JSON_TREE_H
#define WIRE_JSON_TREE_H

#include "base/buf.h"

#include <json-c/json_object.h>

struct json_object *json_tree_new(void);

/* The object takes ownership of the value. NULL is JSON's null. */
void json_tree_add(struct json_object *object, const char *key, struct json_object *value);

/* Adds an empty object and returns it. */
struct json_object *json_tree_add_object(struct json_object *object, const char *key);
void json_tree_add_bool(struct json_object *object, const char *key, bool value);
void json_tree_add_int(struct json_object *object, const char *key, int64_t value);
void json_tree_add_count(struct json_object *object, const char *key, uint64_t value);
/* Invalid UTF-8 is written as U+FFFD. NULL adds null. */
void json_tree_add_text(struct json_object *object, const char *key, const char *text);

/* A number written with two decimals. */
void json_tree_add_decimal(struct json_object *object, const char *key, double value);

/* Add an empty array to an object, or an empty object to an array, and return it. */
struct json_object *json_tree_add_array(struct json_object *object, const char *key);
struct json_object *json_tree_append_object(struct json_object *array);

/* Appends the tree as compact JSON, and releases it. */
void json_tree_write(struct buf *out, struct json_object *tree);

#endif
