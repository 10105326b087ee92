/* Names and errors of the routes of ephemeral queues. */
#include "worker/ephemeral/ephemeral_request.h"

#include "wire/json_write.h"

void ephemeral_write_error(struct buf *body, const char *code, struct slice text)
{
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, text);
    buf_printf(body, ",\"code\":\"%s\"}", code);
}

bool ephemeral_check_name(const char *field, struct slice *name, const char *fallback,
                          struct err *err)
{
    if (name->n > 0)
        return name_check_printable(field, *name, NAME_MAX_BYTES, err);
    *name = slice_of(fallback);
    return true;
}

bool ephemeral_admit(struct request *r, bool valid, struct slice *queue, struct err *err)
{
    int status = 400;
    if (valid && name_check_printable("queue", *queue, NAME_MAX_BYTES, err))
        status = scope_queue(scope_of(r), "queue", queue, err);
    if (status == 0)
        return true;
    struct buf body = {0};
    ephemeral_write_error(&body, status == 403 ? "forbidden" : "ephemeral_bad_request",
                          slice_of(err->text));
    request_answer(r, status, NULL, (struct slice){0}, &body);
    return false;
}
