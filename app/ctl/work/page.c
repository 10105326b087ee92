/* Reads any bytes as HTML, in one pass. The result is plain text, and may contain "<". */
#include "ctl/work/page.h"

#include <ctype.h>
#include <stdlib.h>

enum { ENTITY_MAX_BYTES = 10, CODE_POINT_MAX = 0x10ffff };

struct reader {
    struct buf title, body, line;
    bool in_title, in_pre, in_paragraph;
    bool starts_with_paragraph; /* of the body */
};

static bool text_starts(struct slice text, const char *start)
{
    return text.n >= strlen(start) && strncasecmp(text.p, start, strlen(start)) == 0;
}

static struct slice text_from(struct slice text, size_t at)
{
    return (struct slice){text.p + at, text.n - at};
}

/* The position of the first match from `at`, or the text's length. */
static size_t text_find(struct slice text, size_t at, const char *wanted)
{
    while (at < text.n && !text_starts(text_from(text, at), wanted))
        at++;
    return at;
}

/* Whether the text starts with one of the names, which spaces separate. */
static bool tag_is(struct slice text, const char *names)
{
    for (const char *end; *names != '\0'; names = end + (*end == ' ')) {
        end = strchrnul(names, ' ');
        size_t n = (size_t)(end - names);
        if (text.n > n && strncasecmp(text.p, names, n) == 0 &&
            (isspace((unsigned char)text.p[n]) || text.p[n] == '>' || text.p[n] == '/'))
            return true;
    }
    return false;
}

bool page_is_html(struct slice output)
{
    output = slice_trim(output);
    return text_starts(output, "<!doctype html") || text_starts(output, "<!--") ||
           (text_starts(output, "<") &&
            tag_is(text_from(output, 1), "html head title body h1 h2 div p pre br"));
}

static void code_point_put(struct buf *out, unsigned long code)
{
    static const unsigned char lead[] = {0, 0xc0, 0xe0, 0xf0};
    int more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    buf_putc(out, (char)(lead[more] | code >> 6 * more));
    while (more-- > 0)
        buf_putc(out, (char)(0x80 | (code >> 6 * more & 0x3f)));
}

/* The text starts with "&". Returns the bytes read; an unknown entity is kept as written. */
static size_t entity_put(struct buf *out, struct slice text)
{
    static const struct {
        const char *name;
        char byte;
    } named[] = {{"&amp;", '&'},  {"&lt;", '<'},    {"&gt;", '>'},
                 {"&quot;", '"'}, {"&apos;", '\''}, {"&nbsp;", ' '}};
    for (size_t i = 0; i < sizeof named / sizeof *named; i++) {
        if (text_starts(text, named[i].name)) {
            buf_putc(out, named[i].byte);
            return strlen(named[i].name);
        }
    }
    char entity[ENTITY_MAX_BYTES + 1] = {0}, *end = entity;
    memcpy(entity, text.p, text.n < ENTITY_MAX_BYTES ? text.n : ENTITY_MAX_BYTES);
    bool hex = text_starts(text, "&#x");
    unsigned long code = entity[1] == '#' ? strtoul(entity + 2 + hex, &end, hex ? 16 : 10) : 0;
    if (*end != ';' || code == 0 || code > CODE_POINT_MAX) {
        buf_putc(out, '&');
        return 1;
    }
    code_point_put(out, code);
    return (size_t)(end - entity) + 1;
}

/* A line keeps its indent, which marks a stack frame. A heading often repeats the title. */
static void reader_end_line(struct reader *reader)
{
    if (reader->line.n == 0)
        return;
    struct slice text = slice_trim(buf_slice(&reader->line));
    struct buf *title = &reader->title, *body = &reader->body;
    if (text.n > 0 && reader->in_title && title->n == 0) {
        buf_put_slice(title, text);
    } else if (title->n > 0 && (slice_is(text, "Error") || slice_is(text, "Exception"))) {
        /* It would be taken for the exception, and hide the title. */
    } else if (text.n > 0 && (body->n > 0 || title->n == 0 ||
                              memmem(title->p, title->n, text.p, text.n) == NULL)) {
        reader->starts_with_paragraph |= body->n == 0 && reader->in_paragraph;
        buf_put(body, reader->line.p, (size_t)(text.p - reader->line.p) + text.n);
        buf_putc(body, '\n');
    }
    buf_clear(&reader->line);
}

static void reader_put(struct reader *reader, char byte)
{
    struct buf *line = &reader->line;
    if (reader->in_pre && byte == '\n')
        reader_end_line(reader);
    else if (reader->in_pre || !isspace((unsigned char)byte))
        buf_putc(line, byte);
    else if (line->n > 0 && line->p[line->n - 1] != ' ')
        buf_putc(line, ' ');
}

/* Reads the tag at `at`, and the content of one that is not displayed. Returns where they end. */
static size_t reader_read_tag(struct reader *reader, struct slice page, size_t at, size_t gap)
{
    bool opens = page.p[at + 1] != '/';
    struct slice tag = text_from(page, at + (opens ? 1 : 2));
    const char *last = !opens                    ? ">"
                       : text_starts(tag, "!--") ? "-->"
                       : tag_is(tag, "style")    ? "</style>"
                       : tag_is(tag, "script")   ? "</script>"
                                                 : ">";
    if (tag_is(tag, "title body h1 h2 h3 h4 h5 h6 div p pre br hr li dt tr blockquote")) {
        reader_end_line(reader);
        reader->in_title = opens && tag_is(tag, "title");
        if (!tag_is(tag, "br")) {
            reader->in_pre = opens && tag_is(tag, "pre");
            reader->in_paragraph = opens && tag_is(tag, "p");
        }
    } else if (tag_is(tag, "td th dd")) {
        reader_put(reader, ' ');
    }
    size_t end = text_find(page, at, last);
    if (end < page.n)
        return end + strlen(last);
    return at < gap ? gap : page.n;
}

void page_put_text(struct buf *out, struct slice page, size_t gap)
{
    struct reader reader = {0};
    for (size_t at = 0; at < page.n;) {
        char next = (char)(at + 1 < page.n ? page.p[at + 1] : ' ');
        if (page.p[at] == '<' && (isalpha((unsigned char)next) || next == '/' || next == '!'))
            at = reader_read_tag(&reader, page, at, gap);
        else if (page.p[at] == '&')
            at += entity_put(&reader.line, text_from(page, at));
        else
            reader_put(&reader, page.p[at++]);
    }
    reader_end_line(&reader);
    /* Express calls every page "Error". Flask's title is the status, and a paragraph says why. */
    struct slice title = buf_slice(&reader.title);
    if (title.n > 0 && (reader.body.n == 0 || !slice_is(title, "Error"))) {
        bool explained = isdigit((unsigned char)*title.p) && reader.starts_with_paragraph;
        buf_put_slice(out, title);
        buf_put_slice(out, slice_of(explained ? ": " : "\n"));
    }
    buf_put_slice(out, buf_slice(&reader.body));
    buf_free(&reader.title);
    buf_free(&reader.body);
    buf_free(&reader.line);
}
