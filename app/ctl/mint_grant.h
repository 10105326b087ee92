/* The option --grant of `queenctl token`. */
#ifndef CTL_MINT_GRANT_H
#define CTL_MINT_GRANT_H

#include "base/err.h"

#include <json-c/json_object.h>

/* Reads "queue=orders,group=hook,ops=produce,consume", or a grant's JSON. Returns the grant, which
 * the caller owns, or NULL with err. */
json_object *mint_grant_parse(const char *text, struct err *err);

#endif
