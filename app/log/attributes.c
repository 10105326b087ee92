/* Writes and reads the trailer of a stored payload. */
#include "log/attributes.h"

#include "wire/json.h"

#define TRAILER_START "\n,\"_queen\":"

static void attributes_append_member(struct buf *out, const char *key, struct slice value)
{
    if (value.n == 0)
        return;
    buf_put_slice(out, slice_of(key));
    buf_put_slice(out, value);
    buf_putc(out, ',');
}

void attributes_append(struct buf *out, const struct attributes *attributes)
{
    if (!attributes_any(attributes))
        return;
    BUF_PUT_LITERAL(out, TRAILER_START "{");
    attributes_append_member(out, "\"traceId\":", attributes->trace_id);
    attributes_append_member(out, "\"producerSub\":", attributes->producer);
    attributes_append_member(out, "\"headers\":", attributes->headers);
    attributes_append_member(out, "\"replayOf\":", attributes->replay_of);
    attributes_append_member(out, "\"retry\":", attributes->retry);
    out->n--; /* the last comma */
    BUF_PUT_LITERAL(out, "}\n");
}

struct slice attributes_split(struct slice stored, struct attributes *out)
{
    *out = (struct attributes){0};
    if (stored.n == 0 || stored.p[stored.n - 1] != '\n')
        return stored;
    const char *trailer = memrchr(stored.p, '\n', stored.n - 1);
    if (trailer == NULL)
        return stored;
    size_t payload_n = (size_t)(trailer - stored.p), start_n = strlen(TRAILER_START);
    if (stored.n - payload_n < start_n || memcmp(trailer, TRAILER_START, start_n) != 0)
        return stored;
    struct slice text = {trailer + start_n, stored.n - payload_n - start_n};
    struct json_value object, trace_id, producer, headers, replay_of, retry;
    const struct json_field fields[] = {{"traceId", &trace_id},
                                        {"producerSub", &producer},
                                        {"headers", &headers},
                                        {"replayOf", &replay_of},
                                        {"retry", &retry}};
    if (!json_validate(text, &object, NULL) ||
        !json_pick(object, fields, sizeof fields / sizeof *fields, NULL))
        return stored;
    *out = (struct attributes){trace_id.raw, producer.raw, headers.raw, replay_of.raw, retry.raw};
    return (struct slice){stored.p, payload_n};
}
