/* Scopes and stored names. sql/functions/tenants/ reads the same formats. */
#include "worker/core/scope.h"

#include "base/clock.h"
#include "log/txn_hash.h"
#include "wire/json_write.h"
#include "worker/core/worker.h"

/* A stored name is "<tenant>/<name><spaces>". These sizes are part of the stored format. */
enum { STORED_PREFIX = UUID_TEXT_SIZE + 1, STORED_PADDING = 476 };
static_assert(STORED_PREFIX + STORED_PADDING == NAME_MAX_BYTES + 1,
              "its length alone must tell a tenant's name from the default tenant's");

struct scope {
    struct request *r;
    struct arena *arena;
    struct slice text; /* begins with the tenant's UUID */
    struct uuid tenant;
    bool default_tenant;
    struct grant_layers layers;
    bool obeys_grants, judges_ids;
    struct slice last_stored; /* reused, because the items of a batch mostly name one queue */
};

const struct uuid scope_default_tenant = {.bytes = {[15] = 1}};

/* SQL gets the queues of one layer, in the form of a queues claim. Returns whether that list says
 * all that the layer says about queues. */
static bool scope_write_queues(const struct grant_layer *layer, bool obeys_grants, struct buf *out)
{
    unsigned counted = obeys_grants ? GRANTS_OF_QUEUES_CLAIM : GRANT_MANAGE;
    struct buf name = {0};
    bool is_exact = true, is_first = true;
    buf_putc(out, '[');
    for (size_t i = 0; i < layer->count; i++) {
        const struct grant *grant = &layer->grants[i];
        if ((grant->ops & counted) == 0 || grant->is_template)
            continue;
        is_exact &= (grant->ops & GRANT_MANAGE) != 0;
        buf_clear(&name);
        buf_put_slice(&name, grant->patterns[GRANT_NAME].text);
        if (grant->patterns[GRANT_NAME].match == MATCH_PREFIX)
            buf_putc(&name, '*');
        if (!is_first)
            buf_putc(out, ',');
        json_write_string(out, buf_slice(&name));
        is_first = false;
    }
    buf_putc(out, ']');
    buf_free(&name);
    return is_exact;
}

void scope_attach(struct request *r, const struct uuid *tenant, struct grant_layers layers,
                  bool obeys_grants)
{
    char id[UUID_TEXT_SIZE];
    struct buf text = {0};
    uuid_format(tenant, id);
    buf_put(&text, id, sizeof id);
    bool is_exact = layers.count == 0 || scope_write_queues(layers.list, obeys_grants, &text);
    struct arena *arena = request_arena(r);
    struct scope *scope = arena_alloc(arena, sizeof *scope);
    *scope = (struct scope){.r = r,
                            .arena = arena,
                            .text = arena_copy(arena, buf_slice(&text)),
                            .tenant = *tenant,
                            .default_tenant = uuid_equal(tenant, &scope_default_tenant),
                            .layers = layers,
                            .obeys_grants = obeys_grants,
                            .judges_ids = !is_exact || layers.count > 1};
    buf_free(&text);
    request_set_scope(r, scope);
}

/* JSON has no raw line break, so one separates the two lists. */
void scope_mark_consumer(struct scope *scope, struct slice groups)
{
    struct buf text = {0};
    buf_put_slice(&text, scope->text);
    buf_putc(&text, '\n');
    buf_put_slice(&text, groups);
    scope->text = arena_copy(scope->arena, buf_slice(&text));
    buf_free(&text);
}

struct scope *scope_of(const struct request *r)
{
    return request_scope(r);
}

const struct uuid *scope_tenant(const struct scope *scope)
{
    return scope != NULL ? &scope->tenant : &scope_default_tenant;
}

bool scope_is_confined(const struct scope *scope)
{
    return scope != NULL && scope->layers.count > 0;
}

struct grant_layers scope_layers(const struct scope *scope)
{
    return scope != NULL ? scope->layers : (struct grant_layers){0};
}

bool scope_judges_ids(const struct scope *scope)
{
    return scope != NULL && scope->judges_ids;
}

int64_t scope_limit_wait_ms(const struct request *r, int64_t wait_ms)
{
    const struct caller *caller = scope_caller(r);
    if (!caller->is_minted)
        return wait_ms;
    double left_ms = (caller->expires * 1000) - ((double)clock_wall_us() / 1000);
    if (left_ms >= (double)wait_ms)
        return wait_ms;
    return left_ms > 0 ? (int64_t)left_ms + 1 : 0;
}

struct slice scope_text(const struct scope *scope)
{
    return scope != NULL ? scope->text : (struct slice){0};
}

/* What a need comes to on the request's route. */
static struct grant_need scope_need(const struct scope *scope, struct grant_need need)
{
    return scope->obeys_grants ? need : (struct grant_need){.op = GRANT_MANAGE, .name = need.name};
}

