/* Reads, checks and writes message attributes. */
#include "worker/sqs/attribute.h"

#include "wire/base64.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/sqs/digest.h"
#include "worker/sqs/text.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>

enum {
    MAX_NAME_BYTES = 256,
    MAX_TYPE_BYTES = 256,
    NUMBER_MAX_DIGITS = 38,
    NUMBER_MIN_POWER = -128,
    NUMBER_MAX_POWER = 126,
};

/* Whether the type is `base`, with or without a label. */
static bool type_is(struct slice type, const char *base)
{
    size_t n = strlen(base);
    return type.n >= n && memcmp(type.p, base, n) == 0 &&
           (type.n == n || (type.p[n] == '.' && type.n > n + 1));
}

bool sqs_attribute_is_binary(const struct sqs_attribute *attribute)
{
    return type_is(attribute->type, "Binary");
}

/* Reads the part of a number behind its "e". */
static bool number_read_exponent(const char *p, const char *end, int64_t *exponent)
{
    bool negative = p < end && *p == '-';
    p += p < end && (*p == '-' || *p == '+');
    if (p == end)
        return false;
    for (; p < end && isdigit((unsigned char)*p) && *exponent < INT32_MAX; p++)
        *exponent = *exponent * 10 + (*p - '0');
    *exponent = negative ? -*exponent : *exponent;
    return p == end;
}

static bool number_is_valid(struct slice text)
{
    const char *p = text.p + (*text.p == '-' || *text.p == '+'), *end = text.p + text.n;
    int64_t digits = 0, point = -1, exponent = 0;
    int64_t first = -1, last = -1; /* the digits that are not 0 */
    char leading = '0';
    for (; p < end && (isdigit((unsigned char)*p) || (*p == '.' && point < 0)); p++) {
        if (*p == '.') {
            point = digits;
            continue;
        }
        if (*p != '0' && first < 0) {
            first = digits;
            leading = *p;
        }
        last = *p != '0' ? digits : last;
        digits++;
    }
    if (digits == 0 ||
        (p < end && ((*p != 'e' && *p != 'E') || !number_read_exponent(p + 1, end, &exponent))))
        return false;
    int64_t power = (point < 0 ? digits : point) - first - 1 + exponent;
    return first < 0 || (last - first < NUMBER_MAX_DIGITS && power >= NUMBER_MIN_POWER &&
                         power + (leading != '1' || last > first) <= NUMBER_MAX_POWER);
}

static bool attribute_check_value(const struct sqs_attribute *attribute, struct err *err)
{
    bool binary = sqs_attribute_is_binary(attribute);
    if (attribute->value.n == 0)
        return err_set(err, "%s must not be empty", binary ? "BinaryValue" : "StringValue");
    if (type_is(attribute->type, "Number") && !number_is_valid(attribute->value))
        return err_set(err, "StringValue must be a number of at most %d digits, from 1e%d to 1e%d",
                       NUMBER_MAX_DIGITS, NUMBER_MIN_POWER, NUMBER_MAX_POWER);
    return binary || sqs_text_check("StringValue", attribute->value, err);
}

static bool attribute_check_type(struct slice type, struct err *err)
{
    if (!type_is(type, "String") && !type_is(type, "Number") && !type_is(type, "Binary"))
        return err_set(err, "DataType must be String, Number or Binary, with an optional label "
                            "such as Number.int");
    if (type.n > MAX_TYPE_BYTES)
        return err_set(err, "DataType has %zu bytes, the limit is %d", type.n, MAX_TYPE_BYTES);
    return sqs_text_check("DataType", type, err);
}

static bool attribute_decode(struct arena *arena, struct slice *value, struct err *err)
{
    struct buf bytes = {0};
    bool valid = base64_decode(*value, &bytes);
    *value = arena_copy(arena, buf_slice(&bytes));
    buf_free(&bytes);
    return valid || err_set(err, "BinaryValue must be base64");
}

/* Some clients send every field, with an empty value for those that are not set. */
static bool field_is_empty(struct json_value value)
{
    struct json_iter it = json_iterate(value);
    return !json_present(value) || slice_is(value.raw, "\"\"") ||
           (value.type == JSON_ARRAY && !json_more(&it));
}

