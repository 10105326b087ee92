/* Builds layers of grants, and compares them with what a request needs. */
#include "auth/grant.h"

#include "base/buf.h"

struct grant_layer *grant_layers_add(struct grant_layers *layers, enum grant_source source,
                                     struct arena *arena)
{
    layers->list = arena_grow(arena, layers->list, layers->count, sizeof *layers->list);
    layers->list[layers->count] = (struct grant_layer){.source = source};
    return &layers->list[layers->count++];
}

struct grant *grant_add(struct grant_layer *layer, unsigned ops, struct arena *arena)
{
    layer->grants = arena_grow(arena, layer->grants, layer->count, sizeof *layer->grants);
    struct grant *grant = &layer->grants[layer->count++];
    *grant = (struct grant){.ops = ops};
    for (size_t i = 0; i < GRANT_FIELDS; i++)
        grant->patterns[i] = grant_all();
    return grant;
}

static struct slice text_copy(struct slice text, struct slice sub, struct arena *arena)
{
    const char *mark = sub.n > 0 ? memmem(text.p, text.n, GRANT_SUB, strlen(GRANT_SUB)) : NULL;
    if (mark == NULL)
        return text.n > 0 ? arena_copy(arena, text) : SLICE_LITERAL("");
    const char *rest = mark + strlen(GRANT_SUB);
    struct buf filled = {0};
    buf_put(&filled, text.p, (size_t)(mark - text.p));
    buf_put_slice(&filled, sub);
    buf_put(&filled, rest, (size_t)(text.p + text.n - rest));
    struct slice copy = arena_copy(arena, buf_slice(&filled));
    buf_free(&filled);
    return copy;
}

void grant_layers_append(struct grant_layers *to, struct grant_layers from, struct slice sub,
                         struct arena *arena)
{
    for (size_t l = 0; l < from.count; l++) {
        struct grant_layer *layer = grant_layers_add(to, from.list[l].source, arena);
        layer->count = from.list[l].count;
        layer->grants = arena_zarray(arena, layer->count, sizeof *layer->grants);
        for (size_t g = 0; g < layer->count; g++) {
            struct grant *grant = &layer->grants[g];
            *grant = from.list[l].grants[g];
            struct slice filling = grant->is_template ? sub : (struct slice){0};
            for (size_t i = 0; i < GRANT_FIELDS; i++)
                grant->patterns[i].text = text_copy(grant->patterns[i].text, filling, arena);
            grant->is_template &= sub.n == 0;
        }
    }
}

static bool pattern_covers(struct grant_pattern granted, struct grant_pattern needed)
{
    if (needed.match == MATCH_IRRELEVANT)
        return true;
    if (granted.match == MATCH_NAME)
        return needed.match == MATCH_NAME && slice_equal(granted.text, needed.text);
    return needed.text.n >= granted.text.n &&
           slice_equal(granted.text, (struct slice){needed.text.p, granted.text.n});
}

static bool grant_allows(const struct grant *grant, const struct grant_need *need)
{
    const struct grant_pattern *granted = grant->patterns;
    return (grant->ops & need->op) != 0 && !grant->is_template &&
           pattern_covers(granted[GRANT_NAME], need->name) &&
           pattern_covers(granted[GRANT_PARTITION], need->partition) &&
           pattern_covers(granted[GRANT_GROUP], need->group) &&
           pattern_covers(granted[GRANT_KEY], need->key);
}

static bool layer_allows(const struct grant_layer *layer, const struct grant_need *need)
{
    for (size_t i = 0; i < layer->count; i++)
        if (grant_allows(&layer->grants[i], need))
            return true;
    return false;
}

const struct grant_layer *grant_objector(struct grant_layers layers, const struct grant_need *need)
{
    for (size_t i = 0; i < layers.count; i++)
        if (!layer_allows(&layers.list[i], need))
            return &layers.list[i];
    return NULL;
}

/* Of two patterns that overlap, one covers the other. So the result is made of granted patterns. */
struct grant_patterns grant_allowed_values(struct grant_layers layers, struct grant_need need,
                                           enum grant_field field, struct arena *arena)
{
    struct grant_pattern *const needed[GRANT_FIELDS] = {[GRANT_NAME] = &need.name,
                                                        [GRANT_PARTITION] = &need.partition,
                                                        [GRANT_GROUP] = &need.group,
                                                        [GRANT_KEY] = &need.key};
    struct grant_patterns allowed = {0};
    for (size_t l = 0; l < layers.count; l++) {
        for (size_t g = 0; g < layers.list[l].count; g++) {
            const struct grant *grant = &layers.list[l].grants[g];
            *needed[field] = grant->patterns[field];
            if (!grant_allows(grant, &need) || grant_objector(layers, &need) != NULL)
                continue;
            allowed.list = arena_grow(arena, allowed.list, allowed.count, sizeof *allowed.list);
            allowed.list[allowed.count++] = grant->patterns[field];
        }
    }
    return allowed;
}

