/* A decoded value: that of a message's field, or an operand of a condition. */
#ifndef WHERE_VALUE_H
#define WHERE_VALUE_H

#include "wire/json.h"

struct where_value {
    enum json_kind type;
    struct slice text; /* of a string, its decoded bytes; else the JSON text */
};

/* Allocates only for a string with escapes. */
static inline struct where_value where_value_decode(struct json_value json, struct arena *arena)
{
    return (struct where_value){json.type, json.type == JSON_STRING ? json_string_bytes(json, arena)
                                                                    : json.raw};
}

/* Whether a JSON string has these bytes. It decodes the string only if the lengths allow that. */
bool where_string_is(struct json_value string, struct slice bytes, struct arena *scratch);

/* Refuses text that PostgreSQL cannot store. */
[[nodiscard]] bool where_check_storable(struct slice text, struct err *err);

#endif
