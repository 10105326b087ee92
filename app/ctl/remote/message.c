/* A payload that the broker could not send is explained, and not shown as null. */
#include "ctl/remote/message.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"

enum { CONTENT_WIDTH = 200 };

static void message_print_json(struct arena *arena, const char *label, struct json_value value)
{
    struct buf text = {0};
    terminal_escape(&text, slice_of(answer_compact(arena, value)), CONTENT_WIDTH);
    if (text.n > 0)
        terminal_print("  %s  %.*s", label, (int)text.n, text.p);
    buf_free(&text);
}

void message_print_content(struct arena *arena, struct json_value message, const char *payload_path)
{
    if (answer_has(message, "decryptionError"))
        terminal_print("  payload:  unreadable: %s",
                       answer_text(arena, message, "decryptionError"));
    else if (answer_is_true(message, "payloadExpired"))
        terminal_print("  payload:  expired before the message became a dead letter");
    else if (answer_is_true(message, "dataOmitted"))
        terminal_print("  payload:  not shown: %lld bytes", answer_int(message, "dataBytes"));
    else
        message_print_json(arena, "payload:", answer_get(message, payload_path));
    if (answer_has(message, "headers"))
        message_print_json(arena, "headers:", answer_get(message, "headers"));
}
