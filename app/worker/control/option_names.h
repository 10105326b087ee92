/* Shows the options of a configure call, which only SQL reads, to wire/stray.h. */
#ifndef WORKER_OPTION_NAMES_H
#define WORKER_OPTION_NAMES_H

#include "wire/json.h"

/* `others` are the fields that the object may have beside the options, in any letter case. */
void option_names_check(struct json_value object, const struct json_field *others, size_t count);

#endif
