/* Checks the JSON of grants strictly, because a field that is ignored would widen one. */
#include "auth/grant_json.h"

#include "auth/jose.h"
#include "wire/json_tree.h"
#include "wire/utf8.h"

#include <ctype.h>
#include <json-c/json_object_iterator.h>

static const struct grant_kind {
    const char *name;
    const char *op_names[2];
    enum grant_op ops[2];
    bool narrowed_by[GRANT_FIELDS];
} kinds[] = {
    {"queue",
     {"produce", "consume"},
     {GRANT_PRODUCE, GRANT_CONSUME},
     {[GRANT_PARTITION] = true, [GRANT_GROUP] = true}},
    {"kv", {"read", "write"}, {GRANT_KV_READ, GRANT_KV_WRITE}, {[GRANT_KEY] = true}},
    {"timers",
     {"read", "write"},
     {GRANT_TIMERS_READ, GRANT_TIMERS_WRITE},
     {[GRANT_PARTITION] = true, [GRANT_KEY] = true}},
};

static const char *const field_names[GRANT_FIELDS] = {"name", "partition", "group", "key"};

static const struct grant_kind *kind_named(struct slice name)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (slice_is(name, kinds[i].name))
            return &kinds[i];
    return NULL;
}

static size_t array_length(json_object *value)
{
    return json_object_is_type(value, json_type_array) ? json_object_array_length(value) : 0;
}

static bool ops_read(json_object *object, const struct grant_kind *kind, unsigned *ops,
                     struct err *err)
{
    json_object *list = json_object_object_get(object, "ops");
    size_t count = array_length(list), known = 0;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < 2; k++)
            if (slice_is(jose_string(json_object_array_get_idx(list, i)), kind->op_names[k])) {
                *ops |= kind->ops[k];
                known++;
            }
    return (count > 0 && known == count) ||
           err_set(err, "ops must list %s, %s or both", kind->op_names[0], kind->op_names[1]);
}

static bool text_is_usable(struct slice text)
{
    return text.n > 0 && memchr(text.p, '\0', text.n) == NULL && utf8_valid(text);
}

struct grant_pattern grant_pattern_of(struct slice text)
{
    return text.n > 0 && text.p[text.n - 1] == '*'
               ? grant_prefix((struct slice){text.p, text.n - 1})
               : grant_name(text);
}

/* The first character that can end a sub in a prefix, or NUL. `text` starts with GRANT_SUB. */
static char template_separator(const char *text)
{
    text += strlen(GRANT_SUB);
    while (isalnum((unsigned char)*text) || (*text != '\0' && strchr("._-@+", *text) != NULL))
        text++;
    return *text;
}

/* `text` is the pattern from its GRANT_SUB on. */
static bool template_check(const char *text, bool is_prefix, const char *name, struct err *err)
{
    if (strstr(text + strlen(GRANT_SUB), GRANT_SUB) != NULL)
        return err_set(err, "%s may have " GRANT_SUB " only once", name);
    return !is_prefix || template_separator(text) != '\0' ||
           err_set(err,
                   "%s needs a separator, such as / or :, between " GRANT_SUB
                   " and *; otherwise d1 would match d10",
                   name);
}

static bool pattern_check_sub(struct grant_pattern pattern, struct slice sub, struct arena *arena,
                              struct err *err)
{
    const char *mark = strstr(arena_cstr(arena, pattern.text), GRANT_SUB);
    if (pattern.match != MATCH_PREFIX || mark == NULL ||
        memchr(sub.p, template_separator(mark), sub.n) == NULL)
        return true;
    return err_set(
        err,
        "sub cannot have \"%c\", because it ends the sub in the grant's \"%.*s*\"; use / "
        "there",
        template_separator(mark), SLICE_ARGS(pattern.text));
}

bool grant_check_sub(struct grant_layers layers, struct slice sub, struct arena *arena,
                     struct err *err)
{
    for (size_t l = 0; l < layers.count; l++)
        for (size_t g = 0; g < layers.list[l].count; g++) {
            const struct grant *grant = &layers.list[l].grants[g];
            for (size_t i = 0; grant->is_template && i < GRANT_FIELDS; i++)
                if (!pattern_check_sub(grant->patterns[i], sub, arena, err))
                    return false;
        }
    return true;
}

/* The first name in braces, such as {user}, with its braces; or empty. */
static struct slice placeholder_find(struct slice text)
{
    size_t start = text.n;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '}' && start + 1 < i)
            return (struct slice){text.p + start, i + 1 - start};
        if (text.p[i] == '{')
            start = i;
        else if (!isalnum((unsigned char)text.p[i]) && strchr("_-. ", text.p[i]) == NULL)
            start = text.n;
    }
    return (struct slice){0};
}

