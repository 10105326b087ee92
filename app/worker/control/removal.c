/* The input and the dry run of an erase or a truncation. */
#include "worker/control/removal.h"

#include "wire/json_field.h"
#include "wire/uri.h"
#include "worker/access/change_guard.h"

struct removal_screen {
    struct input_screen screen;
    const char *consequence;
};

static bool refuse_unknown(const struct input_screen *screen, struct slice name, struct slice,
                           struct err *err)
{
    return err_set(err, "%.*s is unknown, so %s", INPUT_QUOTE(name),
                   TABLE_OWNER(screen, struct removal_screen, screen)->consequence);
}

bool removal_screen_input(struct request *r, const char *consequence)
{
    struct removal_screen *removal = arena_alloc(request_arena(r), sizeof *removal);
    struct input *input = input_current();
    struct slice name, value;
    struct err err;
    *removal = (struct removal_screen){{refuse_unknown}, consequence};
    input->screen = &removal->screen;
    for (const char *p = input->query.p;
         input->query.n > 0 && uri_pair(&p, input->query.p + input->query.n, &name, &value);) {
        if (!slice_is(name, "dryRun") && !refuse_unknown(input->screen, name, value, &err)) {
            request_answer_error(r, 400, "query parameter %s", err.text);
            return false;
        }
    }
    return true;
}

bool removal_read_dry_run(struct json_value field, bool *dry_run, struct err *err)
{
    if (field.type == JSON_NULL)
        return err_set(err, "dryRun must be true or false, found null");
    return change_guard_read_dry_run(field, dry_run, err);
}

bool removal_read_partition(struct json_value field, struct arena *arena, struct slice *partition,
                            struct err *err)
{
    if (field.type != JSON_STRING)
        return err_set(err, "partition is required and must be a string");
    return json_field_string(field, "partition", arena, partition, err);
}

void removal_fail_dry_run(struct admin_call *call, const struct pg_outcome *outcome)
{
    call->midway = false;
    call->pg.unsettled = false;
    admin_call_fail(call, outcome);
}
