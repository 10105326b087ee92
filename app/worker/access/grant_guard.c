/* A route is refused to a request with grants, unless its row says that it obeys them. */
#include "worker/access/grant_guard.h"

#include "auth/grant_json.h"
#include "wire/input.h"
#include "wire/json_field.h"
#include "wire/uri.h"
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
    struct json_iter it = json_at(body);
    return json_next_match(&it, JSON_FIELDS(fields), &others, NULL) && others.type == JSON_ABSENT &&
           where.type != JSON_ABSENT && json_string(name, request_arena(r), queue, NULL);
}

static struct grant_layers layers_of_claim(struct slice queue, struct arena *arena)
{
    struct grant_layers layers = {0};
    struct grant_layer *layer = grant_layers_add(&layers, GRANTS_FROM_QUEUES, arena);
    grant_add(layer, GRANTS_OF_QUEUES_CLAIM, arena)->patterns[GRANT_NAME] = grant_name(queue);
    return layers;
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
    *layers = layers_of_claim(queue, arena);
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
    bool obeys_claim = reach == BY_QUEUE || reach == BY_QUEUE_OR_FILTER ||
                       reach == BY_QUEUE_FOR_WORKER || reach == NO_DATA;
    return (obeys_claim && grant_layers_manage(*layers)) || refuse_route(c, *layers);
}

/* The first of the query's parameters that has a value. The handler refuses an unreadable one. */
static struct slice query_value(const char *const *names)
{
    const struct input *input = input_current();
    struct slice value = {0};
    struct err err;
    for (; value.n == 0 && *names != NULL; names++)
        (void)uri_param_text(input->query, *names, input->arena, &value, &err);
    return value;
}

/* For a caller that does not manage the queue. */
static bool admit_as_consumer(struct request *r, struct slice queue,
                              const char *const *group_parameters)
{
    struct scope *scope = scope_of(r);
    struct grant_need need = {
        .op = GRANT_CONSUME, .name = grant_name(queue), .partition = grant_all()};
    if (group_parameters != NULL) {
        struct slice group = query_value(group_parameters);
        need.group = group.n > 0 ? grant_name(group) : grant_all();
    }
    struct err err;
    int status = name_check("queue", queue, &err);
    if (status == 0)
        status = scope_check(scope, need, "queue", &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return false;
    }
    struct slice groups = scope_allowed_values(scope, need, GRANT_GROUP);
    scope_attach(r, scope_tenant(scope), layers_of_claim(queue, request_arena(r)), false);
    scope_mark_consumer(scope_of(r), groups);
    return true;
}

bool grant_guard_admit_consumer(const struct route_call *c, const char *const *group_parameters)
{
    struct scope *scope = scope_of(c->r);
    if (!scope_is_confined(scope))
        return true;
    struct grant_layers layers = scope_layers(scope);
    struct slice queue = c->names[0].p != NULL ? c->names[0] : query_value(QUERY_NAMES("queue"));
    struct grant_need need = {.op = GRANT_MANAGE, .name = grant_name(queue)};
    if (queue.n == 0 && !grant_layers_manage(layers))
        return refuse_route(c, layers);
    if (queue.n > 0 && grant_objector(layers, &need) != NULL)
        return admit_as_consumer(c->r, queue, group_parameters);
    scope_attach(c->r, scope_tenant(scope), layers, false);
    return true;
}