bool grant_check_literal(struct slice text, bool takes_sub, const char *name, struct err *err)
{
    if (text.n > 1 && memchr(text.p, '*', text.n - 1) != NULL)
        return err_set(err, "%s may have * only at its end", name);
    for (struct slice found; (found = placeholder_find(text)).n > 0;) {
        if (!takes_sub || !slice_is(found, GRANT_SUB))
            return err_set(err,
                           "%s has %.*s, which nothing replaces; the only placeholder is " GRANT_SUB
                           ", in a grant",
                           name, SLICE_ARGS(found));
        text = (struct slice){found.p + found.n, (size_t)(text.p + text.n - found.p) - found.n};
    }
    return true;
}

bool grant_check_literals(const struct grant_layer *layer, struct err *err)
{
    for (size_t g = 0; g < layer->count; g++)
        for (size_t i = 0; i < GRANT_FIELDS; i++)
            if (!grant_check_literal(layer->grants[g].patterns[i].text, true, field_names[i], err))
                return false;
    return true;
}

static bool pattern_read(json_object *value, const char *name, struct grant *grant,
                         enum grant_field field, struct arena *arena, struct err *err)
{
    struct slice text = jose_string(value);
    if (!text_is_usable(text) || text.n > GRANT_MAX_VALUE_BYTES)
        return err_set(err, "%s must be text of 1 to %d bytes", name, GRANT_MAX_VALUE_BYTES);
    struct grant_pattern pattern = grant_pattern_of(text);
    const char *stem = arena_cstr(arena, pattern.text), *sub = strstr(stem, GRANT_SUB);
    if (strchr(stem, '*') != NULL)
        return err_set(err, "%s may have * only at its end", name);
    grant->patterns[field] = (struct grant_pattern){pattern.match, slice_of(stem)};
    grant->is_template |= sub != NULL;
    return sub == NULL || template_check(sub, pattern.match == MATCH_PREFIX, name, err);
}

/* GRANT_FIELDS if this kind of grant has no such pattern. */
static enum grant_field field_named(const struct grant_kind *kind, const char *name)
{
    for (enum grant_field field = GRANT_NAME; field < GRANT_FIELDS; field++)
        if (kind->narrowed_by[field] && strcmp(name, field_names[field]) == 0)
            return field;
    return strcmp(name, kind->name) == 0 ? GRANT_NAME : GRANT_FIELDS;
}

static const struct grant_kind *kind_of(json_object *object)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (json_object_object_get_ex(object, kinds[i].name, NULL))
            return &kinds[i];
    return NULL;
}

bool grant_has_kind(json_object *object)
{
    return kind_of(object) != NULL;
}

bool grant_read(json_object *object, struct grant_layer *layer, struct arena *arena,
                struct err *err)
{
    const struct grant_kind *kind = kind_of(object);
    if (kind == NULL)
        return err_set(err, "a grant needs ops, and one of queue, kv and timers");
    struct grant *grant = grant_add(layer, 0, arena);
    struct json_object_iterator end = json_object_iter_end(object);
    for (struct json_object_iterator it = json_object_iter_begin(object);
         !json_object_iter_equal(&it, &end); json_object_iter_next(&it)) {
        const char *name = json_object_iter_peek_name(&it);
        enum grant_field field = field_named(kind, name);
        if (strcmp(name, "ops") == 0)
            continue;
        if (field == GRANT_FIELDS)
            return err_set(err, "a grant with %s has no field \"%.64s\"", kind->name, name);
        if (!pattern_read(json_object_iter_peek_value(&it), name, grant, field, arena, err))
            return false;
    }
    return ops_read(object, kind, &grant->ops, err);
}

bool grant_read_list(json_object *list, const char *name, size_t max, struct grant_layer *layer,
                     struct arena *arena, struct err *err)
{
    if (!json_object_is_type(list, json_type_array) || array_length(list) > max)
        return err_set(err, "%s must be an array of at most %zu grants", name, max);
    for (size_t i = 0; i < array_length(list); i++)
        if (!grant_read(json_object_array_get_idx(list, i), layer, arena, err))
            return err_prefix(err, "%s[%zu]", name, i);
    return true;
}

