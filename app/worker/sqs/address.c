/* Reads a queue's name from a request, and writes its URL and ARN. */
#include "worker/sqs/address.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"

#include <ctype.h>

#define ACCOUNT "000000000000"

enum { ARN_COLONS = 5 };

static struct slice without_final_slashes(struct slice text)
{
    while (text.n > 0 && text.p[text.n - 1] == '/')
        text.n--;
    return text;
}

/* What follows the first `mark`; empty without one. */
static struct slice after(struct slice text, const char *mark)
{
    const char *found = text.n > 0 ? memmem(text.p, text.n, mark, strlen(mark)) : NULL;
    size_t skipped = found != NULL ? (size_t)(found - text.p) + strlen(mark) : text.n;
    return skipped < text.n ? (struct slice){text.p + skipped, text.n - skipped}
                            : (struct slice){0};
}

static struct slice last_part_of_url(struct slice url)
{
    struct slice path, query;
    uri_split(url, &path, &query);
    if (after(path, "://").n > 0)
        path = after(after(path, "://"), "/");
    path = without_final_slashes(path);
    while (after(path, "/").n > 0)
        path = after(path, "/");
    return path;
}

/* A URL, an ARN, or the name itself. False: it has no name. */
static bool read_address(struct slice address, struct arena *arena, struct slice *name)
{
    if (address.n > 4 && memcmp(address.p, "arn:", 4) == 0) {
        for (int i = 0; i < ARN_COLONS; i++)
            address = after(address, ":");
    } else if (address.n > 0) {
        address = last_part_of_url(address);
    }
    return address.n > 0 && uri_decode(address, false, arena, name);
}

struct slice sqs_without_prefix(struct slice text, struct slice prefix)
{
    if (prefix.n == 0 || text.n < prefix.n || memcmp(text.p, prefix.p, prefix.n) != 0)
        return text;
    return (struct slice){text.p + prefix.n, text.n - prefix.n};
}

/* The request's own path, if it has more than the prefix. */
static struct slice path_address(const struct request *r)
{
    struct slice path, query, prefix = request_header(r, "Queen-Prefix");
    uri_split(request_header(r, "Queen-Path"), &path, &query);
    if (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
        prefix.n--;
    return sqs_without_prefix(path, prefix).n > 1 ? path : (struct slice){0};
}

bool sqs_read_queue(struct sqs_call *call, struct slice *stored, struct sqs_fault *fault)
{
    struct arena *arena = request_arena(call->r);
    struct json_value url;
    struct slice address = {0};
    fault->error = SQS_INVALID_PARAMETER_VALUE;
    if (!json_field_peek(call->input, &(struct json_field){"QueueUrl", &url}, 1, &fault->err) ||
        !json_field_text(url, "QueueUrl", arena, &address, &fault->err))
        return false;
    if (!json_present(url))
        address = path_address(call->r);
    if (address.n == 0)
        return sqs_fail(fault, SQS_MISSING_PARAMETER, "QueueUrl is required");
    if (!read_address(address, arena, stored))
        return sqs_fail(fault, SQS_INVALID_ADDRESS, "QueueUrl must end in the name of a queue");
    if (stored->n <= NAME_MAX_BYTES) /* a receive needs it after it has parked */
        *stored = request_retain(call->r, *stored);
    struct slice name = *stored;
    int status = scope_queue(scope_of(call->r), "queue", stored, &fault->err);
    if (status == 0 || status == NAME_FORBIDDEN)
        call->labels.queue = name;
    fault->error = status == NAME_FORBIDDEN ? SQS_ACCESS_DENIED : SQS_INVALID_ADDRESS;
    return status == 0 || err_prefix(&fault->err, "QueueUrl");
}

/* A native queue may have any name. Takes the bytes of `start`. */
static void write_address(struct buf *start, struct slice name, struct buf *out)
{
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i];
        if (isalnum(c) || c == '-' || c == '_' || c == '.')
            buf_putc(start, (char)c);
        else
            buf_printf(start, "%%%02X", c);
    }
    json_write_string(out, buf_slice(start));
    buf_free(start);
}

static void write_requested_base(const struct request *r, struct buf *out)
{
    struct slice host = request_header(r, "Host");
    buf_put_slice(out, request_header(r, "Queen-Scheme"));
    BUF_PUT_LITERAL(out, "://");
    buf_put_slice(out, host.n > 0 ? host : request_header(r, "Queen-Host"));
    buf_put_slice(out, without_final_slashes(request_header(r, "Queen-Prefix")));
}

void sqs_write_url(const struct sqs_call *call, struct slice name, struct buf *out)
{
    struct buf url = {0};
    if (*call->w->settings.sqs_url != '\0')
        buf_put_slice(&url, without_final_slashes(slice_of(call->w->settings.sqs_url)));
    else
        write_requested_base(call->r, &url);
    BUF_PUT_LITERAL(&url, "/" ACCOUNT "/");
    write_address(&url, name, out);
}

void sqs_write_arn(struct slice name, struct buf *out)
{
    struct buf arn = {0};
    BUF_PUT_LITERAL(&arn, "arn:aws:sqs:us-east-1:" ACCOUNT ":");
    write_address(&arn, name, out);
}
