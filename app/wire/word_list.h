/* Recognises a client's word in any spelling: letter case, '_' and '-' do not count. */
#ifndef WIRE_WORD_LIST_H
#define WIRE_WORD_LIST_H

#include "base/slice.h"

enum { WORD_SIZE = 24 };

/* The words of a list are in lower case, without '_' and '-', and between spaces. */
#define WORDS_FOR_NO " false 0 no off "

/* Spells the text as the lists do, for strstr(). Text that is too long for them becomes a word that
 * none has. */
void word_of(struct slice text, char word[WORD_SIZE]);

bool word_is_listed(struct slice text, const char *list);

/* Whether the text of a value is what forms and serialisers send for a field that is not set. */
bool word_is_blank(struct slice text);

#endif
