/* The characters that SQS allows in a message, which are those of XML 1.0. */
#ifndef WORKER_SQS_TEXT_H
#define WORKER_SQS_TEXT_H

#include "base/arena.h"
#include "base/err.h"

/* The error names the field, and the place of the first character that is not allowed. */
[[nodiscard]] bool sqs_text_check(const char *field, struct slice text, struct err *err);

/* The text itself, or a copy with U+FFFD for each such character and each byte that is no UTF-8. */
struct slice sqs_text_clean(struct arena *arena, struct slice text);

/* Whether the text has only ASCII letters, digits, '_', '-', '.' and characters from U+00C0. */
bool sqs_text_is_name(struct slice text);

/* Whether the text begins with the prefix, in any letter case. */
bool sqs_text_begins(struct slice text, const char *prefix);

#endif
