/* The credentials stand between "://" and the last "@" before the path. */
#include "ctl/remote/url.h"

/* Appends the text up to the end of its first "://", or else all of it. Returns the rest. */
static struct slice url_put_scheme(struct buf *out, struct slice text)
{
    const struct slice mark = SLICE_LITERAL("://");
    const char *found = text.n > 0 ? memmem(text.p, text.n, mark.p, mark.n) : NULL;
    size_t length = found != NULL ? (size_t)(found - text.p) + mark.n : text.n;
    buf_put(out, text.p, length);
    return (struct slice){text.p + length, text.n - length};
}

static size_t length_before(struct slice text, const char *ends)
{
    size_t length = 0;
    while (length < text.n && strchr(ends, text.p[length]) == NULL)
        length++;
    return length;
}

/* The length up to and including the last "@" among the first bytes; 0 if there is none. */
static size_t credentials_length(struct slice text, size_t bytes)
{
    while (bytes > 0 && text.p[bytes - 1] != '@')
        bytes--;
    return bytes;
}

void url_put_bare(struct buf *out, struct slice url)
{
    struct slice rest = url_put_scheme(out, url);
    size_t hidden = credentials_length(rest, length_before(rest, "/?#"));
    buf_put(out, rest.p + hidden, rest.n - hidden);
}

/* A password with a bare "/", "?" or "#" reaches beyond what counts as the host. */
static void url_put_rest(struct buf *out, struct slice rest)
{
    size_t host_end = length_before(rest, "/?#"), hidden = credentials_length(rest, rest.n);
    if (hidden > host_end && length_before(rest, ":") < hidden)
        BUF_PUT_LITERAL(out, "***@");
    else
        hidden = credentials_length(rest, host_end);
    buf_put(out, rest.p + hidden, rest.n - hidden);
}

void url_put_shown(struct buf *out, struct slice url)
{
    url_put_rest(out, url_put_scheme(out, url));
}

void url_put_text(struct buf *out, struct slice text)
{
    while ((text = url_put_scheme(out, text)).n > 0) {
        size_t length = length_before(text, " ");
        url_put_rest(out, (struct slice){text.p, length});
        text = (struct slice){text.p + length, text.n - length};
    }
}
