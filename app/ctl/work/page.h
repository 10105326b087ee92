/* The text that a reader would see on an HTML error page. */
#ifndef CTL_WORK_PAGE_H
#define CTL_WORK_PAGE_H

#include "base/buf.h"

/* Whether the output starts as a page or a part of one does. */
bool page_is_html(struct slice output);

/* Appends the text, a line for each block. Bytes of the page are missing at `gap`, unless it is 0.
 */
void page_put_text(struct buf *out, struct slice page, size_t gap);

#endif