bool scope_allows(const struct scope *scope, struct grant_need need)
{
    if (!scope_is_confined(scope))
        return true;
    need = scope_need(scope, need);
    return grant_objector(scope->layers, &need) == NULL;
}

int scope_check(struct scope *scope, struct grant_need need, const char *field, struct err *err)
{
    if (!scope_is_confined(scope))
        return 0;
    need = scope_need(scope, need);
    const struct grant_layer *objector = grant_objector(scope->layers, &need);
    if (objector == NULL)
        return 0;
    grant_explain(objector, &need, field, err);
    request_set_code(scope->r, SCOPE_DENIED);
    return NAME_FORBIDDEN;
}

struct slice scope_allowed_values(const struct scope *scope, struct grant_need need,
                                  enum grant_field field)
{
    if (!scope_is_confined(scope))
        return (struct slice){0};
    struct grant_patterns allowed = grant_allowed_values(scope->layers, need, field, scope->arena);
    for (size_t i = 0; i < allowed.count; i++)
        if (grant_is_all(allowed.list[i]))
            return (struct slice){0};
    struct buf json = {0}, marked = {0};
    buf_putc(&json, '[');
    for (size_t i = 0; i < allowed.count; i++) {
        buf_clear(&marked);
        buf_putc(&marked, allowed.list[i].match == MATCH_PREFIX ? '^' : '=');
        buf_put_slice(&marked, allowed.list[i].text);
        if (i > 0)
            buf_putc(&json, ',');
        json_write_string(&json, buf_slice(&marked));
    }
    buf_putc(&json, ']');
    struct slice values = arena_copy(scope->arena, buf_slice(&json));
    buf_free(&marked);
    buf_free(&json);
    return values;
}

static int scope_admit(struct scope *scope, struct grant_need need, const char *field,
                       struct slice *name, struct err *err)
{
    if (scope == NULL)
        return 0;
    need.name = grant_name(*name);
    int status = scope_check(scope, need, field, err);
    if (status == 0)
        *name = scope_stored_name(scope, *name);
    return status;
}

static const struct grant_need to_manage = {.op = GRANT_MANAGE};

int scope_queue(struct scope *scope, const char *field, struct slice *name, struct err *err)
{
    int status = name_check(field, *name, err);
    return status != 0 ? status : scope_admit(scope, to_manage, field, name, err);
}

int scope_queue_for(struct scope *scope, struct grant_need need, struct slice *name,
                    struct err *err)
{
    int status = name_check("queue", *name, err);
    return status != 0 ? status : scope_admit(scope, need, "queue", name, err);
}

int scope_queue_or_empty(struct scope *scope, struct slice *name, struct err *err)
{
    return name->n == 0 ? scope_admit(scope, to_manage, "queue", name, err)
                        : scope_queue(scope, "queue", name, err);
}

int scope_field(struct scope *scope, const char *field, struct slice *name, struct err *err)
{
    return strcmp(field, "queue") == 0 ? scope_queue(scope, field, name, err)
                                       : name_check(field, *name, err);
}

void scope_use_arena(struct scope *scope, struct arena *arena)
{
    if (scope == NULL)
        return;
    scope->arena = arena;
    scope->last_stored = (struct slice){0};
}

struct slice scope_stored_name(struct scope *scope, struct slice name)
{
    if (scope == NULL || scope->default_tenant)
        return name;
    if (scope->last_stored.n > 0 && slice_equal(scope_plain_name(scope->last_stored), name))
        return scope->last_stored;
    size_t size = STORED_PREFIX + name.n + STORED_PADDING;
    char *stored = arena_alloc(scope->arena, size);
    memcpy(stored, scope->text.p, UUID_TEXT_SIZE);
    stored[UUID_TEXT_SIZE] = '/';
    if (name.n > 0)
        memcpy(stored + STORED_PREFIX, name.p, name.n);
    memset(stored + STORED_PREFIX + name.n, ' ', STORED_PADDING);
    scope->last_stored = (struct slice){stored, size};
    return scope->last_stored;
}

struct slice scope_plain_name(struct slice stored)
{
    if (stored.n <= NAME_MAX_BYTES)
        return stored;
    return (struct slice){stored.p + STORED_PREFIX, stored.n - STORED_PREFIX - STORED_PADDING};
}

struct uuid scope_registry_key(struct slice text, const struct uuid *partition_id)
{
    struct uuid key = *partition_id;
    if (text.n == 0)
        return key;
    struct txn_hash digest = txn_hash_of(text);
    for (size_t i = 0; i < sizeof key.bytes; i++)
        key.bytes[i] ^= digest.bytes[i];
    return key;
}

const struct caller *scope_caller(const struct request *r)
{
    static const struct caller without_authentication = {.roles = ROLE_ADMIN | ROLE_OPERATOR};
    const struct caller *caller = request_identity(r);
    return caller != NULL ? caller : &without_authentication;
}

struct slice scope_subject(const struct request *r)
{
    struct slice user = request_head(r)->user;
    return user.n > 0 ? user : scope_caller(r)->subject;
}
