/* Looks a request's names up in the list of blocks. */
#include "worker/access/block_guard.h"

#include "base/clock.h"
#include "worker/access/tenancy.h"
#include "worker/core/queue_list.h"

static const struct {
    int status;
    const char *code, *text;
} refusals[] = {
    [BLOCK_OF_CLIENT] = {403, BLOCK_CODE, "the token's subject or its minter is blocked"},
    [BLOCK_OF_TENANT] = {503, "tenant_suspended",
                         "tenant_suspended: nothing was changed; send the request again later"},
};

static bool block_guard_is_listed(const struct worker *w, const struct uuid *tenant,
                                  struct slice sub)
{
    char name[UUID_TEXT_SIZE + 1 + NAME_MAX_BYTES];
    if (sub.n > NAME_MAX_BYTES || queue_list_is_empty(w->blocks))
        return false;
    uuid_format(tenant, name);
    name[UUID_TEXT_SIZE] = '/';
    if (sub.n > 0)
        memcpy(name + UUID_TEXT_SIZE + 1, sub.p, sub.n);
    int64_t ends_us =
        queue_list_block_end_us(w->blocks, (struct slice){name, UUID_TEXT_SIZE + 1 + sub.n});
    return ends_us != 0 && ends_us > clock_wall_us();
}

bool block_guard_covers(const struct worker *w, const struct uuid *tenant,
                        const struct caller *caller)
{
    /* No tenant may lock an operator out, so an operator's blocks are the default tenant's. */
    const struct uuid *home = caller_may(caller, ACCESS_OPERATOR) ? &scope_default_tenant : tenant;
    if (caller->name.n > 0 && block_guard_is_listed(w, home, caller->name))
        return true;
    if (!caller->is_minted)
        return false;
    bool has_minter = caller->minter.n > 0;
    return block_guard_is_listed(w, tenant, caller->subject) ||
           (has_minter && block_guard_is_listed(w, tenant, caller->minter)) ||
           (has_minter && caller->is_of_operator &&
            block_guard_is_listed(w, &scope_default_tenant, caller->minter));
}

bool block_guard_is_suspended(const struct worker *w, const struct uuid *tenant)
{
    return block_guard_is_listed(w, tenant, (struct slice){0});
}

enum block block_guard_judge(struct worker *w, struct request *r, bool of_tenant)
{
    if (queue_list_is_empty(w->blocks))
        return BLOCK_NONE;
    const struct route_call c = {.w = w, .r = r, .caller = scope_caller(r)};
    const struct uuid tenant = tenancy_tenant(&c);
    if (block_guard_covers(w, &tenant, c.caller))
        return BLOCK_OF_CLIENT;
    return of_tenant && block_guard_is_suspended(w, &tenant) ? BLOCK_OF_TENANT : BLOCK_NONE;
}

static void refusal_prepare(struct request *r, enum block block)
{
    request_set_code(r, refusals[block].code);
    if (block == BLOCK_OF_TENANT)
        request_add_header(r, "Retry-After", SLICE_LITERAL("1"));
}

void block_guard_refuse(struct request *r, enum block block)
{
    refusal_prepare(r, block);
    request_refuse(r, refusals[block].status, refusals[block].text);
}

void block_guard_answer(struct request *r, enum block block)
{
    refusal_prepare(r, block);
    request_answer_error(r, refusals[block].status, "%s", refusals[block].text);
}
