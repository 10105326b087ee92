/* Finds a text in JSON as a person reads it: with escapes decoded, in any letter case, and with any
 * white space around punctuation. It takes
 * time in proportion to the JSON and copies none of it. */
#ifndef WORKER_SEARCH_TEXT_H
#define WORKER_SEARCH_TEXT_H

#include "base/arena.h"

struct search_text;

/* `text` is valid UTF-8 and not empty. It must live as long as the arena. */
struct search_text *search_text_new(struct arena *arena, struct slice text);

bool search_text_finds(const struct search_text *text, struct slice json);

#endif
