/* An array that no call needs is bound as NULL, which SQL tests for most cheaply. */
#include "worker/pop/claim/pop_bind.h"

void pop_bind_chosen(struct pg_params *params, struct pop_call *const *calls, size_t count)
{
    bool any = false;
    for (size_t i = 0; i < count; i++)
        any |= pop_entry_is_sized(&calls[i]->attempt.target);
    if (any)
        PG_ARRAY_IF(params, PG_TEXT, count, pop_entry_is_sized(&calls[i]->attempt.target),
                    pop_entry_chosen(&calls[i]->attempt.target));
    else
        pg_param_null(params);
}

void pop_bind_labels(struct pg_params *params, struct pop_call *const *calls, size_t count)
{
    bool any = false;
    for (size_t i = 0; i < count; i++)
        any |= calls[i]->request->kind == POP_OF_LABELS;
    if (!any) {
        pg_param_null(params);
        pg_param_null(params);
        return;
    }
    PG_ARRAY_IF(params, PG_TEXT, count, calls[i]->request->kind == POP_OF_LABELS,
                calls[i]->request->namespace);
    PG_ARRAY(params, PG_TEXT, count, calls[i]->request->task);
}
