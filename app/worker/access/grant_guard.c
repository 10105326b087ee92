/* A route is refused to a request with grants, unless its row says that it obeys them. */
#include "worker/access/grant_guard.h"

#include "auth/grant_json.h"
#include "wire/json_field.h"
#include "worker/call/admin.h"

static bool layers_add_header(const struct route_call *c, struct grant_layers *layers)
{
    struct arena *arena = request_arena(c->r);
    struct err err;
    *layers = (struct grant_layers){0};
    grant_layers_append(layers, c->caller->grants, (struct slice){0}, arena);
    if (grant_read_header(request_head(c->r)->scope, layers, arena, &err))
        return true;
    (void)err_prefix(&err, "X-Queen-Scope cannot be read");
    admin_answer_coded(c->r, 403, "scope_invalid", err.text);
    return false;
}

/* Whether the body has only `queue` and `where`. */
static bool body_sets_filter(struct request *r, struct slice *queue)
{
    struct json_value body, name, where, others;
    const struct json_field fields[] = {{"queue", &name}, {"where", &where}};
    if (!json_validate(request_body(r), &body, NULL))
        return false;
    struct json_iter it = {body.raw.p, body.raw.p + body.raw.n};
    return json_next_match(&it, JSON_FIELDS(fields), &others, NULL) && others.type == JSON_ABSENT &&
           json_present(where) && json_string(name, request_arena(r), queue, NULL);
}

/* Setting a filter is part of consuming. The handler then runs as for a claim of that one queue. */
static void layers_admit_filter(const struct route_call *c, struct grant_layers *layers)
{
    struct arena *arena = request_arena(c->r);
    struct slice queue;
    if (!body_sets_filter(c->r, &queue))
        return;
    struct grant_need need = {.op = GRANT_CONSUME,
                              .name = grant_name(queue),
                              .partition = grant_all(),
                              .group = grant_name(c->names[0])};
    if (grant_objector(*layers, &need) != NULL || memchr(queue.p, '\0', queue.n) != NULL)
        return;
    *layers = (struct grant_layers){0};
    struct grant_layer *layer = grant_layers_add(layers, GRANTS_FROM_QUEUES, arena);
    grant_add(layer, GRANTS_OF_QUEUES_CLAIM, arena)->patterns[GRANT_NAME] = need.name;
}

static bool refuse_route(const struct route_call *c, struct grant_layers layers)
{
    const char *path = request_route(c->r).path;
    enum grant_source source = layers.list[layers.count - 1].source;
    struct err err;
    if (source == GRANTS_FROM_QUEUES)
        (void)err_set(&err, "this route is not available to a token with a queues claim");
    else
        (void)err_set(&err, "%s do not cover this route", grant_source_name(source));
    /* Queen MQ has another code for this one case. */
    bool configures = c->caller->is_minted && path != NULL && strcmp(path, "api/v1/configure") == 0;
    admin_answer_coded(c->r, 403, configures ? "forbidden" : SCOPE_DENIED, err.text);
    return false;
}

bool grant_guard_admit(const struct route_call *c, enum reach reach, struct grant_layers *layers)
{
    bool has_header = request_head(c->r)->scope.n > 0;
    *layers = c->caller->grants;
    if (has_header && !layers_add_header(c, layers))
        return false;
    if (layers->count == 0 || reach == BY_GRANT || (reach == FOR_ANYONE && !has_header))
        return true;
    if (reach == BY_QUEUE_OR_FILTER)
        layers_admit_filter(c, layers);
    bool obeys_claim = reach == BY_QUEUE || reach == BY_QUEUE_OR_FILTER || reach == NO_DATA;
    return (obeys_claim && grant_layers_manage(*layers)) || refuse_route(c, *layers);
}
