/* Keeps a request's credentials out of logs and dead letters, also when the answer repeats them. */
#ifndef CTL_WORK_SECRETS_H
#define CTL_WORK_SECRETS_H

#include "base/arena.h"
#include "base/buf.h"

/* Starts zeroed. */
struct secrets {
    struct arena arena;
    struct buf list; /* a struct slice for each */
    size_t longest;  /* the most bytes that one can take in a text */
};

/* A very short value is left out. */
void secrets_add_whole(struct secrets *secrets, struct slice value);

/* Also adds its words, and what follows "=" in a word. */
void secrets_add(struct secrets *secrets, struct slice value);

/* Adds the URL's credentials and query. Returns whether it has credentials. */
bool secrets_add_url(struct secrets *secrets, const char *url);

/* Replaces each secret in the text by three asterisks. */
void secrets_hide(const struct secrets *secrets, struct buf *text);

/* The URL without user, password, query and fragment, for curl_free(). NULL if it is invalid. */
char *secrets_strip_url(const char *url);

void secrets_free(struct secrets *secrets);

#endif
