/* The exception comes first, because the first line of an error is the dead letter's reason. */
#include "ctl/work/excerpt.h"

#include "ctl/work/exception.h"
#include "ctl/work/page.h"
#include "wire/json.h"

enum {
    SEARCHED_BYTES = 16384, /* at each end, for an exception */
    /* With JOB_OUTPUT_BYTES and the status, these fit the 2000 bytes that the broker keeps. */
    EXCEPTION_BYTES = 200,
    END_BYTES = 700,
    MESSAGE_DEPTH = 3, /* as in {"errors":[{"message":"text"}]} */
};

void excerpt_add(struct excerpt *excerpt, struct slice more)
{
    struct buf *text = &excerpt->text;
    buf_put_slice(text, more);
    if (text->n < (size_t)3 * SEARCHED_BYTES)
        return;
    excerpt->gap = SEARCHED_BYTES;
    memmove(text->p + excerpt->gap, text->p + text->n - SEARCHED_BYTES, SEARCHED_BYTES);
    text->n = excerpt->gap + SEARCHED_BYTES;
}

/* The gap may have cut a secret in two, so the bytes beside it are dropped. */
void excerpt_hide(struct excerpt *excerpt, const struct secrets *secrets)
{
    struct buf *text = &excerpt->text, end = {0};
    if (excerpt->gap > 0) {
        buf_put(&end, text->p + excerpt->gap, text->n - excerpt->gap);
        text->n = excerpt->gap;
    }
    secrets_hide(secrets, text);
    if (excerpt->gap == 0)
        return;
    secrets_hide(secrets, &end);
    excerpt->gap = text->n = text->n > secrets->longest ? text->n - secrets->longest : 0;
    if (end.n > secrets->longest)
        buf_put(text, end.p + secrets->longest, end.n - secrets->longest);
    buf_free(&end);
}

/* The most specific member comes first: beside a message, "error" often only names the status. */
static struct json_value error_member(struct json_value object)
{
    static const char *const names[] = {"\"message\"", "\"errorMessage\"", "\"error_description\"",
                                        "\"detail\"",  "\"msg\"",          "\"description\"",
                                        "\"error\"",   "\"errors\"",       "\"title\""};
    struct json_value name, value;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        for (struct json_iter it = json_iterate(object); json_next_member(&it, &name, &value);)
            if (slice_is_any_case(name.raw, names[i]) && value.type >= JSON_STRING &&
                value.raw.n > strlen("\"\""))
                return value;
    return (struct json_value){.type = JSON_ABSENT};
}

/* The JSON follows its message, because its other members may help too. */
static bool error_put_json(struct buf *out, struct slice text)
{
    struct json_value value;
    struct err err;
    if (!json_validate(text, &value, &err) || value.type == JSON_STRING)
        return false;
    for (int depth = 0; depth < MESSAGE_DEPTH; depth++) {
        struct json_iter it = json_iterate(value);
        if (value.type == JSON_OBJECT)
            value = error_member(value);
        else if (value.type != JSON_ARRAY || !json_next(&it, &value))
            break;
    }
    if (value.type != JSON_STRING)
        return false;
    struct arena arena = {0};
    buf_put_slice(out, slice_trim(json_prose(value, &arena)));
    buf_putc(out, '\n');
    buf_put_slice(out, text);
    arena_free(&arena);
    return true;
}

void excerpt_decode(struct excerpt *excerpt, const struct secrets *secrets)
{
    struct slice text = buf_slice(&excerpt->text);
    struct buf decoded = {0};
    if (page_is_html(text))
        page_put_text(&decoded, text, excerpt->gap);
    else if (text.n == 0 || !error_put_json(&decoded, text))
        return;
    secrets_hide(secrets, &decoded); /* decoding can reveal one */
    buf_free(&excerpt->text);
    *excerpt = (struct excerpt){.text = decoded};
}

void excerpt_decode_output(struct excerpt *excerpt, const struct secrets *secrets)
{
    struct slice text = buf_slice(&excerpt->text);
    if (page_is_html(text) && exception_find(text).n == 0)
        excerpt_decode(excerpt, secrets);
}

/* The position, moved back to the start of its UTF-8 character. */
static size_t text_boundary(struct slice text, size_t at)
{
    if (at >= text.n)
        return text.n;
    for (int back = 0; back < 3 && at > 0 && ((uint8_t)text.p[at] & 0xc0) == 0x80; back++)
        at--;
    return at;
}

/* An end that only repeats the start is left out. */
static void text_put_ends(struct buf *out, struct slice text)
{
    if (text.n <= JOB_OUTPUT_BYTES + END_BYTES) {
        buf_put_slice(out, text);
        return;
    }
    size_t from = text_boundary(text, text.n - END_BYTES);
    struct slice start = slice_trim(job_text_start(text)), end = {text.p + from, text.n - from};
    buf_put_slice(out, start);
    if (memmem(start.p, start.n, end.p, end.n) != NULL)
        return;
    BUF_PUT_LITERAL(out, "\n[...]\n");
    buf_put_slice(out, end);
}

void excerpt_quote(struct job *job, const struct excerpt *chief, const struct excerpt *lesser)
{
    struct buf both = {0};
    struct slice exception = exception_find(buf_slice(&chief->text));
    if (lesser != NULL && exception.n == 0)
        exception = exception_find(buf_slice(&lesser->text));
    buf_put_slice(&both, slice_trim(buf_slice(&chief->text)));
    if (lesser != NULL && both.n < JOB_OUTPUT_BYTES) {
        buf_putc(&both, '\n');
        buf_put_slice(&both, buf_slice(&lesser->text));
    }
    struct slice text = slice_trim(buf_slice(&both));
    if (text.n > 0)
        BUF_PUT_LITERAL(&job->error, ": ");
    if (exception.n > text.n || !slice_equal(exception, (struct slice){text.p, exception.n})) {
        buf_put(&job->error, exception.p, text_boundary(exception, EXCEPTION_BYTES));
        buf_putc(&job->error, '\n');
    }
    text_put_ends(&job->error, text);
    buf_free(&both);
}

void excerpt_free(struct excerpt *excerpt)
{
    buf_free(&excerpt->text);
}
