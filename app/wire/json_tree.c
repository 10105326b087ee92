/* Builds JSON with json-c. */
#include "wire/json_tree.h"

#include "wire/json.h"
#include "wire/json_write.h"
#include "wire/utf8.h"

#include <stdio.h>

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

/* json-c would copy invalid UTF-8, which a path or a cut error text may hold, into its output. */
static struct json_object *text_new(const char *text)
{
    if (utf8_valid(slice_of(text)))
        return json_object_new_string(text);
    struct buf quoted = {0};
    struct arena arena = {0};
    json_write_string(&quoted, slice_of(text));
    struct slice repaired = json_prose(json_of_valid(buf_slice(&quoted)), &arena);
    struct json_object *value = json_object_new_string_len(repaired.p, (int)repaired.n);
    arena_free(&arena);
    buf_free(&quoted);
    return value;
}

void json_tree_add_text(struct json_object *object, const char *key, const char *text)
{
    json_tree_add(object, key, text == NULL ? NULL : checked(text_new(text)));
}

void json_tree_add_decimal(struct json_object *object, const char *key, double value)
{
    char text[64];
    (void)snprintf(text, sizeof text, "%.2f", value);
    json_tree_add(object, key, checked(json_object_new_double_s(value, text)));
}

struct json_object *json_tree_add_array(struct json_object *object, const char *key)
{
    struct json_object *child = checked(json_object_new_array());
    json_tree_add(object, key, child);
    return child;
}

struct json_object *json_tree_append_object(struct json_object *array)
{
    struct json_object *child = json_tree_new();
    require_memory(json_object_array_add(array, child) == 0);
    return child;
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