bool grant_read_marked(json_object *value, struct arena *arena, struct grant_pattern *out)
{
    struct slice text = jose_string(value);
    if (slice_is(text, "*")) {
        *out = grant_all();
        return true;
    }
    if (!text_is_usable(text) || (*text.p != '=' && *text.p != '^'))
        return false;
    struct slice stem = slice_of(arena_cstr(arena, (struct slice){text.p + 1, text.n - 1}));
    *out = *text.p == '=' ? grant_name(stem) : grant_prefix(stem);
    return true;
}

json_object *grant_new_marked(struct grant_pattern pattern)
{
    struct buf text = {0};
    buf_putc(&text, pattern.match == MATCH_NAME ? '=' : '^');
    buf_put_slice(&text, pattern.text);
    json_object *marked = json_object_new_string_len(text.p, (int)text.n);
    buf_free(&text);
    return marked;
}

static bool header_grant_read(json_object *object, struct grant_layer *layer, struct arena *arena,
                              struct err *err)
{
    const struct grant_kind *kind = kind_named(jose_member(object, "kind"));
    if (kind == NULL || json_object_object_length(object) != GRANT_FIELDS + 2)
        return err_set(err, "a grant has exactly kind (queue, kv or timers), name, partition, "
                            "group, key and ops");
    struct grant *grant = grant_add(layer, 0, arena);
    for (size_t i = 0; i < GRANT_FIELDS; i++)
        if (!grant_read_marked(json_object_object_get(object, field_names[i]), arena,
                               &grant->patterns[i]))
            return err_set(err, "%s must be *, =NAME or ^PREFIX", field_names[i]);
    return ops_read(object, kind, &grant->ops, err);
}

static bool header_read(json_object *header, struct grant_layers *layers, struct arena *arena,
                        struct err *err)
{
    json_object *list = json_object_object_get(header, "layers");
    json_object *version = json_object_object_get(header, "v");
    if (array_length(list) == 0 || json_object_object_length(header) != 2 ||
        !json_object_is_type(version, json_type_double) || json_object_get_double(version) != 1)
        return err_set(err, "expected {\"v\":1,\"layers\":[[GRANT,...],...]}");
    for (size_t l = 0; l < array_length(list); l++) {
        json_object *grants = json_object_array_get_idx(list, l);
        if (!json_object_is_type(grants, json_type_array))
            return err_set(err, "layers[%zu] must be an array of grants", l);
        struct grant_layer *layer = grant_layers_add(layers, GRANTS_FROM_HEADER, arena);
        for (size_t g = 0; g < array_length(grants); g++)
            if (!header_grant_read(json_object_array_get_idx(grants, g), layer, arena, err))
                return err_prefix(err, "layers[%zu][%zu]", l, g);
    }
    return true;
}

bool grant_read_header(struct slice text, struct grant_layers *layers, struct arena *arena,
                       struct err *err)
{
    json_object *header = jose_parse(text);
    bool is_read = header_read(header, layers, arena, err);
    json_object_put(header);
    return is_read;
}

static json_object *pattern_new_text(struct grant_pattern pattern)
{
    struct buf text = {0};
    buf_put_slice(&text, pattern.text);
    if (pattern.match == MATCH_PREFIX)
        buf_putc(&text, '*');
    json_object *value = json_object_new_string_len(text.n > 0 ? text.p : "", (int)text.n);
    buf_free(&text);
    return value;
}

static json_object *grant_new_of_kind(const struct grant *grant, const struct grant_kind *kind)
{
    json_object *object = json_tree_new();
    json_tree_add(object, kind->name, pattern_new_text(grant->patterns[GRANT_NAME]));
    for (size_t i = 0; i < GRANT_FIELDS; i++)
        if (kind->narrowed_by[i] && !grant_is_all(grant->patterns[i]))
            json_tree_add(object, field_names[i], pattern_new_text(grant->patterns[i]));
    json_object *ops = json_tree_add_array(object, "ops");
    for (size_t k = 0; k < 2; k++)
        if ((grant->ops & kind->ops[k]) != 0)
            json_object_array_add(ops, json_object_new_string(kind->op_names[k]));
    if ((grant->ops & GRANT_MANAGE) != 0 && kind->ops[0] == GRANT_PRODUCE)
        json_object_array_add(ops, json_object_new_string("manage"));
    return object;
}

json_object *grant_new_list(const struct grant_layer *layer)
{
    json_object *list = json_object_new_array();
    for (size_t g = 0; g < layer->count; g++)
        for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
            if ((layer->grants[g].ops & (kinds[k].ops[0] | kinds[k].ops[1])) != 0)
                json_object_array_add(list, grant_new_of_kind(&layer->grants[g], &kinds[k]));
    return list;
}
