/* Writes each member of a result as an element. Lists and maps repeat their element. */
#include "worker/sqs/xml.h"

#include "wire/json_field.h"
#include "worker/sqs/attribute.h"
#include "worker/sqs/digest.h"
#include "worker/sqs/text.h"

#define XML_DECLARATION "<?xml version=\"1.0\" encoding=\"UTF-8\"?>"
#define XML_NAMESPACE   " xmlns=\"http://queue.amazonaws.com/doc/2012-11-05/\""

/* The lists and maps of all results. */
static const struct collection {
    const char *member;
    const char *element; /* NULL: it is named after the action */
    const char *key;     /* NULL for a list */
} collections[] = {
    {"Attributes", "Attribute", "Name"},
    {"Failed", "BatchResultErrorEntry", NULL},
    {"MessageAttributes", "MessageAttribute", "Name"},
    {"Messages", "Message", NULL},
    {"QueueUrls", "QueueUrl", NULL},
    {"Successful", NULL, NULL},
    {"Tags", "Tag", "Key"},
    {"queueUrls", "QueueUrl", NULL},
};

struct xml {
    struct buf *out;
    struct arena scratch;
    struct slice action;
    size_t changes; /* how many texts had a character replaced */
};

static void xml_tag(struct xml *xml, const char *start, struct slice name)
{
    buf_put_slice(xml->out, slice_of(start));
    buf_put_slice(xml->out, name);
    buf_putc(xml->out, '>');
}

/* A parser would turn a carriage return that is not escaped into a line feed. */
static void xml_text_element(struct xml *xml, struct slice name, struct slice text)
{
    static const char *const entities[UINT8_MAX + 1] = {
        ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['\r'] = "&#xD;"};
    struct slice clean = sqs_text_clean(&xml->scratch, text);
    size_t written = 0;
    xml->changes += clean.p != text.p;
    xml_tag(xml, "<", name);
    for (size_t i = 0; i < clean.n; i++) {
        const char *entity = entities[(unsigned char)clean.p[i]];
        if (entity == NULL)
            continue;
        buf_put(xml->out, clean.p + written, i - written);
        buf_put_slice(xml->out, slice_of(entity));
        written = i + 1;
    }
    if (written < clean.n)
        buf_put(xml->out, clean.p + written, clean.n - written);
    xml_tag(xml, "</", name);
}

static void xml_members(struct xml *xml, struct json_value object, bool redigest);

static void xml_element(struct xml *xml, struct slice name, struct json_value value)
{
    if (value.type != JSON_OBJECT) {
        xml_text_element(xml, name, json_prose(value, &xml->scratch));
        return;
    }
    xml_tag(xml, "<", name);
    size_t start = xml->out->n, changes = xml->changes;
    xml_members(xml, value, false);
    if (xml->changes > changes && slice_is(name, "Message")) {
        xml->out->n = start;
        xml_members(xml, value, true);
    }
    xml_tag(xml, "</", name);
}

static void xml_collection(struct xml *xml, const struct collection *collection,
                           struct json_value value)
{
    struct json_iter it = json_iterate(value);
    struct json_value key, element;
    struct buf name = {0};
    if (collection->element != NULL)
        buf_put_slice(&name, slice_of(collection->element));
    else
        buf_printf(&name, "%.*sResultEntry", SLICE_ARGS(xml->action));
    while (collection->key == NULL && json_next(&it, &element))
        xml_element(xml, buf_slice(&name), element);
    while (collection->key != NULL && json_next_member(&it, &key, &element)) {
        xml_tag(xml, "<", buf_slice(&name));
        xml_element(xml, slice_of(collection->key), key);
        xml_element(xml, SLICE_LITERAL("Value"), element);
        xml_tag(xml, "</", buf_slice(&name));
    }
    buf_free(&name);
}

/* Writes the MD5 of a message's body or attributes as the client will read them. */
static void xml_digest(struct xml *xml, struct slice name, struct json_value message)
{
    struct arena *arena = &xml->scratch;
    struct sqs_attribute list[SQS_MAX_STORED_ATTRIBUTES];
    struct json_value body, attributes;
    const struct json_field fields[] = {{"Body", &body}, {"MessageAttributes", &attributes}};
    size_t count = 0;
    if (!json_pick(message, JSON_FIELDS(fields), NULL))
        return;
    xml_tag(xml, "<", name);
    if (slice_is(name, "MD5OfBody")) {
        sqs_digest_write(SQS_MD5, sqs_text_clean(arena, json_prose(body, arena)), xml->out);
    } else if (sqs_attributes_read(arena, attributes, SQS_ATTRIBUTES_STORED, list,
                                   SQS_MAX_STORED_ATTRIBUTES, &count, NULL)) {
        for (size_t i = 0; i < count; i++)
            if (!sqs_attribute_is_binary(&list[i]))
                list[i].value = sqs_text_clean(arena, list[i].value);
        sqs_attributes_write_md5(list, count, xml->out);
    }
    xml_tag(xml, "</", name);
}

static const struct collection *collection_named(struct slice member)
{
    for (size_t i = 0; i < sizeof collections / sizeof *collections; i++)
        if (slice_is(member, collections[i].member))
            return &collections[i];
    return NULL;
}

/* Users' names occur only as the keys of maps, so every other member's name is a valid tag. */
static void xml_members(struct xml *xml, struct json_value object, bool redigest)
{
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, &xml->scratch);
        const struct collection *collection = collection_named(name);
        if (collection != NULL)
            xml_collection(xml, collection, value);
        else if (redigest && sqs_text_begins(name, "MD5Of"))
            xml_digest(xml, name, object);
        else if (json_present(value))
            xml_element(xml, name, value);
    }
}

void sqs_xml_write_result(struct slice action, struct slice result, struct slice request_id,
                          struct buf *out)
{
    struct xml xml = {.out = out, .action = action};
    buf_printf(out, XML_DECLARATION "<%.*sResponse" XML_NAMESPACE ">", SLICE_ARGS(action));
    if (result.n > 0) {
        buf_printf(out, "<%.*sResult>", SLICE_ARGS(action));
        xml_members(&xml, (struct json_value){JSON_OBJECT, result}, false);
        buf_printf(out, "</%.*sResult>", SLICE_ARGS(action));
    }
    BUF_PUT_LITERAL(out, "<ResponseMetadata>");
    xml_text_element(&xml, SLICE_LITERAL("RequestId"), request_id);
    buf_printf(out, "</ResponseMetadata></%.*sResponse>", SLICE_ARGS(action));
    arena_free(&xml.scratch);
}

void sqs_xml_write_error(bool sender, const char *code, struct slice message,
                         struct slice request_id, struct buf *out)
{
    struct xml xml = {.out = out};
    BUF_PUT_LITERAL(out, XML_DECLARATION "<ErrorResponse" XML_NAMESPACE "><Error>");
    xml_text_element(&xml, SLICE_LITERAL("Type"), slice_of(sender ? "Sender" : "Receiver"));
    xml_text_element(&xml, SLICE_LITERAL("Code"), slice_of(code));
    xml_text_element(&xml, SLICE_LITERAL("Message"), message);
    BUF_PUT_LITERAL(out, "<Detail/></Error>");
    xml_text_element(&xml, SLICE_LITERAL("RequestId"), request_id);
    BUF_PUT_LITERAL(out, "</ErrorResponse>");
    arena_free(&xml.scratch);
}
