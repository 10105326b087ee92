/* Keeps the user and password of a URL out of what queenctl prints. It works on the text, because
 * libcurl cannot take a malformed URL apart. */
#ifndef CTL_REMOTE_URL_H
#define CTL_REMOTE_URL_H

#include "base/buf.h"

/* Appends a URL that is known to work, without its user and password. */
void url_put_bare(struct buf *out, struct slice url);

/* Appends any URL, without all that may have been meant as a password. */
void url_put_shown(struct buf *out, struct slice url);

/* Appends the text, with each word that is a URL as url_put_shown() gives it. */
void url_put_text(struct buf *out, struct slice text);

#endif
