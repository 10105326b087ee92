/* Reads the payloads of every release. */
#include "log/payload_parts.h"

#include "log/cipher.h"

struct slice payload_quote_id(const struct uuid *id, char text[UUID_TEXT_SIZE + 2])
{
    text[0] = text[UUID_TEXT_SIZE + 1] = '"';
    uuid_format(id, text + 1);
    return (struct slice){text, UUID_TEXT_SIZE + 2};
}

void payload_open(const struct frame *frame, struct payload *out)
{
    out->content = attributes_split(frame->payload, &out->attributes);
    out->encrypted = cipher_is_envelope(out->content);
    if (frame->flags & FRAME_TRACE) /* where the first release stored it */
        out->attributes.trace_id = payload_quote_id(&frame->trace_id, out->trace_text);
}
