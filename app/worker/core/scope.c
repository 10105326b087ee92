/* Scopes and stored names. sql/functions/tenants/ reads the same formats. */
#include "worker/core/scope.h"

#include "log/txn_hash.h"
#include "wire/json_write.h"
#include "worker/core/worker.h"

/* A stored name is "<tenant>/<name><spaces>". These sizes are part of the stored format. */
enum { STORED_PREFIX = UUID_TEXT_SIZE + 1, STORED_PADDING = 476 };
static_assert(STORED_PREFIX + STORED_PADDING == NAME_MAX_BYTES + 1,
              "its length alone must tell a tenant's name from the default tenant's");

struct scope {
    struct arena *arena;
    struct slice text; /* begins with the tenant's UUID */
    struct uuid tenant;
    bool default_tenant;
    const struct caller *caller;
    struct slice last_stored; /* reused, because the items of a batch mostly name one queue */
};

const struct uuid scope_default_tenant = {.bytes = {[15] = 1}};

void scope_attach(struct request *r, const struct uuid *tenant, const struct caller *caller)
{
    char id[UUID_TEXT_SIZE];
    struct buf text = {0};
    uuid_format(tenant, id);
    buf_put(&text, id, sizeof id);
    if (caller->confined) {
        buf_putc(&text, '[');
        for (size_t i = 0; i < caller->queue_count; i++) {
            if (i > 0)
                buf_putc(&text, ',');
            json_write_string(&text, caller->queues[i]);
        }
        buf_putc(&text, ']');
    }
    struct arena *arena = request_arena(r);
    struct scope *scope = arena_alloc(arena, sizeof *scope);
    *scope = (struct scope){.arena = arena,
                            .text = arena_copy(arena, buf_slice(&text)),
                            .tenant = *tenant,
                            .default_tenant = uuid_equal(tenant, &scope_default_tenant),
                            .caller = caller};
    buf_free(&text);
    request_set_scope(r, scope);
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
    return scope != NULL && scope->caller->confined;
}

struct slice scope_text(const struct scope *scope)
{
    return scope != NULL ? scope->text : (struct slice){0};
}

static bool scope_claims(const struct scope *scope, struct slice name)
{
    for (size_t i = 0; i < scope->caller->queue_count; i++) {
        struct slice pattern = scope->caller->queues[i], compared = name;
        if (pattern.n > 0 && pattern.p[pattern.n - 1] == '*') {
            pattern.n--;
            if (compared.n > pattern.n)
                compared.n = pattern.n;
        }
        if (slice_equal(pattern, compared))
            return true;
    }
    return false;
}

static int scope_admit(struct scope *scope, const char *field, struct slice *name, struct err *err)
{
    if (scope_is_confined(scope) && !scope_claims(scope, *name)) {
        (void)err_set(err, "the token's queues claim does not cover %s \"%.*s\"", field,
                      SLICE_ARGS(*name));
        return NAME_FORBIDDEN;
    }
    *name = scope_stored_name(scope, *name);
    return 0;
}

int scope_queue(struct scope *scope, const char *field, struct slice *name, struct err *err)
{
    int status = name_check(field, *name, err);
    return status != 0 ? status : scope_admit(scope, field, name, err);
}

int scope_queue_or_empty(struct scope *scope, struct slice *name, struct err *err)
{
    return name->n == 0 ? scope_admit(scope, "queue", name, err)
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
