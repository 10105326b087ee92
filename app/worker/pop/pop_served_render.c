/* Names a list by its entries, and a pop of labels by those. */
#include "worker/pop/pop_served_render.h"

#include "wire/json_write.h"

void pop_served_render_pair(struct buf *json, struct slice queue, struct slice group)
{
    buf_putc(json, '[');
    json_write_string(json, queue);
    buf_putc(json, ',');
    json_write_string(json, group);
    buf_putc(json, ']');
}

void pop_served_render_call(struct buf *json, const struct pop_call *call)
{
    if (call->kind == POP_OF_LABELS) {
        BUF_PUT_LITERAL(json, "{\"namespace\":");
        json_write_string(json, call->namespace);
        BUF_PUT_LITERAL(json, ",\"task\":");
        json_write_string(json, call->task);
        BUF_PUT_LITERAL(json, ",\"scope\":");
        json_write_string(json, call->scope);
        return;
    }
    BUF_PUT_LITERAL(json, "{\"entries\":[");
    for (size_t i = 0; i < call->count; i++) {
        pop_served_render_pair(json, call->entries[i].queue, call->entries[i].group);
        buf_putc(json, i + 1 < call->count ? ',' : ']');
    }
}
