/* The request header Prefer (RFC 7240). */
#ifndef WIRE_PREFER_H
#define WIRE_PREFER_H

#include "base/slice.h"

/* Whether the header's first preference with the name handling has the value strict. */
bool prefer_is_strict(struct slice header);

#endif
