/* Shows the content of a message or a schedule, as indented lines. */
#ifndef CTL_REMOTE_MESSAGE_H
#define CTL_REMOTE_MESSAGE_H

#include "wire/json.h"

/* Prints the start of the payload, which is the member `payload_path`, and the headers. */
void message_print_content(struct arena *arena, struct json_value message,
                           const char *payload_path);

#endif
