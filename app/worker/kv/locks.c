/* POST /api/v1/locks: validates the operations, which queen.locks_call_v2 decides. */
#include "worker/kv/locks.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/admission/admission.h"
#include "worker/call/report.h"
#include "worker/core/refusal.h"

#include <inttypes.h>

enum { LOCKS_MAX_OPS = 64, LOCKS_MAX_PERMITS = 4096, LOCK_MAX_LIMIT = 1024, LOCK_NAME_BYTES = 256 };
#define LOCK_MAX_TTL_S INT64_C(3155760000) /* a hundred years, as for any key */

/* "queen-locks." takes the rest of a key's namespace. */
enum { LOCK_NAMESPACE_BYTES = 52 };

PG_STATEMENT(locks_statement, "locks_call", "select queen.locks_call_v2($1::jsonb)", PG_TEXT);

struct locks_reader {
    struct arena *arena;
    struct buf ops; /* the JSON for SQL */
    struct slice names[LOCKS_MAX_OPS], namespaces[LOCKS_MAX_OPS];
    size_t index;
    int64_t permits;
    bool competes;      /* some operation is neither a renewal nor a release */
    const char *reason; /* of the refusal, if the current step fails */
    struct err err;
};

static bool lock_refuse(struct locks_reader *in, const char *reason, const char *text)
{
    in->reason = reason;
    return err_set(&in->err, "%s", text);
}

static bool lock_copy_text(struct locks_reader *in, struct json_value v, const char *field,
                           const char *reason, struct slice *text)
{
    in->reason = reason;
    if (!json_field_text(v, field, in->arena, text, &in->err) ||
        !name_check_printable(field, *text, LOCK_NAME_BYTES, &in->err))
        return false;
    buf_printf(&in->ops, ",\"%s\":", field);
    json_write_string(&in->ops, *text);
    return true;
}

/* An absent number is `low`. */
static bool lock_copy_number(struct locks_reader *in, struct json_value v, const char *field,
                             const char *reason, int64_t low, int64_t high)
{
    int64_t number = low;
    in->reason = reason;
    if (!json_field_range(v, field, low, high, &number, &in->err))
        return false;
    buf_printf(&in->ops, ",\"%s\":%" PRId64, field, number);
    if (strcmp(field, "limit") == 0)
        in->permits += number;
    return true;
}

static bool lock_namespace_is_valid(struct slice name)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        bool is_separator = c == '.' || c == '_' || c == '-';
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && !(is_separator && i > 0))
            return false;
    }
    struct slice reserved = SLICE_LITERAL("queen-");
    return name.n <= LOCK_NAMESPACE_BYTES &&
           (name.n < reserved.n || memcmp(name.p, reserved.p, reserved.n) != 0);
}

/* Writes the namespace of the lock's keys. An empty namespace is the same as none. */
static bool lock_copy_namespace(struct locks_reader *in, struct json_value v)
{
    struct slice *name = &in->namespaces[in->index];
    in->reason = "locks_bad_namespace";
    if (!json_field_string(v, "namespace", in->arena, name, &in->err))
        return false;
    if (!lock_namespace_is_valid(*name))
        return err_set(&in->err,
                       "namespace must have up to %d of a-z 0-9 . _ -, start with a letter or "
                       "digit, and not start with queen-",
                       LOCK_NAMESPACE_BYTES);
    BUF_PUT_LITERAL(&in->ops, ",\"ns\":\"queen-locks");
    if (name->n > 0)
        buf_printf(&in->ops, ".%.*s", SLICE_WHOLE(*name));
    buf_putc(&in->ops, '"');
    return true;
}

static bool lock_copy_name(struct locks_reader *in, struct json_value v)
{
    struct slice *name = &in->names[in->index];
    if (!lock_copy_text(in, v, "name", "locks_bad_name", name))
        return false;
    if (memchr(name->p, '#', name->n) != NULL)
        return lock_refuse(in, "locks_bad_name", "name must not contain #");
    for (size_t i = 0; i < in->index; i++)
        if (slice_equal(*name, in->names[i]) &&
            slice_equal(in->namespaces[in->index], in->namespaces[i]))
            return lock_refuse(in, "locks_duplicate_in_call", "a call may name each lock once");
    return true;
}

/* Whether the operation uses the field. If not, a value refuses the request. */
static bool lock_uses(bool used, struct json_value v, const char *field)
{
    if (!used && json_present(v))
        input_refuse("%s does not apply to this lock operation; leave it out", field);
    return used;
}

