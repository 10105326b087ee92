/* How near a mistyped name is to a real one. */
#ifndef BASE_SPELLING_H
#define BASE_SPELLING_H

#include "base/slice.h"

/* The Levenshtein distance, ignoring letter case. A very long `typed` is cut. */
size_t spelling_edits(struct slice typed, struct slice name);

#endif
