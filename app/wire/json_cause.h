/* Names the habit or the other format that has made a text invalid JSON. */
#ifndef WIRE_JSON_CAUSE_H
#define WIRE_JSON_CAUSE_H

#include "base/slice.h"

/* The cause with its remedy, or NULL. `fault` is that of the json_document. */
const char *json_cause(struct slice text, size_t fault);

#endif
