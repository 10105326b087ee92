/* Turns the text of --grant into a grant's JSON, and checks that as a worker would. */
#include "ctl/mint_grant.h"

#include "auth/grant_json.h"
#include "auth/jose.h"
#include "ctl/remote/typing.h"
#include "wire/json_tree.h"

/* An item without a name is an operation, so that "ops=read,write" has two. */
static bool item_add(json_object *grant, struct slice item, struct arena *arena, struct err *err)
{
    const char *equals = memchr(item.p, '=', item.n), *name = "ops";
    if (equals != NULL) {
        name = arena_cstr(arena, slice_trim((struct slice){item.p, (size_t)(equals - item.p)}));
        item = (struct slice){equals + 1, (size_t)(item.p + item.n - equals - 1)};
    }
    const char *value = arena_cstr(arena, slice_trim(item));
    if (strcmp(name, "ops") == 0) {
        json_object_array_add(json_object_object_get(grant, name), json_object_new_string(value));
        return true;
    }
    if (json_object_object_get_ex(grant, name, NULL))
        return err_set(err, "%s stands twice; give each grant its own --grant", name);
    typing_check_name("--grant", value);
    json_tree_add(grant, name, json_object_new_string(value));
    return true;
}

static bool items_add(json_object *grant, const char *text, struct arena *arena, struct err *err)
{
    (void)json_tree_add_array(grant, "ops");
    for (;;) {
        size_t length = strcspn(text, ",");
        if (!item_add(grant, (struct slice){text, length}, arena, err))
            return false;
        if (text[length] == '\0')
            return true;
        text += length + 1;
    }
}

json_object *mint_grant_parse(const char *text, struct err *err)
{
    struct arena arena = {0};
    bool is_json = *text == '{';
    json_object *grant = is_json ? jose_parse(slice_of(text)) : json_tree_new();
    struct grant_layer layer = {0};
    bool is_valid = (is_json || items_add(grant, text, &arena, err)) &&
                    grant_read(grant, &layer, &arena, err) && grant_check_literals(&layer, err);
    arena_free(&arena);
    if (is_valid)
        return grant;
    json_object_put(grant);
    (void)err_prefix(err, "--grant takes a form like queue=orders,group=billing,ops=consume");
    return NULL;
}
