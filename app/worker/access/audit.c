/* Keeps the records of a request and writes their lines. */
#include "worker/access/audit.h"

#include "worker/access/gate.h"

#include <inttypes.h>
#include <stdio.h>

enum { AUDIT_MAX_FIELDS = 8, NUMBER_SIZE = sizeof "-9223372036854775808" };

struct audit {
    struct audit *next; /* of the same request */
    struct request *r;
    const struct pg_call *pg;
    const char *action;
    struct logger_field fields[AUDIT_MAX_FIELDS];
    size_t field_count;
    int64_t count; /* of the steps that are known to have committed */
    bool announced, stepped, closed;
    bool retried; /* a try with an unknown outcome was repeated, so count may be too low */
};

static struct slice number_text(char text[NUMBER_SIZE], int64_t number)
{
    return (struct slice){text, (size_t)snprintf(text, NUMBER_SIZE, "%" PRId64, number)};
}

/* status is 0 before the answer. */
static void audit_write(const struct audit *audit, const char *outcome, int status)
{
    const struct request *r = audit->r;
    const struct slice none = {0};
    char count[NUMBER_SIZE], code[NUMBER_SIZE], tenant[UUID_TEXT_SIZE];
    uuid_format(scope_tenant(scope_of(r)), tenant);
    const struct logger_field common[] = {
        {"outcome", slice_of(outcome)},
        {"count", audit->stepped ? number_text(count, audit->count) : none},
        {"retried", audit->retried ? SLICE_LITERAL("true") : none},
        {"status", status != 0 ? number_text(code, status) : none},
        {"tenant", {tenant, sizeof tenant}},
        {"address", request_head(r)->address},
        /* Not "request_id": a search for that field finds the line that explains a failure. */
        {"request", request_head(r)->id},
        {"subject", scope_subject(r)},
        {"token_subject", request_head(r)->user.n > 0 ? scope_caller(r)->subject : none},
        {"minted_by", caller_minted_by(scope_caller(r))},
    };
    enum { COMMON = sizeof common / sizeof *common };
    struct logger_field fields[COMMON + AUDIT_MAX_FIELDS];
    memcpy(fields, common, sizeof common);
    memcpy(fields + COMMON, audit->fields, sizeof audit->fields);
    logger_audit(audit->action, fields, COMMON + audit->field_count);
}

static void audit_add(struct audit *audit, struct logger_field field)
{
    if (audit->field_count == AUDIT_MAX_FIELDS)
        die("the audit record of %s has too many fields", audit->action);
    if (strcmp(field.name, "queue") == 0)
        field.value = scope_plain_name(field.value);
    audit->fields[audit->field_count++] = field;
}

struct audit *audit_open(struct request *r, const struct pg_call *pg, const char *action,
                         bool announced, const struct logger_field *fields, size_t field_count)
{
    struct audit *audit = arena_alloc(request_arena(r), sizeof *audit);
    *audit = (struct audit){
        .next = request_audit(r), .r = r, .pg = pg, .action = action, .announced = announced};
    request_set_audit(r, audit);
    for (size_t i = 0; i < field_count; i++)
        audit_add(audit, fields[i]);
    if (announced)
        audit_write(audit, "started", 0);
    return audit;
}

void audit_field(struct audit *audit, const char *name, struct slice value)
{
    if (audit != NULL)
        audit_add(audit, (struct logger_field){name, arena_copy(request_arena(audit->r), value)});
}

void audit_number(struct audit *audit, const char *name, int64_t value)
{
    char text[NUMBER_SIZE];
    audit_field(audit, name, number_text(text, value));
}

void audit_step(struct audit *audit, int64_t count)
{
    if (audit == NULL)
        return;
    audit->count += count;
    audit->stepped = true;
    audit->retried |= audit->pg->unsettled;
}

void audit_done(struct audit *audit, int64_t count)
{
    if (audit == NULL)
        return;
    audit_step(audit, count);
    audit->closed = true;
    audit_write(audit, "done", 0);
}

void audit_continued(struct audit *audit)
{
    if (audit == NULL)
        return;
    audit->closed = true;
    audit_write(audit, "continued", 0);
}

void audit_answered(struct request *r, int status)
{
    for (const struct audit *audit = request_audit(r); audit != NULL; audit = audit->next) {
        if (audit->closed)
            continue;
        if (audit->pg->unsettled)
            audit_write(audit, "unknown", status);
        else if (audit->stepped)
            audit_write(audit, "partial", status);
        else if (audit->announced)
            audit_write(audit, "unchanged", status);
    }
}
