/* Turns lists of entity tags (RFC 9110, section 13.1) into members of an operation. */
#include "worker/kv/kv_condition.h"

static const struct {
    const char *header, *member;
} conditions[] = {{"If-Match", "ifMatch"}, {"If-None-Match", "ifNoneMatch"}};

static bool is_version(struct slice tag)
{
    for (size_t i = 0; i < tag.n; i++)
        if (tag.p[i] < '0' || tag.p[i] > '9')
            return false;
    return tag.n > 0;
}

static bool is_separator(char c)
{
    return c == ',' || c == ' ' || c == '\t';
}

/* Reads the tag at *at and moves behind it. *tag is a version or "*", or empty for a tag that no
 * key can have. A weak tag counts like a strong one, because a proxy that compresses an answer
 * weakens its ETag. A version may lack its quotes. */
static bool tag_read(const char **at, const char *end, struct slice *tag)
{
    const char *p = *at;
    if (end - p > 2 && memcmp(p, "W/", 2) == 0)
        p += 2;
    if (*p != '"') {
        while (*at < end && !is_separator(**at))
            (*at)++;
        *tag = (struct slice){p, (size_t)(*at - p)};
        return is_version(*tag) || slice_is(*tag, "*");
    }
    const char *close = memchr(p + 1, '"', (size_t)(end - p - 1));
    if (close == NULL)
        return false;
    *tag = (struct slice){p + 1, (size_t)(close - p - 1)};
    if (!is_version(*tag))
        tag->n = 0;
    *at = close + 1;
    return *at == end || is_separator(**at);
}

bool kv_condition_write_tags(struct slice list, struct buf *out)
{
    struct slice tag;
    size_t count = 0;
    for (const char *at = list.p, *end = list.p + list.n; at < end;) {
        if (is_separator(*at)) {
            at++;
            continue;
        }
        if (!tag_read(&at, end, &tag))
            return false;
        buf_printf(out, "%c\"%.*s\"", count++ == 0 ? '[' : ',', SLICE_ARGS(tag));
    }
    buf_putc(out, ']');
    return count > 0;
}

bool kv_condition_apply(struct request *r, bool single, struct kv_ops *ops, struct refusal *refusal)
{
    for (size_t i = 0; ops->writes && i < sizeof conditions / sizeof *conditions; i++) {
        struct slice list = request_header(r, conditions[i].header);
        if (list.n == 0)
            continue;
        if (!single)
            return refusal_set(refusal, 400, "kv_bad_request", "kv_bad_condition",
                               "%s needs a key in the path; in a batch or transaction, use expect",
                               conditions[i].header);
        struct buf text = {0};
        buf_printf(&text, "[{\"%s\":", conditions[i].member);
        bool valid = kv_condition_write_tags(list, &text);
        buf_putc(&text, ',');
        buf_put(&text, ops->ops.p + 2, ops->ops.n - 2); /* what follows its [{ */
        ops->ops = arena_copy(request_arena(r), buf_slice(&text));
        buf_free(&text);
        if (!valid)
            return refusal_set(refusal, 400, "kv_bad_request", "kv_bad_condition",
                               "%s must be * or a list of ETags such as \"12\"",
                               conditions[i].header);
    }
    return true;
}
