/* Picks the few FastCGI parameters that the application reads. */
#include "fcgi/head.h"

#include "base/uuid.h"
#include "fcgi/body.h"

#include <ctype.h>
#include <stdlib.h>

enum { HEAD_MAX_ID_BYTES = 128 };

/* The value if param is "NAME=value", and no earlier one had that name. */
static bool head_take(const char *param, const char *name, size_t name_n, struct slice *value)
{
    if (strncmp(param, name, name_n) != 0 || value->p != NULL)
        return false;
    *value = slice_of(param + name_n);
    return true;
}

#define HEAD_TAKE(param, name, value) head_take((param), name "=", sizeof(name), (value))

/* A location that sets a confinement has it beside the client's header, which must not win. */
static bool head_contradicts(char *const *params, const char *name, struct slice taken)
{
    for (; taken.p != NULL && *params != NULL; params++) {
        struct slice other = {0};
        if (head_take(*params, name, strlen(name), &other) && other.n > 0 &&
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
    for (; *params != NULL; params++)
        if (HEAD_TAKE(*params, "REQUEST_METHOD", &head->method) ||
            HEAD_TAKE(*params, "REQUEST_URI", &head->target) ||
            HEAD_TAKE(*params, "REMOTE_ADDR", &head->address) ||
            HEAD_TAKE(*params, "CONTENT_LENGTH", &length) ||
            HEAD_TAKE(*params, "HTTP_AUTHORIZATION", &head->authorization) ||
            HEAD_TAKE(*params, "HTTP_QUEEN_TASK", &head->task) ||
            HEAD_TAKE(*params, "HTTP_PREFER", &head->prefer) ||
            HEAD_TAKE(*params, "HTTP_X_QUEEN_TENANT", &head->tenant) ||
            HEAD_TAKE(*params, "HTTP_X_QUEEN_SCOPE", &head->scope) ||
            HEAD_TAKE(*params, "HTTP_QUEEN_INCLUDES", &includes) ||
            HEAD_TAKE(*params, "HTTP_QUEEN_BALANCER", &balancer) ||
            HEAD_TAKE(*params, "QUEEN_USER", &head->user) ||
            HEAD_TAKE(*params, "QUEEN_ROLE", &head->role))
            continue;
    head->includes_version = includes.p != NULL ? strtol(includes.p, NULL, 10) : 0;
    head->is_last_resort = slice_is(balancer, "last");
    head->from_balancer = balancer.n > 0 && !head->is_last_resort;
    if (!body_length_parse(length, &head->content_length))
        return "Content-Length is not a number";
    if (head->method.n == 0 || head->target.n == 0)
        return "the request has no method or no target";
    if (head_contradicts(all, "HTTP_X_QUEEN_SCOPE=", head->scope))
        return "X-Queen-Scope differs from the one that nginx sets";
    if (head_contradicts(all, "HTTP_X_QUEEN_TENANT=", head->tenant))
        return "X-Queen-Tenant differs from the one that nginx sets";
    return NULL;
}

struct slice head_header(char *const *params, const char *name)
{
    for (; *params != NULL; params++) {
        if (strncmp(*params, "HTTP_", 5) != 0)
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
