/* Opens and closes the "kv.delete" records. */
#include "worker/kv/kv_audit.h"

void kv_audit_open(struct kv_ops *ops, struct request *r, const struct pg_call *pg)
{
    for (size_t i = 0; i < ops->deletion_count; i++) {
        struct kv_deletion *d = &ops->deletions[i];
        d->audit = audit_open(r, pg, "kv.delete", false,
                              AUDIT_FIELDS({"namespace", d->ns}, {"key", d->key}));
    }
}

void kv_audit_result(const struct kv_deletion *deletion, struct slice result)
{
    struct json_value whole, applied, version;
    const struct json_field fields[] = {{"applied", &applied}, {"version", &version}};
    struct err err;
    if (deletion->audit == NULL)
        return;
    if (!json_validate(result, &whole, &err) || !json_pick(whole, fields, 2, &err))
        die("kv_apply_v1 gave a result that cannot be read: %s", err.text);
    /* A delete with expect 0 applies to a missing key, and deletes nothing. */
    if (applied.type == JSON_TRUE && !slice_is(version.raw, "0"))
        audit_done(deletion->audit, 1);
}
