/* A blocking HTTP client for the broker's API: set the path, add parameters, call. */
#ifndef CTL_REMOTE_CLIENT_H
#define CTL_REMOTE_CLIENT_H

#include "ctl/remote/answer.h"
#include "ctl/remote/channel.h"
#include "ctl/remote/options.h"
#include "wire/json_tree.h"

struct client {
    struct arena arena;       /* holds the answers; a command that loops frees it in each round */
    struct json_value answer; /* of the last request */
    long status;              /* its HTTP status; 0 if no answer came */
    bool in_doubt;            /* it failed, but may have changed something */
    bool warned_protected;    /* it warned that a protected queue was not changed */
    bool drained;             /* it had the header Queen-Drained */
    bool asked_for_password;  /* it had the challenge Basic */
    struct err error;         /* why it failed */
    int exit_code;            /* to use if the command fails now */
    const char *expected_warning; /* a warning that contains this is not shown */
    struct channel channel;

    /* Private. */
    bool repeatable;
    struct curl_slist *headers;
    struct buf base, target, received;
    struct json_object *warnings; /* those already shown, as keys */
};

/* Prints the reason on failure. Call client_close() either way. */
[[nodiscard]] bool client_open(struct client *client, const struct options *options);
void client_close(struct client *client);

/* The broker's address, as --url takes it. It may hold a password; see url.h. */
struct slice client_url(const struct client *client);

/* The value of --url or its variable, or NULL. */
const char *client_given_url(const struct options *options);

/* Appends the URL of this host's broker, from its settings. */
void client_local_url(struct buf *url);

/* The file of --cacert or its variable, or NULL. */
const char *client_authorities(const struct options *options);

/* Limits each later request to this time. */
void client_set_timeout(struct client *client, int64_t ms);

/* Starts a request to a path below /api/v1/. Each ':' is replaced by the next argument, encoded. */
void client_path(struct client *client, const char *pattern, ...);

/* Adds a query parameter unless the value is NULL or the request has one of that name. */
void client_parameter(struct client *client, const char *name, const char *value);

/* Adds the options that correspond to API parameters. */
void client_filters(struct client *client, const struct options *options);

/* Says whether it does no harm to send the next request twice, as with a dry run. */
void client_allow_repeat(struct client *client, bool harmless);

/* Starts a fetch with this body that does not count as a reader of its queue. */
void client_path_peek(struct client *client, struct json_object *body);

/* Sends the request, and only once unless it is a GET or a repeat was allowed. True for a 2xx
 * answer in JSON; otherwise client->error says why. */
[[nodiscard]] bool client_send(struct client *client, const char *method, struct slice body);

/* The same, but prints the error. Releases `body`, which may be NULL. */
[[nodiscard]] bool client_call(struct client *client, const char *method, struct json_object *body);

/* The two halves of client_send(), for a caller that performs the transfer itself. `body` must last
 * until its end. Here a GET is sent only once too, because it may be a pop. */
CURL *client_prepare(struct client *client, const char *method, struct slice body);
[[nodiscard]] bool client_conclude(struct client *client, CURLcode result);

/* Whether the last request may have arrived, and was not refused. */
bool client_may_have_acted(const struct client *client);

/* Returns and clears `in_doubt`, for a command that explains an unknown outcome in its own words.
 */
bool client_take_doubt(struct client *client);

/* The pause that the last answer asked for; 1 if it named none. */
int64_t client_retry_after_s(const struct client *client);

/* Prints a warning or note on stderr, unless the same text was printed before. */
void client_say_once(struct client *client, const char *format, ...) PRINTF_LIKE(2, 3);

/* Reports that something does not exist, and returns false. */
bool client_not_found(struct client *client, const char *kind, const char *name);

/* Reports a mistake in the command line, and returns false. */
bool client_wrong_usage(struct client *client, const char *reason);

/* Fails unless the queue exists. Filters on a misspelled name would look like an empty result. */
[[nodiscard]] bool client_require_queue(struct client *client, const char *queue);

#endif
