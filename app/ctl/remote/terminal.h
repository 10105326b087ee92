/* Output that is safe for a terminal. Results go to stdout, everything else to stderr. */
#ifndef CTL_REMOTE_TERMINAL_H
#define CTL_REMOTE_TERMINAL_H

#include "base/buf.h"

/* Appends text with its control characters escaped as JSON does, and ends it with "..." after
 * max_width columns (0 = no limit). Returns the columns used. */
size_t terminal_escape(struct buf *out, struct slice text, size_t max_width);

/* Appends a space and the text as one shell word. */
void terminal_quote(struct buf *out, struct slice text);

/* Each prints one escaped line, from any thread. terminal_error() returns false. An error may
 * quote a misplaced argument, so its URLs lose their passwords. */
void terminal_print(const char *format, ...) PRINTF_LIKE(1, 2);
void terminal_note(const char *format, ...) PRINTF_LIKE(1, 2);
bool terminal_error(const char *format, ...) PRINTF_LIKE(1, 2);

/* A terminal shows one line that is overwritten; anything else gets a line every five seconds. */
void terminal_progress(const char *format, ...) PRINTF_LIKE(1, 2);

/* Asks whether to go on, unless `yes` is set. Without a terminal the answer is no. */
[[nodiscard]] bool terminal_confirm(bool yes);

/* False, with the reason printed, if stdout could not be written. */
[[nodiscard]] bool terminal_flush(void);

#endif
