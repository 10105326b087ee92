/* Builds JSON with json-c. */
#include "wire/json_tree.h"

static void require_memory(bool allocated)
{
    if (!allocated)
        die("out of memory: json-c");
}

static struct json_object *checked(struct json_object *value)
{
    require_memory(value != NULL);
    return value;
}

struct json_object *json_tree_new(void)
{
    return checked(json_object_new_object());
}

void json_tree_add(struct json_object *object, const char *key, struct json_object *value)
{
    require_memory(json_object_object_add(object, key, value) == 0);
}

struct json_object *json_tree_add_object(struct json_object *object, const char *key)
{
    struct json_object *child = json_tree_new();
    json_tree_add(object, key, child);
    return child;
}

void json_tree_add_bool(struct json_object *object, const char *key, bool value)
{
    json_tree_add(object, key, checked(json_object_new_boolean(value)));
}

void json_tree_add_int(struct json_object *object, const char *key, int64_t value)
{
    json_tree_add(object, key, checked(json_object_new_int64(value)));
}

void json_tree_add_count(struct json_object *object, const char *key, uint64_t value)
{
    json_tree_add(object, key, checked(json_object_new_uint64(value)));
}

void json_tree_add_text(struct json_object *object, const char *key, const char *text)
{
    json_tree_add(object, key, text == NULL ? NULL : checked(json_object_new_string(text)));
}

void json_tree_write(struct buf *out, struct json_object *tree)
{
    size_t length;
    const char *text =
        json_object_to_json_string_length(tree, JSON_C_TO_STRING_NOSLASHESCAPE, &length);
    require_memory(text != NULL);
    buf_put(out, text, length);
    json_object_put(tree);
}
