/* A suggested command repeats the options that chose the broker, but never a token or password. */
#include "ctl/remote/suggest.h"

#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/url.h"

#include <unistd.h>

static void suggest_put_option(struct buf *command, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(command, " --%s", name);
    terminal_quote(command, slice_of(value));
}

static void suggest_put_url(struct buf *command, const char *url)
{
    if (url == NULL)
        return;
    struct buf bare = {0};
    url_put_bare(&bare, slice_of(url));
    buf_putc(&bare, '\0');
    suggest_put_option(command, "url", bare.p);
    buf_free(&bare);
}

static void suggest_with(void (*print)(const char *format, ...), const struct options *options,
                         const char *lead, struct suggestion suggestion)
{
    struct buf words = {0};
    suggest_put_url(&words, options->value[OPT_URL]);
    suggest_put_option(&words, "cacert", options->value[OPT_CACERT]);
    suggest_put_option(&words, "tenant", options->value[OPT_TENANT]);
    if (default_group_is(suggestion.group) && isatty(STDOUT_FILENO))
        BUF_PUT_LITERAL(&words, " --default-group");
    else
        suggest_put_option(&words, "group", suggestion.group);
    suggest_put_option(&words, "partition", suggestion.partition);
    if (*options->queue == '-' || (suggestion.key != NULL && *suggestion.key == '-'))
        BUF_PUT_LITERAL(&words, " --");
    terminal_quote(&words, slice_of(options->queue));
    if (suggestion.key != NULL)
        terminal_quote(&words, slice_of(suggestion.key));
    if (suggestion.argument != NULL)
        buf_printf(&words, " %s", suggestion.argument);
    print("%s queenctl %s%.*s", lead, suggestion.command, (int)words.n, words.p);
    buf_free(&words);
}

void suggest(const struct options *options, const char *lead, struct suggestion suggestion)
{
    suggest_with(terminal_print, options, lead, suggestion);
}

void suggest_note(const struct options *options, const char *lead, struct suggestion suggestion)
{
    suggest_with(terminal_note, options, lead, suggestion);
}