/* Narrows *grant to what `other` allows too. False: they have nothing in common. */
static bool grant_narrow(struct grant *grant, const struct grant *other)
{
    grant->ops &= other->ops;
    for (size_t i = 0; i < GRANT_FIELDS; i++) {
        if (pattern_covers(grant->patterns[i], other->patterns[i]))
            grant->patterns[i] = other->patterns[i];
        else if (!pattern_covers(other->patterns[i], grant->patterns[i]))
            return false;
    }
    return grant->ops != 0 && !other->is_template;
}

struct grant_layer grant_layers_intersect(struct grant_layers layers, size_t max,
                                          struct arena *arena)
{
    struct grant_layer common = {0};
    (void)grant_add(&common, GRANTS_OF_QUEUES_CLAIM | GRANTS_OF_KV, arena);
    for (size_t l = 0; l < layers.count; l++) {
        struct grant_layer narrowed = {0};
        for (size_t c = 0; c < common.count; c++) {
            for (size_t g = 0; g < layers.list[l].count && narrowed.count < max; g++) {
                struct grant grant = common.grants[c];
                if (grant_narrow(&grant, &layers.list[l].grants[g]))
                    *grant_add(&narrowed, 0, arena) = grant;
            }
        }
        common = narrowed;
    }
    return common;
}

bool grant_layers_manage(struct grant_layers layers)
{
    for (size_t i = 0; i < layers.count; i++)
        if (layers.list[i].source != GRANTS_FROM_QUEUES &&
            !layer_allows(&layers.list[i], &(struct grant_need){.op = GRANT_MANAGE}))
            return false;
    return true;
}

static bool layer_has_template(const struct grant_layer *layer)
{
    for (size_t i = 0; i < layer->count; i++)
        if (layer->grants[i].is_template)
            return true;
    return false;
}

bool grant_layers_have_template(struct grant_layers layers)
{
    for (size_t l = 0; l < layers.count; l++)
        if (layer_has_template(&layers.list[l]))
            return true;
    return false;
}

const char *grant_source_name(enum grant_source source)
{
    static const char *const names[] = {[GRANTS_FROM_QUEUES] = "the token's queues claim",
                                        [GRANTS_FROM_TOKEN] = "the token's grants",
                                        [GRANTS_FROM_HEADER] = "the grants of X-Queen-Scope"};
    return names[source];
}

static const char *op_phrase(enum grant_op op)
{
    switch (op) {
    case GRANT_PRODUCE:
        return "produce";
    case GRANT_CONSUME:
        return "consume";
    case GRANT_KV_READ:
    case GRANT_KV_WRITE:
        return op == GRANT_KV_READ ? "kv read" : "kv write";
    case GRANT_TIMERS_READ:
    case GRANT_TIMERS_WRITE:
        return op == GRANT_TIMERS_READ ? "timers read" : "timers write";
    default:
        return "this route";
    }
}

static void pattern_describe(const char *noun, struct grant_pattern needed, struct buf *out)
{
    if (grant_is_all(needed))
        buf_printf(out, ", all %ss", noun);
    else if (needed.match != MATCH_IRRELEVANT)
        buf_printf(out, ", %s \"%.*s%s\"", noun, SLICE_ARGS(needed.text),
                   needed.match == MATCH_PREFIX ? "*" : "");
}

void grant_explain(const struct grant_layer *objector, const struct grant_need *need,
                   const char *field, struct err *err)
{
    const char *source = grant_source_name(objector->source);
    if (objector->source == GRANTS_FROM_QUEUES) {
        (void)err_set(err, "%s does not cover %s \"%.*s\"", source, field,
                      SLICE_ARGS(need->name.text));
        return;
    }
    struct buf text = {0};
    pattern_describe("partition", need->partition, &text);
    pattern_describe("group", need->group, &text);
    pattern_describe("key", need->key, &text);
    if (layer_has_template(objector))
        BUF_PUT_LITERAL(&text, "; a grant with " GRANT_SUB " applies only to minted tokens");
    (void)err_set(err, "%s do not allow %s for %s \"%.*s\"%.*s", source, op_phrase(need->op), field,
                  SLICE_ARGS(need->name.text), SLICE_WHOLE(buf_slice(&text)));
    buf_free(&text);
}