static bool attribute_read(struct arena *arena, struct json_value object,
                           enum sqs_attribute_origin origin, struct sqs_attribute *out,
                           struct err *err)
{
    struct json_value type, string, bytes, string_list, binary_list;
    const struct json_field fields[] = {{"DataType", &type},
                                        {"StringValue", &string},
                                        {"BinaryValue", &bytes},
                                        {"StringListValues", &string_list},
                                        {"BinaryListValues", &binary_list}};
    bool sent = origin == SQS_ATTRIBUTES_SENT;
    if (out->name.n == 0 || out->name.n > MAX_NAME_BYTES || !sqs_text_is_name(out->name))
        return err_set(err, "a name must have 1 to %d bytes of letters, digits, '_', '-' or '.'",
                       MAX_NAME_BYTES);
    if (!(sent ? json_field_pick : json_field_peek)(object, JSON_FIELDS(fields), err) ||
        !json_field_string(type, "DataType", arena, &out->type, err) ||
        !attribute_check_type(out->type, err))
        return false;
    if (!field_is_empty(string_list) || !field_is_empty(binary_list))
        return err_set(err, "StringListValues and BinaryListValues are not supported");
    bool binary = sqs_attribute_is_binary(out);
    const char *field = binary ? "BinaryValue" : "StringValue";
    if (!field_is_empty(binary ? string : bytes))
        return err_set(err, "its DataType allows only a %s", field);
    return json_field_string(binary ? bytes : string, field, arena, &out->value, err) &&
           (!binary || attribute_decode(arena, &out->value, err)) &&
           (!sent || attribute_check_value(out, err));
}

bool sqs_attributes_read(struct arena *arena, struct json_value object,
                         enum sqs_attribute_origin origin, struct sqs_attribute *list, size_t max,
                         size_t *count, struct err *err)
{
    struct json_value key, value;
    *count = 0;
    object = json_field_as_object(object);
    if (object.type != JSON_OBJECT)
        return err_set(err, "expected an object, found %s", json_type_name(object.type));
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        if (*count == max)
            return err_set(err, "too many attributes, the limit is %zu", max);
        struct sqs_attribute *attribute = &list[(*count)++];
        *attribute = (struct sqs_attribute){.name = json_prose(key, arena)};
        if (!attribute_read(arena, value, origin, attribute, err))
            return err_prefix(err, "\"%.*s\"", INPUT_QUOTE(attribute->name));
    }
    const struct sqs_attribute *twice = sqs_attributes_sort(list, *count);
    return twice == NULL || err_set(err, "\"%.*s\" is given twice", INPUT_QUOTE(twice->name));
}

static int attribute_compare(const void *left, const void *right)
{
    struct slice a = ((const struct sqs_attribute *)left)->name,
                 b = ((const struct sqs_attribute *)right)->name;
    int order = memcmp(a.p, b.p, a.n < b.n ? a.n : b.n);
    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

const struct sqs_attribute *sqs_attributes_sort(struct sqs_attribute *list, size_t count)
{
    if (count > 1)
        qsort(list, count, sizeof *list, attribute_compare);
    for (size_t i = 1; i < count; i++)
        if (slice_equal(list[i - 1].name, list[i].name))
            return &list[i];
    return NULL;
}

void sqs_attributes_write(const struct sqs_attribute *list, size_t count, struct buf *out)
{
    buf_putc(out, '{');
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            buf_putc(out, ',');
        json_write_string(out, list[i].name);
        BUF_PUT_LITERAL(out, ":{\"DataType\":");
        json_write_string(out, list[i].type);
        if (sqs_attribute_is_binary(&list[i])) {
            BUF_PUT_LITERAL(out, ",\"BinaryValue\":\"");
            base64_encode(list[i].value, out);
            buf_putc(out, '"');
        } else {
            BUF_PUT_LITERAL(out, ",\"StringValue\":");
            json_write_string(out, list[i].value);
        }
        buf_putc(out, '}');
    }
    buf_putc(out, '}');
}

static void md5_add_sized(struct slice bytes)
{
    uint32_t size = htonl((uint32_t)bytes.n);
    sqs_digest_add(SQS_MD5, (struct slice){(const char *)&size, sizeof size});
    sqs_digest_add(SQS_MD5, bytes);
}

void sqs_attributes_write_md5(const struct sqs_attribute *list, size_t count, struct buf *out)
{
    sqs_digest_begin(SQS_MD5);
    for (size_t i = 0; i < count; i++) {
        md5_add_sized(list[i].name);
        md5_add_sized(list[i].type);
        sqs_digest_add(SQS_MD5, slice_of(sqs_attribute_is_binary(&list[i]) ? "\2" : "\1"));
        md5_add_sized(list[i].value);
    }
    sqs_digest_end(SQS_MD5, out);
}
