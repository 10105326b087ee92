/* Base64 (RFC 4648, section 4: standard alphabet, padded, no line breaks). */
#ifndef WIRE_BASE64_H
#define WIRE_BASE64_H

#include "base/buf.h"

/* Appends the decoded bytes; false, with nothing appended, when the text is not base64. */
[[nodiscard]] bool base64_decode(struct slice text, struct buf *out);

/* Appends the text. */
void base64_encode(struct slice bytes, struct buf *out);

/* The same for base64url without padding (RFC 7515, section 2). An empty text is refused. */
[[nodiscard]] bool base64url_decode(struct slice text, struct buf *out);
void base64url_encode(struct slice bytes, struct buf *out);

#endif