static bool lock_read(struct locks_reader *in, struct json_value element)
{
    struct json_value op, name, namespace, owner, ttl, forever, limit, token, slot, tenant[3];
    const struct json_field fields[] = {{"op", &op},
                                        {"name", &name},
                                        {"namespace", &namespace},
                                        {"owner", &owner},
                                        {"ttlSeconds", &ttl},
                                        {"forever", &forever},
                                        {"limit", &limit},
                                        {"token", &token},
                                        {"slot", &slot},
                                        {"tenant", &tenant[0]},
                                        {"tenantId", &tenant[1]},
                                        {"_tenant", &tenant[2]}};
    struct slice owner_text = {0};
    in->reason = "locks_bad_request";
    if (!json_field_pick(element, JSON_FIELDS(fields), &in->err))
        return false;
    bool acquire = slice_is(op.raw, "\"acquire\""), renew = slice_is(op.raw, "\"renew\"");
    bool holds = renew || slice_is(op.raw, "\"release\""), takes = acquire || renew;
    if (json_present(tenant[0]) || json_present(tenant[1]) || json_present(tenant[2]))
        return lock_refuse(in, "locks_tenant_not_an_input", "the tenant is not an input");
    if (!acquire && !holds && !slice_is(op.raw, "\"get\""))
        return lock_refuse(in, "locks_unknown_op", "op must be acquire, renew, release or get");
    in->competes |= !holds;
    buf_printf(&in->ops, "%s{\"op\":%.*s", in->index > 0 ? "," : "", SLICE_WHOLE(op.raw));
    if (!lock_copy_namespace(in, namespace) || !lock_copy_name(in, name))
        return false;
    if (json_present(forever) || (takes && !json_present(ttl)))
        return lock_refuse(in, "locks_ttl_required",
                           "a lock needs ttlSeconds, and cannot be held forever");
    if (holds && !json_present(token))
        return lock_refuse(in, "locks_token_required", "token is required");
    if (lock_uses(takes, ttl, "ttlSeconds") &&
        !lock_copy_number(in, ttl, "ttlSeconds", "locks_bad_ttl", 1, LOCK_MAX_TTL_S))
        return false;
    if (lock_uses(acquire, limit, "limit") &&
        !lock_copy_number(in, limit, "limit", "locks_bad_limit", 1, LOCK_MAX_LIMIT))
        return false;
    if (lock_uses(holds, token, "token") &&
        !lock_copy_number(in, token, "token", "locks_bad_token", 1, INT64_MAX))
        return false;
    if (lock_uses(holds, slot, "slot") && json_present(slot) &&
        !lock_copy_number(in, slot, "slot", "locks_bad_slot", 0, LOCK_MAX_LIMIT - 1))
        return false;
    if (lock_uses(acquire || holds, owner, "owner") && json_present(owner) &&
        !lock_copy_text(in, owner, "owner", "locks_bad_owner", &owner_text))
        return false;
    buf_putc(&in->ops, '}');
    return true;
}

static bool locks_read(struct locks_reader *in, struct slice body)
{
    struct json_value operations, element;
    size_t count;
    in->reason = "locks_bad_body";
    if (!json_field_array_body(body, "operations", &operations, &in->err))
        return false;
    in->reason = "locks_too_many_ops";
    if (!json_field_list(operations, "operations", LOCKS_MAX_OPS, &count, &in->err))
        return false;
    buf_putc(&in->ops, '[');
    for (struct json_iter it = json_iterate(operations); json_next(&it, &element); in->index++)
        if (!lock_read(in, element))
            return err_prefix(&in->err, "operation %zu", in->index);
    buf_putc(&in->ops, ']');
    in->reason = "locks_too_many_keys";
    return in->permits <= LOCKS_MAX_PERMITS ||
           err_set(&in->err, "the call names %" PRId64 " permits, the limit is %d", in->permits,
                   LOCKS_MAX_PERMITS);
}

static void locks_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct refusal refusal;
    if (storage_failed(call->w, call->r, &call->pg, outcome))
        return;
    refusal_from_outcome(&refusal, "kv", outcome, call->pg.unsettled);
    refusal_answer(call->r, &refusal);
}

/* The request's state between reading and running. */
struct locks_call {
    struct worker *w;
    struct slice ops;
    size_t count;
};

static void locks_start(struct request *r)
{
    const struct locks_call *call = request_state(r);
    struct report *report = report_new(call->w, r, &locks_statement);
    report->call.text[0] = call->ops;
    report->call.pg.once = true;
    report->call.fail = locks_fail;
    WORKER_COUNT(call->w, kv_operations, call->count);
    report_start(report);
}

void locks_handle(const struct route_call *c)
{
    struct locks_reader in = {.arena = request_arena(c->r)};
    if (locks_read(&in, request_body(c->r))) {
        struct locks_call *call = arena_alloc(in.arena, sizeof *call);
        *call = (struct locks_call){c->w, arena_copy(in.arena, buf_slice(&in.ops)), in.index};
        request_set_state(c->r, call);
        if (in.competes)
            admission_change(c->r, WORK_KEYS, locks_start);
        else
            locks_start(c->r);
    } else {
        struct refusal refusal;
        (void)refusal_set(&refusal, 400, "locks_bad_request", in.reason, "%s", in.err.text);
        refusal_answer(c->r, &refusal);
    }
    buf_free(&in.ops);
}
