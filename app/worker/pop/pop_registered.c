/* Asks PostgreSQL whether a pop's group is registered, before the pop starts. */
#include "worker/pop/pop_registered.h"

#include "fcgi/request_input.h"
#include "worker/call/admin.h"

#include <stdlib.h>

PG_STATEMENT(registered_statement, "group_registered",
             "select queen.log_group_is_registered_v1($1, $2, $3, $4)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT);

struct lookup {
    struct admin_call admin;
    struct pop_call *pop;
    const char *error;
    void (*start)(struct pop_call *call);
};

static void lookup_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_call *pop = TABLE_OWNER(job, struct lookup, admin.pg.job)->pop;
    pg_param_text(params, pop->group);
    pg_param_text(params, pop->queue);
    pg_param_text(params, pop->namespace);
    pg_param_text(params, pop->task);
}

static int lookup_done(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    const struct lookup *lookup = TABLE_OWNER(admin, struct lookup, admin);
    (void)body;
    if (pg_get_bool(r, 0, 0)) {
        request_warn(admin->r, "ignored for a registered group: %s", lookup->error);
        lookup->start(lookup->pop);
    } else {
        free(lookup->pop);
        request_answer_error(admin->r, 400, "%s", lookup->error);
    }
    return 0;
}

static void lookup_fail(struct admin_call *admin, const struct pg_outcome *outcome)
{
    free(TABLE_OWNER(admin, struct lookup, admin)->pop);
    admin_call_fail(admin, outcome);
}

void pop_registered_require(struct pop_call *call, const char *error,
                            void (*start)(struct pop_call *call))
{
    struct lookup *lookup = arena_zarray(request_arena(call->r), 1, sizeof *lookup);
    *lookup = (struct lookup){.pop = call, .error = error, .start = start};
    admin_call_init(&lookup->admin, call->w, call->r, &registered_statement, lookup_build);
    lookup->admin.render = lookup_done;
    lookup->admin.fail = lookup_fail;
    admin_call_start(&lookup->admin);
}
