/* Sends and logs the warnings about a request's input. */
#include "fcgi/request_input.h"

#include "base/logger.h"
#include "fcgi/parts.h"
#include "wire/json_field.h"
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
    uri_split(r->head.target, &path, &r->input.query);
    struct slice content = slice_trim(request_body(r));
    r->input.body_unread = content.n > 0 && !slice_is(content, "{}") && !slice_is(content, "[]") &&
                           !slice_is(content, "null");
    input_set_current(&r->input);
    return true;
}

void request_input_end(void)
{
    input_set_current(NULL);
}

void request_warn(struct request *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    r->input.arena = &r->arena;
    input_add_warning(&r->input, fmt, args);
    va_end(args);
}

static void warn_about_unread_parameters(struct request *r)
{
    const char *p = r->input.query.p, *end = p + r->input.query.n;
    struct slice name, value;
    for (size_t i = 0; i < INPUT_MAX_PARAMETERS && uri_pair(&p, end, &name, &value); i++)
        if (name.n > 0 && (r->input.parameters_read >> i & 1) == 0)
            request_warn(r, "query parameter \"%.*s\" is not used here and was ignored",
                         INPUT_QUOTE(name));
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
    if (status < 300 && r->input.query.n > 0)
        warn_about_unread_parameters(r);
    if (status < 300 && r->input.body_unread)
        request_warn(r, "the body is not used here and was ignored");
    for (size_t i = 0; i < r->input.warning_count; i++) {
        struct slice warning = slice_of(r->input.warnings[i]);
        request_add_header(r, "Queen-Warning", warning);
        bool is_note = strncmp(warning.p, INPUT_NOTE, strlen(INPUT_NOTE)) == 0;
        const char *message = is_note ? "note on a request" : "input ignored or adjusted";
        LOGGER_EVENT(LOGGER_WARN, "input", message, {"warning", warning}, {"path", path_for_log(r)},
                     {"request_id", r->head.id});
    }
}
