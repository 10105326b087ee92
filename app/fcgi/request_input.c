/* Refuses input that must not be ignored, and sends and logs the warnings about the rest. */
#include "fcgi/request_input.h"

#include "base/logger.h"
#include "base/table.h"
#include "fcgi/parts.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/prefer.h"
#include "wire/stray.h"
#include "wire/uri.h"

bool request_input_begin(struct request *r)
{
    struct slice path, encoding = {0};
    struct json_value body;
    if (r->body.n > 0)
        encoding = request_header(r, "Content-Encoding");
    /* Some clients label plain JSON with an encoding such as "utf-8". */
    if (encoding.n > 0 && !slice_is_any_case(encoding, "identity") &&
        !json_field_document(request_body(r), &body, NULL)) {
        request_answer_error(
            r, 400,
            "bad body: Content-Encoding %.*s is not supported; send uncompressed JSON in UTF-8",
            INPUT_QUOTE(encoding));
        return false;
    }
    r->input.arena = &r->arena;
    r->input.strict = r->head.prefer.n > 0 && prefer_is_strict(r->head.prefer);
    uri_split(r->head.target, &path, &r->input.query);
    struct slice content = slice_trim(request_body(r));
    r->input.body_unread = content.n > 0 && !slice_is(content, "{}") && !slice_is(content, "[]") &&
                           !slice_is(content, "null");
    input_set_current(&r->input);
    return true;
}

void request_input_end(void)
{
    struct input *input = input_current();
    if (input != NULL) /* its handler may accept it later */
        stray_end(input, buf_slice(&TABLE_OWNER(input, struct request, input)->body));
    input_set_current(NULL);
}

void request_warn(struct request *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    r->input.arena = &r->arena;
    input_add_warning(&r->input, false, fmt, args);
    va_end(args);
}

void request_ignore(struct request *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    r->input.arena = &r->arena;
    input_add_warning(&r->input, true, fmt, args);
    va_end(args);
}

bool request_is_strict(const struct request *r)
{
    return r->input.strict;
}

static void warn_about_unread(struct request *r)
{
    struct input *input = &r->input;
    const char *p = input->query.p;
    struct slice name, value;
    for (size_t i = 0;
         input->query.n > 0 && uri_pair(&p, input->query.p + input->query.n, &name, &value); i++) {
        if (i == INPUT_MAX_PARAMETERS) {
            if (input->strict)
                request_ignore(r, "query parameter \"%.*s\" may be ignored: only %d are checked",
                               INPUT_QUOTE(name), INPUT_MAX_PARAMETERS);
            break;
        }
        if (name.n > 0 && !input_has_read_parameter(input, i))
            request_ignore(r, "query parameter \"%.*s\" is not used here and was ignored",
                           INPUT_QUOTE(name));
    }
    if (input->body_unread)
        request_ignore(r, "the body is not used here and was ignored");
}

/* Returns whether the request is refused, and then replaces the body with the error. */
static bool refusal_write(struct request *r, struct buf *body)
{
    struct input *input = &r->input;
    struct err err;
    stray_end(input, buf_slice(&r->body));
    if (input->strict)
        warn_about_unread(r);
    if (input->refusal == NULL && input->ignored == NULL)
        return false;
    if (input->refusal != NULL)
        (void)err_set(&err, "nothing was changed: %s", input->refusal);
    else
        (void)err_set(&err,
                      "Prefer: handling=strict makes this warning an error, and nothing was "
                      "changed: %s",
                      input->ignored);
    buf_clear(body);
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, slice_of(err.text));
    buf_printf(body, ",\"code\":\"%s\"}",
               input->refusal != NULL ? "unusable_input" : "ignored_input");
    return true;
}

bool request_input_accept(struct request *r)
{
    struct buf body = {0};
    if (!refusal_write(r, &body))
        return true;
    request_answer(r, 400, NULL, (struct slice){0}, &body);
    return false;
}

void request_input_refuse(struct request *r, const char *reason)
{
    r->input.refusal = reason;
    (void)!request_input_accept(r);
}

bool request_input_overrules(struct request *r, int status, struct buf *body)
{
    return status < 300 && input_current() == &r->input && refusal_write(r, body);
}

static struct slice path_for_log(const struct request *r)
{
    struct slice path, query;
    const struct request_labels *labels = request_route(r).labels;
    if (labels != NULL && labels->masked_path != NULL)
        return slice_of(labels->masked_path);
    uri_split(r->head.target, &path, &query);
    return path;
}

void request_input_report(struct request *r, int status)
{
    if (input_current() == &r->input) /* the handler goes on, but the request ends here */
        request_input_end();
    /* A handler that refuses a request may not have read all of it. */
    if (status < 300)
        warn_about_unread(r);
    if (r->input.strict)
        request_add_header(r, "Preference-Applied", SLICE_LITERAL("handling=strict"));
    if (r->input.refusal != NULL) /* nothing was ignored or adjusted, because nothing was done */
        return;
    for (size_t i = 0; i < r->input.warning_count; i++) {
        struct slice warning = slice_of(r->input.warnings[i]);
        request_add_header(r, "Queen-Warning", warning);
        bool is_note = strncmp(warning.p, INPUT_NOTE, strlen(INPUT_NOTE)) == 0;
        const char *message = is_note ? "note on a request" : "input ignored or adjusted";
        LOGGER_EVENT(LOGGER_WARN, "input", message, {"warning", warning}, {"path", path_for_log(r)},
                     {"request_id", r->head.id});
    }
}
