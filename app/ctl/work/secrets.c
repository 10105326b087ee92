/* A secret is recognised as it was sent, and with the escapes of URLs, JSON and HTML. */
#include "ctl/work/secrets.h"

#include "wire/base64.h"
#include "wire/uri.h"

#include <ctype.h>
#include <curl/curl.h>

enum {
    SECRET_MIN_BYTES = 4, /* so that ?v=1 does not hide every 1 */
    WORD_MAX_BYTES = 7,   /* a secret this short may be a part of an ordinary word */
    ESCAPE_MAX_BYTES = 6,
};

static void secrets_keep(struct secrets *secrets, struct slice value, size_t min_bytes)
{
    if (value.n < min_bytes)
        return;
    struct slice sent = arena_copy(&secrets->arena, value), decoded;
    buf_put(&secrets->list, &sent, sizeof sent);
    if (uri_decode(sent, false, &secrets->arena, &decoded) && !slice_equal(sent, decoded))
        buf_put(&secrets->list, &decoded, sizeof decoded);
    if (secrets->longest < value.n * ESCAPE_MAX_BYTES)
        secrets->longest = value.n * ESCAPE_MAX_BYTES;
}

void secrets_add_whole(struct secrets *secrets, struct slice value)
{
    secrets_keep(secrets, value, SECRET_MIN_BYTES);
}

void secrets_add(struct secrets *secrets, struct slice value)
{
    secrets_add_whole(secrets, value);
    for (size_t start = 0, end = 0; start < value.n; start = ++end) {
        while (end < value.n && strchr(" \t\r\n;,&\"", value.p[end]) == NULL)
            end++;
        if (end - start < value.n)
            secrets_add_whole(secrets, (struct slice){value.p + start, end - start});
        const char *equals = memchr(value.p + start, '=', end - start);
        if (equals != NULL)
            secrets_add_whole(secrets,
                              (struct slice){equals + 1, (size_t)(value.p + end - equals - 1)});
    }
}

static struct slice url_part(CURLU *parts, CURLUPart which, unsigned flags, struct arena *arena)
{
    char *text = NULL;
    if (curl_url_get(parts, which, &text, flags) != CURLUE_OK)
        return SLICE_LITERAL("");
    struct slice copy = arena_copy(arena, slice_of(text));
    curl_free(text);
    return copy;
}

bool secrets_add_url(struct secrets *secrets, const char *url)
{
    CURLU *parts = curl_url();
    curl_url_set(parts, CURLUPART_URL, url, 0);
    struct slice user = url_part(parts, CURLUPART_USER, CURLU_URLDECODE, &secrets->arena);
    struct slice password = url_part(parts, CURLUPART_PASSWORD, CURLU_URLDECODE, &secrets->arena);
    secrets_add(secrets, url_part(parts, CURLUPART_QUERY, 0, &secrets->arena));
    curl_url_cleanup(parts);
    if (user.n + password.n == 0)
        return false;
    struct buf pair = {0}, basic = {0};
    buf_put_slice(&pair, user);
    buf_putc(&pair, ':');
    buf_put_slice(&pair, password);
    base64_encode(buf_slice(&pair), &basic);
    secrets_keep(secrets, buf_slice(&basic), 1);
    secrets_keep(secrets, password, 1);
    secrets_keep(secrets, user, password.n > 0 ? WORD_MAX_BYTES + 1 : 1); /* it may be a key */
    buf_free(&pair);
    buf_free(&basic);
    return true;
}

static size_t prefix_length(struct slice text, const char *prefix)
{
    size_t length = strlen(prefix);
    return text.n >= length && strncasecmp(text.p, prefix, length) == 0 ? length : 0;
}

/* The length of the byte's escape at the start of a text that is not empty, or 0. */
static size_t escape_length(char byte, struct slice text)
{
    static const char digits[] = "0123456789abcdef";
    static const struct {
        char byte;
        const char *escape;
    } named[] = {{'&', "&amp;"},  {'<', "&lt;"},    {'>', "&gt;"}, {'"', "&quot;"},
                 {'\'', "&#39;"}, {'\'', "&#039;"}, {'/', "\\/"},  {'"', "\\\""},
                 {'\\', "\\\\"},  {' ', "+"},       {'+', " "},    {'+', "%20"}};
    if (strchr("%\\&+ ", *text.p) == NULL)
        return 0;
    char high = digits[(uint8_t)byte >> 4], low = digits[byte & 15];
    const char numeric[][ESCAPE_MAX_BYTES + 1] = {
        {'%', high, low}, {'\\', 'u', '0', '0', high, low}, {'&', '#', 'x', high, low, ';'}};
    size_t length = 0;
    for (size_t i = 0; length == 0 && i < sizeof numeric / sizeof *numeric; i++)
        length = prefix_length(text, numeric[i]);
    for (size_t i = 0; length == 0 && i < sizeof named / sizeof *named; i++)
        length = named[i].byte == byte ? prefix_length(text, named[i].escape) : 0;
    return length;
}

/* How many bytes at the start of the text spell the secret, or 0. */
static size_t secret_match(struct slice secret, struct slice text)
{
    if (text.n >= secret.n && memcmp(text.p, secret.p, secret.n) == 0)
        return secret.n;
    size_t at = 0;
    for (size_t i = 0; i < secret.n; i++) {
        if (at == text.n)
            return 0;
        size_t length = escape_length(secret.p[i], (struct slice){text.p + at, text.n - at});
        if (length == 0 && text.p[at] != secret.p[i])
            return 0;
        at += length > 0 ? length : 1;
    }
    return at;
}

static bool match_is_in_word(struct slice text, size_t at, size_t length)
{
    bool after_escape = at >= 3 && text.p[at - 3] == '%';
    return length <= WORD_MAX_BYTES &&
           ((at > 0 && isalpha((unsigned char)text.p[at - 1]) && !after_escape) ||
            (at + length < text.n && isalpha((unsigned char)text.p[at + length])));
}

void secrets_hide(const struct secrets *secrets, struct buf *text)
{
    const struct slice *list = (const struct slice *)(const void *)secrets->list.p;
    struct buf shown = {0};
    for (size_t at = 0, hidden_end = 0; at < text->n; at++) {
        for (size_t i = 0; i < secrets->list.n / sizeof *list; i++) {
            size_t length = secret_match(list[i], (struct slice){text->p + at, text->n - at});
            if (length == 0 || match_is_in_word(buf_slice(text), at, length))
                continue;
            if (at >= hidden_end)
                BUF_PUT_LITERAL(&shown, "***");
            if (hidden_end < at + length)
                hidden_end = at + length;
        }
        if (at >= hidden_end)
            buf_putc(&shown, text->p[at]);
    }
    buf_free(text);
    *text = shown;
}

char *secrets_strip_url(const char *url)
{
    static const CURLUPart hidden[] = {CURLUPART_USER, CURLUPART_PASSWORD, CURLUPART_QUERY,
                                       CURLUPART_FRAGMENT};
    char *shown = NULL;
    CURLU *parts = curl_url();
    bool valid = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK;
    for (size_t i = 0; valid && i < sizeof hidden / sizeof *hidden; i++)
        valid = curl_url_set(parts, hidden[i], NULL, 0) == CURLUE_OK;
    if (valid)
        curl_url_get(parts, CURLUPART_URL, &shown, 0);
    curl_url_cleanup(parts);
    return shown;
}

void secrets_free(struct secrets *secrets)
{
    arena_free(&secrets->arena);
    buf_free(&secrets->list);
}
