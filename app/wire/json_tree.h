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
/* The text must be UTF-8. NULL adds null. */
void json_tree_add_text(struct json_object *object, const char *key, const char *text);

/* Appends the tree as compact JSON, and releases it. */
void json_tree_write(struct buf *out, struct json_object *tree);

#endif
