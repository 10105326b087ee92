/* Picks the few FastCGI parameters that the application reads. */
#include "fcgi/head.h"

#include "base/uuid.h"
#include "fcgi/body.h"

#include <ctype.h>
#include <stdlib.h>

enum { HEAD_MAX_ID_BYTES = 128 };

/* What precedes the "=" of a parameter, or nothing if it has none. */
static struct slice head_key(const char *param)
{
    const char *equals = strchr(param, '=');
    return (struct slice){param, equals != NULL ? (size_t)(equals - param) : 0};
}

/* Takes the value behind the key if it is `name`, and no earlier parameter had that name. */
static bool head_take(struct slice key, struct slice name, struct slice *value)
{
    if (!slice_equal(key, name) || value->p != NULL)
        return false;
    *value = slice_of(key.p + key.n + 1);
    return true;
}

#define HEAD_TAKE(key, name, value) head_take((key), SLICE_LITERAL(name), (value))

/* A location that sets a confinement has it beside the client's header, which must not win. */
static bool head_contradicts(char *const *params, const char *name, struct slice taken)
{
    for (; taken.p != NULL && *params != NULL; params++) {
        struct slice other = {0};
        if (head_take(head_key(*params), slice_of(name), &other) && other.n > 0 &&
            !slice_equal(other, taken))
            return true;
    }
    return false;
}

const char *head_parse(char *const *params, struct request_head *head)
{
    struct slice length = {0}, includes = {0}, balancer = {0};
    char *const *all = params;
    *head = (struct request_head){0};
    for (; *params != NULL; params++) {
        struct slice key = head_key(*params);
        if (HEAD_TAKE(key, "REQUEST_METHOD", &head->method) ||
            HEAD_TAKE(key, "REQUEST_URI", &head->target) ||
            HEAD_TAKE(key, "REMOTE_ADDR", &head->address) ||
            HEAD_TAKE(key, "CONTENT_LENGTH", &length) ||
            HEAD_TAKE(key, "HTTP_AUTHORIZATION", &head->authorization) ||
            HEAD_TAKE(key, "HTTP_QUEEN_TASK", &head->task) ||
            HEAD_TAKE(key, "HTTP_PREFER", &head->prefer) ||
            HEAD_TAKE(key, "HTTP_X_QUEEN_TENANT", &head->tenant) ||
            HEAD_TAKE(key, "HTTP_X_QUEEN_SCOPE", &head->scope) ||
            HEAD_TAKE(key, "HTTP_QUEEN_INCLUDES", &includes) ||
            HEAD_TAKE(key, "HTTP_QUEEN_BALANCER", &balancer) ||
            HEAD_TAKE(key, "QUEEN_USER", &head->user) || HEAD_TAKE(key, "QUEEN_ROLE", &head->role))
            continue;
    }
    head->includes_version = includes.p != NULL ? strtol(includes.p, NULL, 10) : 0;
    head->is_last_resort = slice_is(balancer, "last");
    head->from_balancer = balancer.n > 0 && !head->is_last_resort;
    if (!body_length_parse(length, &head->content_length))
        return "Content-Length is not a number";
    if (head->method.n == 0 || head->target.n == 0)
        return "the request has no method or no target";
    if (head_contradicts(all, "HTTP_X_QUEEN_SCOPE", head->scope))
        return "X-Queen-Scope differs from the one that nginx sets";
    if (head_contradicts(all, "HTTP_X_QUEEN_TENANT", head->tenant))
        return "X-Queen-Tenant differs from the one that nginx sets";
    return NULL;
}

/* Each look-up of a header asks this of every parameter, so it makes no call. */
static bool head_is_header(const char *p)
{
    return p[0] == 'H' && p[1] == 'T' && p[2] == 'T' && p[3] == 'P' && p[4] == '_';
}

struct slice head_header(char *const *params, const char *name)
{
    for (; *params != NULL; params++) {
        if (!head_is_header(*params))
            continue;
        const char *param = *params + 5;
        size_t i = 0;
        while (name[i] != '\0' && param[i] == (name[i] == '-' ? '_' : toupper(name[i])))
            i++;
        if (name[i] == '\0' && param[i] == '=')
            return slice_of(param + i + 1);
    }
    return (struct slice){0};
}

/* nginx/queen-http.conf applies the same rule, so that both logs show the same id. */
static bool head_id_is_usable(struct slice id)
{
    for (size_t i = 0; i < id.n; i++)
        if (!isalnum((unsigned char)id.p[i]) && strchr("_.:@=+/-", id.p[i]) == NULL)
            return false;
    return id.n > 0 && id.n <= HEAD_MAX_ID_BYTES;
}

struct slice head_request_id(char *const *params, struct arena *arena)
{
    struct slice given = head_header(params, "X-Request-Id");
    if (head_id_is_usable(given))
        return given;
    struct uuid id = uuid_v7();
    char *text = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(&id, text);
    return (struct slice){text, UUID_TEXT_SIZE};
}
