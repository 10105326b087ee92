/* Searches the query, the body and its options for a reader's condition. */
#include "worker/control/reader_strays.h"

#include "where/where.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/stray.h"
#include "wire/uri.h"
#include "worker/core/payload.h"

/* Further strays are not parsed, so they count as invalid. The first of them decides. */
enum { PARSED_MAX = 8 };

struct list {
    struct arena *arena;
    struct buf json;
    size_t count;
};

/* For a parameter, `value` is absent. */
static bool condition_parse(struct arena *arena, struct json_value value, struct slice text,
                            struct where *where)
{
    struct err err;
    struct input *input = input_current();
    input_set_current(NULL); /* it may be no condition at all, so it draws no warnings */
    bool valid = json_present(value) ? where_parse(value, arena, where, &err)
                                     : where_parse_text(text, arena, where, &err);
    input_set_current(input);
    return valid;
}

static void list_consider(struct list *list, struct slice name, struct json_value value,
                          struct slice text)
{
    struct where where = {0};
    if (list->count > PARSED_MAX || !stray_fits(STRAY_WHERE, name, text))
        return;
    buf_printf(&list->json, "%s{\"name\":\"%.*s\",\"where\":", list->count > 0 ? "," : "",
               INPUT_QUOTE(name)); /* a name that fits needs no escapes */
    if (list->count++ < PARSED_MAX && condition_parse(list->arena, value, text, &where)) {
        struct buf written = {0};
        where_write(&where, &written);
        json_write_string(&list->json, buf_slice(&written));
        buf_free(&written);
    } else {
        BUF_PUT_LITERAL(&list->json, "null");
    }
    buf_putc(&list->json, '}');
}

static void list_search_object(struct list *list, struct json_value object, bool holds_options)
{
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, list->arena);
        if (!holds_options || !slice_is(name, "where"))
            list_consider(list, name, value, json_prose(value, list->arena));
    }
}

static void list_search_query(struct list *list, struct slice query)
{
    struct slice name, text;
    for (const char *p = query.p; uri_pair(&p, query.p + query.n, &name, &text);) {
        (void)!uri_decode(text, true, list->arena, &text); /* malformed text stays as it is */
        if (uri_decode(name, true, list->arena, &name))
            list_consider(list, name, (struct json_value){0}, text);
    }
}

struct slice reader_strays_list(struct request *r)
{
    struct list list = {.arena = request_arena(r)};
    struct json_value body, options;
    buf_putc(&list.json, '[');
    list_search_query(&list, input_current()->query);
    if (json_field_document(request_body(r), &body, NULL) &&
        json_field_peek(body, &(struct json_field){"options", &options}, 1, NULL)) {
        list_search_object(&list, body, options.type != JSON_OBJECT);
        if (options.type == JSON_OBJECT)
            list_search_object(&list, options, true);
    }
    buf_putc(&list.json, ']');
    return payload_keep(list.arena, &list.json);
}
