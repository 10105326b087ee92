/* Reads the criteria of a search and compares messages with them. */
#include "worker/messages/search_criteria.h"

#include "wire/uri.h"
#include "wire/utf8.h"
#include "worker/core/payload.h"
#include "worker/messages/search_text.h"

enum { CRITERION_MAX_BYTES = TRANSACTION_ID_MAX_BYTES };

static bool criterion_read(struct slice query, const char *name, struct arena *arena,
                           struct slice *out, struct err *err)
{
    *out = (struct slice){0};
    if (!uri_param_text(query, name, arena, out, err))
        return false;
    if (out->n > CRITERION_MAX_BYTES)
        return err_set(err, "%s has %zu bytes, the limit is %d", name, out->n, CRITERION_MAX_BYTES);
    return utf8_valid(*out) || err_set(err, "%s is not valid UTF-8", name);
}

bool search_criteria_read(struct slice query, struct arena *arena, struct search_criteria *out,
                          struct err *err)
{
    struct slice text;
    if (!criterion_read(query, "transactionId", arena, &out->transaction_id, err) ||
        !criterion_read(query, "header", arena, &out->header, err) ||
        !criterion_read(query, "text", arena, &text, err))
        return false;
    if (out->transaction_id.n + out->header.n + text.n == 0)
        return err_set(err, "transactionId, header or text is required");
    if (out->header.n > 0 && out->header.p[0] == ':')
        return err_set(err, "header must be NAME or NAME:VALUE, and its name is empty");
    /* The broker's ids have version 7, so a search for any other UUID keeps its hash. */
    out->has_message_id = uuid_read(slice_trim(out->transaction_id), &out->message_id) &&
                          out->message_id.bytes[6] >> 4 == 7;
    out->text = text.n > 0 ? search_text_new(arena, text) : NULL;
    return true;
}

size_t search_criteria_hashes(const struct search_criteria *criteria,
                              struct txn_hash out[static SEARCH_MAX_HASHES])
{
    struct slice wanted = criteria->transaction_id, trimmed = slice_trim(wanted);
    if (wanted.n == 0 || criteria->has_message_id)
        return 0;
    out[0] = txn_hash_of(wanted);
    out[1] = txn_hash_of(trimmed);
    return trimmed.n < wanted.n ? 2 : 1;
}

static bool transaction_id_matches(struct slice wanted, struct slice id)
{
    return slice_equal(wanted, id) || (id.n > 0 && slice_equal(slice_trim(wanted), id));
}

static bool original_matches(struct slice transaction_id, struct slice replay_of)
{
    struct json_value id;
    const struct json_field fields[] = {{"transactionId", &id}};
    struct err err;
    if (replay_of.n == 0 || replay_of.p[0] != '{' ||
        !json_pick((struct json_value){JSON_OBJECT, replay_of}, fields, 1, &err) ||
        id.type != JSON_STRING)
        return false;
    struct arena scratch = {0};
    bool same = transaction_id_matches(transaction_id, json_prose(id, &scratch));
    arena_free(&scratch);
    return same;
}

/* The stored name decides where `wanted` is split, so a value may contain colons. */
static bool header_matches(struct slice wanted, struct json_value key, struct json_value value,
                           struct arena *scratch)
{
    struct slice name = json_prose(key, scratch);
    if (name.n > wanted.n || strncasecmp(name.p, wanted.p, name.n) != 0)
        return false;
    if (name.n == wanted.n)
        return true;
    if (wanted.p[name.n] != ':')
        return false;
    struct slice rest = {wanted.p + name.n + 1, wanted.n - name.n - 1};
    struct slice text = json_prose(value, scratch);
    return slice_equal(text, rest) || slice_equal(text, slice_trim(rest));
}

static bool headers_match(struct slice wanted, struct slice headers)
{
    struct json_value key, value;
    struct arena scratch = {0};
    bool found = false;
    if (headers.n == 0 || headers.p[0] != '{')
        return false;
    struct json_iter it = json_iterate((struct json_value){JSON_OBJECT, headers});
    while (!found && json_next_member(&it, &key, &value))
        found = header_matches(wanted, key, value, &scratch);
    arena_free(&scratch);
    return found;
}

static enum search_verdict text_judge(const struct search_text *text, struct worker *w,
                                      const struct payload *payload)
{
    if (!payload->encrypted)
        return search_text_finds(text, payload->content) ? SEARCH_HIT : SEARCH_MISS;
    struct buf plain = {0};
    struct err err;
    enum search_verdict verdict = SEARCH_UNDECRYPTABLE;
    if (payload_write_json(w, payload, &plain, &err))
        verdict = search_text_finds(text, buf_slice(&plain)) ? SEARCH_HIT : SEARCH_MISS;
    buf_free(&plain);
    return verdict;
}

enum search_verdict search_criteria_judge(const struct search_criteria *criteria, struct worker *w,
                                          const struct frame *frame)
{
    struct payload payload;
    payload_open(frame, &payload);
    if (criteria->transaction_id.n > 0 &&
        !transaction_id_matches(criteria->transaction_id, frame->transaction_id) &&
        !(criteria->has_message_id && uuid_equal(&criteria->message_id, &frame->message_id)) &&
        !original_matches(criteria->transaction_id, payload.attributes.replay_of))
        return SEARCH_MISS;
    if (criteria->header.n > 0 && !headers_match(criteria->header, payload.attributes.headers))
        return SEARCH_MISS;
    return criteria->text == NULL ? SEARCH_HIT : text_judge(criteria->text, w, &payload);
}
