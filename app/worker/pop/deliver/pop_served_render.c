/* Names a list by its entries, and a pop of labels by those. */
#include "worker/pop/deliver/pop_served_render.h"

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
    if (call->request->kind == POP_OF_LABELS) {
        BUF_PUT_LITERAL(json, "{\"namespace\":");
        json_write_string(json, call->request->namespace);
        BUF_PUT_LITERAL(json, ",\"task\":");
        json_write_string(json, call->request->task);
        BUF_PUT_LITERAL(json, ",\"scope\":");
        json_write_string(json, call->request->scope);
        return;
    }
    BUF_PUT_LITERAL(json, "{\"entries\":[");
    for (size_t i = 0; i < call->request->count; i++) {
        pop_served_render_pair(json, call->request->entries[i].queue,
                               call->request->entries[i].group);
        buf_putc(json, i + 1 < call->request->count ? ',' : ']');
    }
}
