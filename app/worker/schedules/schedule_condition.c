/* Conditional writes of schedules. */
#include "worker/schedules/schedule_condition.h"

#include "worker/kv/kv_condition.h"
#include "worker/schedules/schedule_row.h"

static const char *const headers[] = {"If-Match", "If-None-Match"};
enum { FIRST_TEXT = 2, HEADER_COUNT = sizeof headers / sizeof *headers };

bool schedule_condition_read(struct admin_call *call)
{
    for (size_t i = 0; i < HEADER_COUNT; i++) {
        struct slice list = request_header(call->r, headers[i]);
        call->text[FIRST_TEXT + i] = SLICE_LITERAL("");
        if (list.n == 0)
            continue;
        struct buf tags = {0};
        bool valid = kv_condition_write_tags(list, &tags);
        call->text[FIRST_TEXT + i] = arena_copy(request_arena(call->r), buf_slice(&tags));
        buf_free(&tags);
        if (!valid) {
            request_answer_error(call->r, 400, "%s must be * or a list of ETags such as \"12\"",
                                 headers[i]);
            return false;
        }
        call->pg.once = true; /* after its own commit, a retry would report a lost condition */
    }
    return true;
}

void schedule_condition_bind(const struct admin_call *call, struct pg_params *params)
{
    for (size_t i = 0; i < HEADER_COUNT; i++)
        pg_param_text(params, call->text[FIRST_TEXT + i]);
}

void schedule_condition_bind_as_seen(const struct admin_call *call, bool existed,
                                     struct pg_params *params)
{
    const struct slice any = SLICE_LITERAL("[\"*\"]"), *sent = &call->text[FIRST_TEXT];
    pg_param_text(params, existed && sent[0].n == 0 ? any : sent[0]);
    pg_param_text(params, existed ? sent[1] : any);
}

void schedule_send_etag(struct admin_call *call, const PGresult *r)
{
    struct buf header = {0};
    buf_printf(&header, "ETag: \"%lld\"\r\n", (long long)pg_get_time_us(r, 0, SCHEDULE_UPDATED_AT));
    call->headers = arena_copy(request_arena(call->r), buf_slice(&header));
    buf_free(&header);
}

int schedule_condition_render_failed(struct admin_call *call, const PGresult *r, struct buf *body)
{
    bool exists = PQntuples(r) > 0 && !pg_is_null(r, 0, SCHEDULE_KEY);
    if (exists)
        schedule_send_etag(call, r);
    buf_printf(body, "{\"error\":\"precondition_failed\",\"detail\":\"the schedule %s\"}",
               exists ? "exists, with the ETag of this answer" : "does not exist");
    return 412;
}
