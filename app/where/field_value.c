/* Finds the value of a field in a message. */
#include "where/decimal.h"
#include "where/field.h"

#include <inttypes.h>
#include <stdio.h>

enum { INDEX_MAX_DIGITS = 9 }; /* no payload has more elements */

static struct json_value object_member(struct json_value object, struct slice name,
                                       struct arena *scratch)
{
    struct json_value found = {0}, key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);)
        if (where_string_is(key, name, scratch))
            found = value;
    return found;
}

static bool index_read(struct slice step, size_t *index)
{
    if (step.n > INDEX_MAX_DIGITS || (step.n > 1 && step.p[0] == '0'))
        return false;
    *index = 0;
    for (size_t i = 0; i < step.n; i++) {
        if (step.p[i] < '0' || step.p[i] > '9')
            return false;
        *index = *index * 10 + (size_t)(step.p[i] - '0');
    }
    return true;
}

static struct json_value array_element(struct json_value array, struct slice step)
{
    struct json_value element;
    size_t index;
    if (!index_read(step, &index))
        return (struct json_value){0};
    for (struct json_iter it = json_iterate(array); json_next(&it, &element); index--)
        if (index == 0)
            return element;
    return (struct json_value){0};
}

static struct where_value path_follow(const struct field *field, struct slice json,
                                      struct arena *scratch)
{
    struct json_value value = json_of_valid(json);
    for (size_t i = 0; i < field->step_count; i++) {
        if (value.type == JSON_OBJECT)
            value = object_member(value, field->steps[i], scratch);
        else if (value.type == JSON_ARRAY)
            value = array_element(value, field->steps[i]);
        else
            return (struct where_value){0};
    }
    return where_value_decode(value, scratch);
}

static struct where_value number_value(int64_t number, struct arena *scratch)
{
    char digits[sizeof "-9223372036854775808"];
    (void)snprintf(digits, sizeof digits, "%" PRId64, number);
    return (struct where_value){JSON_NUMBER, arena_copy(scratch, slice_of(digits))};
}

struct where_value field_value(const struct field *field, const struct where_message *message,
                               struct arena *scratch)
{
    switch (field->root) {
    case FIELD_QUEUE:
        return (struct where_value){JSON_STRING, message->queue};
    case FIELD_PARTITION:
        return (struct where_value){JSON_STRING, message->partition};
    case FIELD_TRANSACTION_ID:
        return (struct where_value){JSON_STRING, message->transaction_id};
    case FIELD_HEADERS:
        return path_follow(field, message->headers, scratch);
    case FIELD_POSITION:
        return number_value(message->position, scratch);
    case FIELD_OFFSET:
        return number_value(message->offset, scratch);
    default:
        return path_follow(field, message->data, scratch);
    }
}

bool field_partition(const struct field *field, const struct where_message *message,
                     struct arena *scratch, struct slice *out)
{
    struct where_value value = field_value(field, message, scratch);
    if (value.type == JSON_NUMBER) {
        *out = decimal_plain(value.text, scratch);
        return true;
    }
    if (value.type != JSON_STRING || value.text.n == 0 || !where_check_storable(value.text, NULL))
        return false;
    *out = value.text;
    return true;
}
