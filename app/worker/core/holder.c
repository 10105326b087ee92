/* A holder's name and tag, and the lease ids that carry the tag. */
#include "worker/core/holder.h"

#include <inttypes.h>
#include <stdio.h>

#define TAG_MASK ((UINT64_C(1) << (4 * HOLDER_TAG_SIZE)) - 1)

bool holder_check(struct slice sent, struct err *err)
{
    return sent.n == 0 || name_check_printable("consumer", sent, HOLDER_MAX_BYTES, err);
}

struct holder holder_of(const struct request *r, struct slice sent)
{
    struct holder holder = {.tenant = *scope_tenant(scope_of(r)), .name = sent};
    if (holder.name.n == 0)
        holder.name = scope_caller(r)->subject; /* which a token limits to 255 bytes */
    if (holder.name.n == 0 && holder_check(request_head(r)->address, &(struct err){0}))
        holder.name = request_head(r)->address;
    struct slice tenant = {(const char *)holder.tenant.bytes, sizeof holder.tenant.bytes};
    holder.key = table_hash(tenant, holder.name);
    return holder;
}

struct holder holder_after(const struct request *r, struct slice lease)
{
    struct uuid id;
    if (!uuid_read(lease, &id))
        return holder_of(r, (struct slice){0});
    uint64_t tag = (uint64_t)id.bytes[3] << 28 | (uint64_t)id.bytes[4] << 20 |
                   (uint64_t)id.bytes[5] << 12 | (id.bytes[6] & 0x0fU) << 8 | id.bytes[7];
    return (struct holder){.tenant = *scope_tenant(scope_of(r)), .key = tag};
}

struct uuid holder_new_lease(const struct holder *holder, enum lease_kind kind)
{
    struct uuid id = uuid_v7();
    uint64_t tag = holder->key & TAG_MASK;
    memcpy(id.bytes, id.bytes + 3, 3);
    id.bytes[3] = (uint8_t)(tag >> 28);
    id.bytes[4] = (uint8_t)(tag >> 20);
    id.bytes[5] = (uint8_t)(tag >> 12);
    id.bytes[6] = (uint8_t)((unsigned)kind << 4 | ((tag >> 8) & 0x0fU));
    id.bytes[7] = (uint8_t)tag;
    return id;
}

struct slice holder_tag(const struct holder *holder, char text[HOLDER_TAG_SIZE + 1])
{
    (void)snprintf(text, HOLDER_TAG_SIZE + 1, "%09" PRIx64, holder->key & TAG_MASK);
    return (struct slice){text, HOLDER_TAG_SIZE};
}
