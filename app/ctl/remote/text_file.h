/* Reads a whole file that a person has written. */
#ifndef CTL_REMOTE_TEXT_FILE_H
#define CTL_REMOTE_TEXT_FILE_H

#include "base/buf.h"

/* Fills an empty buffer as wire/text_decoder.h describes. A NULL path is standard input. A blank
 * file is an error. The error does not name the file. */
[[nodiscard]] bool text_file_read(const char *path, int max_mib, struct buf *text, struct err *err);

#endif
