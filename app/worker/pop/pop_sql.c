/* Binds and reads what the claim statements have in common. */
#include "worker/pop/pop_sql.h"

void pop_bind_chosen(struct pg_params *params, struct pop_call *const *calls, size_t count)
{
    bool any = false;
    for (size_t i = 0; i < count; i++)
        any |= calls[i]->default_batch;
    if (any)
        PG_ARRAY_IF(params, PG_TEXT, count, calls[i]->default_batch, SLICE_LITERAL("batch"));
    else
        pg_param_null(params);
}

int pop_rows_end(const PGresult *r, int first, size_t i)
{
    int row = first, rows = r == NULL ? 0 : PQntuples(r);
    while (row < rows && pg_get_int4(r, row, POP_CLAIM) == (int32_t)i + 1)
        row++;
    return row;
}

uint64_t pop_row_queue(const PGresult *r, int row)
{
    return table_hash(pg_get_bytes(r, row, POP_QUEUE), (struct slice){0});
}
