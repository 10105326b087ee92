/* Reads the condition of a filtered group or a reader, and brings it into the text form that SQL
 * stores. */
#ifndef WORKER_FILTER_CONDITION_H
#define WORKER_FILTER_CONDITION_H

#include "wire/json.h"

/* The result is in the arena. It is empty for no condition, which is null, [] or an absent
 * value. Blank text is an error. */
[[nodiscard]] bool filter_condition_of_json(struct json_value value, struct arena *arena,
                                            struct slice *condition, struct err *err);

/* The same for a query parameter, which holds the text form or JSON. */
[[nodiscard]] bool filter_condition_of_text(struct slice text, struct arena *arena,
                                            struct slice *condition, struct err *err);

#endif
