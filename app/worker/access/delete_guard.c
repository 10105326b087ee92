/* Tells the harmless parameters and body fields of a DELETE from possible filters. */
#include "worker/access/delete_guard.h"

#include "wire/json_field.h"
#include "wire/uri.h"
#include "worker/access/change_guard.h"

#include <fnmatch.h>

/* These lists hold fnmatch() patterns, which match in any letter case. */
static const char *const cache_busters[] = {
    "_",      "_t",       "_ts",          "_dc",   "t",    "ts",     "cb",  "cache",
    "_cache", "no*cache", "*cache*bust*", "nonce", "rand", "random", "rnd", NULL};
static const char *const annotations[] = {
    "reason",      "comment",         "note",  "description", "actor", "requested*by", "deleted*by",
    "*request*id", "idempotency*key", "utm_*", NULL};
static const char *const transport_options[] = {
    "pretty",     "format",    "verbose", "debug",       "lang",    "locale", "timeout",
    "wait",       "async",     "v",       "api*version", "api*key", "token",  "access*token",
    "auth*token", "api*token", "_token",  "*csrf*",      "_method", NULL};
static const char *const confirmations[] = {"force", "confirm", "confirmed", "yes", NULL};
static const char *const widening_flags[] = {"all",
                                             "cascade",
                                             "recursive",
                                             "purge",
                                             "hard",
                                             "permanent",
                                             "deleteData",
                                             "delete_data",
                                             "deleteMetadata",
                                             "delete_metadata",
                                             "deleteMessages",
                                             "delete_messages",
                                             NULL};
static const char *const narrowing_flags[] = {"dry*run", "if*empty", "if*unused", NULL};
static const char *const words_for_yes[] = {"true", "1", "yes", "on", NULL};
static const char *const words_for_no[] = {"false", "0", "no", "off", NULL};

struct guard {
    const struct route_call *call;
    const struct delete_rule *rule;
    struct arena *arena;
    struct slice query;
};

static bool matches_any(struct slice word, const char *const *patterns)
{
    char text[64] = "";
    if (word.n == 0 || word.n >= sizeof text)
        return false;
    memcpy(text, word.p, word.n);
    while (*patterns != NULL && fnmatch(*patterns, text, FNM_CASEFOLD) != 0)
        patterns++;
    return *patterns != NULL;
}

/* The route's filter with this name in any letter case, or NULL. */
static const char *find_filter(const struct guard *g, struct slice name)
{
    for (const char *const *filter = g->rule->filters; filter != NULL && *filter != NULL; filter++)
        if (slice_is_any_case(name, *filter))
            return *filter;
    return NULL;
}

static bool repeats_path(const struct guard *g, struct slice name, struct slice value)
{
    for (size_t i = 0; i < ROUTE_MAX_NAMES && g->rule->path_fields[i] != NULL; i++)
        if (change_guard_repeats(name, value, g->rule->path_fields[i], g->call->names[i], g->arena))
            return true;
    return false;
}

static bool field_is_harmless(const struct guard *g, struct slice name, struct slice value)
{
    const char *filter = find_filter(g, name);
    struct slice applied = {0};
    if (g->rule->body_field != NULL && slice_is_any_case(name, g->rule->body_field))
        return true;
    if (matches_any(name, confirmations))
        return !matches_any(value, words_for_no);
    /* Another value may select a part, as in purge=completed. */
    if (matches_any(name, widening_flags) && (value.n == 0 || matches_any(value, words_for_yes)))
        return true;
    if (filter != NULL) /* in the body or misspelled, so it is not applied */
        return uri_param_text(g->query, filter, g->arena, &applied, NULL) &&
               slice_equal(value, applied);
    if (matches_any(name, narrowing_flags))
        return matches_any(value, words_for_no);
    return matches_any(name, cache_busters) || matches_any(name, annotations) ||
           matches_any(name, transport_options) || repeats_path(g, name, value);
}

bool delete_guard_ignores(const struct route_call *c, const struct delete_rule *rule,
                          struct slice name, struct slice value)
{
    struct guard g = {c, rule, request_arena(c->r), input_current()->query};
    return field_is_harmless(&g, name, value);
}

/* Nothing, or a cache buster without a name, as in ?1772359200. */
static bool is_bare_number(const struct guard *g, struct slice name, struct slice value)
{
    return value.n == 0 && strspn(arena_cstr(g->arena, name), "0123456789.") == name.n;
}

/* Checks the query, or a body in the same form. *key is the first name that is not harmless. */
static bool pairs_are_harmless(const struct guard *g, struct slice pairs, bool in_query,
                               struct slice *key)
{
    struct slice name, value;
    for (const char *p = pairs.p; uri_pair(&p, pairs.p + pairs.n, key, &value);) {
        if (!uri_decode(*key, true, g->arena, &name))
            return false;
        const char *filter = find_filter(g, name);
        if (in_query && (filter != NULL ? slice_is(name, filter) : is_bare_number(g, name, value)))
            continue;
        if (!uri_decode(value, true, g->arena, &value) || !field_is_harmless(g, name, value))
            return false;
    }
    return true;
}

static bool members_are_harmless(const struct guard *g, struct json_value object,
                                 struct slice *name)
{
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        *name = json_prose(key, g->arena);
        if (json_present(value) && !field_is_harmless(g, *name, json_prose(value, g->arena)))
            return false;
    }
    return true;
}

static bool check_body(const struct guard *g, struct err *err)
{
    enum { MAX_BYTES = 16384 }; /* bounds the work: each field may search the query */
    struct slice text = request_body(g->call->r), name = slice_trim(text);
    struct json_value body;
    bool harmless, is_read = false;
    if (text.n > MAX_BYTES)
        return err_set(err, "the body of a DELETE has %zu bytes, the limit is %d", text.n,
                       MAX_BYTES);
    if (!json_field_optional_document(text, &body, NULL))
        harmless = pairs_are_harmless(g, slice_trim(text), false, &name);
    else if (body.type != JSON_OBJECT)
        harmless = slice_is(body.raw, "\"\"");
    else if (slice_is(body.raw, "{}"))
        return true;
    else {
        harmless = members_are_harmless(g, body, &name);
        is_read = g->rule->body_field != NULL;
    }
    if (!harmless)
        return err_set(err,
                       "%.*s might narrow the deletion, but this route reads no body; send filters "
                       "as query parameters",
                       INPUT_QUOTE(name));
    if (!is_read)
        input_ignore("the body is not used here and was ignored");
    return true;
}

/* The parameters that pass stay unread, and get the usual warning for that. */
static bool check_query(const struct guard *g, struct err *err)
{
    struct slice name;
    struct buf known = {0};
    if (pairs_are_harmless(g, g->query, true, &name))
        return true;
    for (const char *const *filter = g->rule->filters; filter != NULL && *filter != NULL; filter++)
        buf_printf(&known, "%s%s", known.n > 0 ? ", " : "", *filter);
    if (known.n == 0)
        BUF_PUT_LITERAL(&known, "none");
    (void)err_set(
        err,
        "unknown query parameter %.*s: it might narrow the deletion, and this route accepts %.*s",
        INPUT_QUOTE(name), (int)known.n, known.p);
    buf_free(&known);
    return false;
}

bool delete_guard_admit(const struct route_call *c, const struct delete_rule *rule)
{
    struct guard g = {.call = c, .rule = rule, .arena = request_arena(c->r)};
    struct slice path;
    struct err err;
    uri_split(request_head(c->r)->target, &path, &g.query);
    if (check_query(&g, &err) && check_body(&g, &err))
        return true;
    request_answer_error(c->r, 400, "%s", err.text);
    return false;
}
