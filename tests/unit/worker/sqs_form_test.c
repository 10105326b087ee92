/* SQS's forms as JSON: each way to write a list or a map, the errors, and forms made at random.
 * objects: worker/sqs/form */
#include "base/buf.h"
#include "worker/sqs/form.h"

#include "../soak.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define COUNT(a) (sizeof(a) / sizeof *(a))

static struct sqs_fault fault;

/* Returns the JSON, which must be valid, or NULL after a fault. The form is a copy of its exact
 * size, so that the address sanitizer sees a read outside. The caller frees the result. */
static char *convert(struct slice form)
{
    struct arena arena = {0};
    struct slice action;
    struct json_value input, valid;
    char *copy = memcpy(mem_alloc(form.n), form.p, form.n), *json = NULL;
    fault.err.text[0] = '\0';
    if (sqs_form_read(&arena, (struct slice){copy, form.n}, &action, &input, &fault)) {
        assert_true(json_validate(input.raw, &valid, NULL) && valid.type == JSON_OBJECT);
        json = strndup(input.raw.p, input.raw.n);
    }
    assert_true(json != NULL || fault.err.text[0] != '\0');
    arena_free(&arena);
    free(copy);
    return json;
}

static void assert_fault(struct slice form, const char *text)
{
    char *json = convert(form);
    if (json != NULL || strstr(fault.err.text, text) == NULL)
        fail_msg("%.*s: %s", SLICE_ARGS(form), json != NULL ? json : fault.err.text);
    free(json);
}

static void test_valid_forms(void **)
{
    static const char *const cases[][2] = {
        {"Action=A&Version=1&&", "{}"},
        {"B=a+b%2B%22&Action=A&X.1", "{\"B\":\"a b+\\\"\",\"X.1\":\"\"}"},
        {"Action=A&TagKey.10=c&TagKey.2=b&TagKey%2E1=", "{\"TagKeys\":[\"\",\"b\",\"c\"]}"},
        {"Action=A&AttributeName=All", "{\"AttributeNames\":[\"All\"]}"},
        {"Action=A&AttributeNames.member.1=All", "{\"AttributeNames\":[\"All\"]}"},
        {"Action=A&TagKeys=&Attribute=", "{\"TagKeys\":[],\"Attributes\":{}}"},
        {"Action=A&Tag.Value=v&Tag.Key=k", "{\"Tags\":{\"k\":\"v\"}}"},
        {"Action=CreateQueue&Tags.entry.1.key=k&Tags.entry.1.value=", "{\"tags\":{\"k\":\"\"}}"},
        {"Action=A&Attribute.2.Name=b&Attribute.1.Value=1&Attribute.2.Value=2&Attribute.1.Name=a",
         "{\"Attributes\":{\"a\":\"1\",\"b\":\"2\"}}"},
        {"Action=A&Entries.1.MessageAttribute.1.Value.StringListValue.1=s&Entries.2.Id=b&"
         "SendMessageBatchRequestEntry.1.MessageAttribute.1.Name=n",
         "{\"Entries\":[{\"MessageAttributes\":{\"n\":{\"StringListValues\":[\"s\"]}}},"
         "{\"Id\":\"b\"}]}"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        char *json = convert(slice_of(cases[i][0]));
        assert_string_equal(json != NULL ? json : fault.err.text, cases[i][1]);
        free(json);
    }
}

static void test_errors_name_the_parameter(void **)
{
    static const char *const cases[][2] = {
        {"B=1", "Action is required"},
        {"Action=A&Action=B", "Action is given twice"},
        {"Action=A&B=1&B=2", "B is given twice"},
        {"Action=A&B=%4", "B has a malformed"},
        {"Action=A&B=%c3", "B is not valid UTF-8"},
        {"Action=A&TagKey.1=a&TagKey.1=b", "TagKey.1 is given twice"},
        {"Action=A&TagKey.-1=a", "TagKey.-1 must have an index"},
        {"Action=A&TagKey.1234567890=a", "TagKey.1234567890 must have an index"},
        {"Action=A&Tag.1.Key=k", "Tag.1.Key has no Value"},
        {"Action=A&Tag.1.Value=v", "Tag.1.Value has no Name or Key"},
        {"Action=A&Tag.1.Key=k&Tag.1.Key=l&Tag.1.Value=v", "Tag.1.Key is given twice"},
        {"Action=A&Tag.1.Other=v", "Tag.1.Other must end in"},
        {"Action=A&Entries.1=a&Entries.1.Id=b", "Entries.1 has both"},
        {"Action=A&Entries.1.Entries.1.Entries.1.Id=a", "1.Id has too many parts"},
    };
    for (size_t i = 0; i < COUNT(cases); i++)
        assert_fault(slice_of(cases[i][0]), cases[i][1]);
}

static void test_limits(void **)
{
    struct buf form = {0};
    buf_printf(&form, "Action=A&%0257d=1", 0);
    assert_fault(buf_slice(&form), "more than 256 bytes");
    for (int i = 0; i < SQS_FORM_MAX_PARAMETERS; i++)
        buf_putc(&form, '&');
    assert_fault(buf_slice(&form), "more than 2000 parameters");
    while (form.n <= SQS_FORM_MAX_BYTES)
        buf_printf(&form, "%04096d", 0);
    assert_fault(buf_slice(&form), "the limit is 8388608");
    buf_free(&form);
}

static void test_random_forms(void **)
{
    static const char *const steps[] = {
        "Entries.1", "Entries.2", "Tag.1", "Tag",   "TagKey", "Attribute.1", "Name", "Value", "Key",
        "Value",     "member",    "1",     "%22\\", "Id",     "%00",         "",     "%"};
    unsigned seed = 1;
    int valid = 0, rounds = sized(200000);
    struct buf form = {0};
    for (int round = 0; round < rounds; round++) {
        buf_clear(&form);
        BUF_PUT_LITERAL(&form, "Action=A");
        for (int parameters = rand_r(&seed) % 6; parameters > 0; parameters--) {
            for (int step = 0, count = 1 + rand_r(&seed) % 4; step < count; step++)
                buf_printf(&form, "%c%s", step == 0 ? '&' : '.',
                           steps[(size_t)rand_r(&seed) % COUNT(steps)]);
            buf_printf(&form, "=%s", steps[(size_t)rand_r(&seed) % COUNT(steps)]);
        }
        char *json = convert(buf_slice(&form));
        valid += json != NULL;
        free(json);
    }
    assert_in_range(valid, rounds / 10, rounds - rounds / 10);
    buf_free(&form);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_valid_forms),
        cmocka_unit_test(test_errors_name_the_parameter),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_random_forms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
