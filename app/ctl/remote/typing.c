/* The warnings of queenctl about the doubts of wire/typed.h. */
#include "ctl/remote/typing.h"

#include "base/exit_code.h"
#include "base/settings_file.h"
#include "ctl/remote/terminal.h"
#include "wire/typed.h"

#include <stdlib.h>

/* As an error, because the name may be a misplaced URL with a password. */
static void name_warn(const char *what, const char *name, const char *doubt)
{
    (void)terminal_error("warning: %s \"%s\" has %s", what, name, doubt);
}

void typing_check_name(const char *what, const char *name)
{
    const char *doubt = typed_doubt(slice_of(name));
    if (doubt != NULL)
        name_warn(what, name, doubt);
}

void typing_check_queue(struct client *client, const char *queue)
{
    const char *doubt = typed_new_queue_doubt(slice_of(queue));
    if (doubt == NULL)
        return;
    client_path(client, "resources/queues/:/depth?limit=1", queue);
    /* A token that can only write does not learn whether the queue exists. */
    if (!client_send(client, "GET", (struct slice){0}) &&
        (client->exit_code == CTL_NOT_FOUND || client->status == 403))
        name_warn("queue name", queue, doubt);
    client->exit_code = CTL_FAILED;
}

void typing_clean_setting(const char *what, char *value)
{
    struct slice text = typed_trim(slice_of(value));
    if (text.n == 0) /* it must not pass for a value that was not given */
        return;
    memmove(value, text.p, text.n);
    value[text.n] = '\0';
    const char *doubt = strncasecmp(value, "Bearer ", strlen("Bearer ")) == 0
                            ? "the word Bearer, which queenctl adds itself"
                            : typed_doubt(slice_of(value));
    if (doubt != NULL)
        terminal_note("queenctl: warning: %s has %s", what, doubt);
}

void typing_clean_environment(void)
{
    static const char *const variables[] = {"QUEENCTL_URL", "QUEENCTL_TOKEN", "QUEENCTL_TENANT"};
    struct arena arena = {0};
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
        const char *given = settings_env(variables[i]);
        if (given == NULL)
            continue;
        char *value = memcpy(arena_alloc(&arena, strlen(given) + 1), given, strlen(given) + 1);
        typing_clean_setting(variables[i], value);
        if (setenv(variables[i], value, 1) != 0)
            die("out of memory for the environment");
    }
    arena_free(&arena);
}
