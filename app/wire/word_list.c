/* Spells a client's word as the lists do, and finds it in them. */
#include "wire/word_list.h"

#include <ctype.h>

void word_of(struct slice text, char word[WORD_SIZE])
{
    size_t n = 0;
    word[n++] = ' ';
    for (size_t i = 0; i < text.n && n < WORD_SIZE - 2; i++)
        if (text.p[i] != '_' && text.p[i] != '-')
            word[n++] = isalnum((unsigned char)text.p[i]) ? (char)tolower(text.p[i]) : '?';
    word[n++] = ' ';
    word[n] = '\0';
}

bool word_is_listed(struct slice text, const char *list)
{
    char word[WORD_SIZE];
    word_of(text, word);
    return strstr(list, word) != NULL;
}

bool word_is_blank(struct slice text)
{
    text = slice_trim(text);
    if (text.n >= 2 && ((text.p[0] == '{' && text.p[text.n - 1] == '}') ||
                        (text.p[0] == '[' && text.p[text.n - 1] == ']')))
        return slice_trim((struct slice){text.p + 1, text.n - 2}).n == 0;
    return text.n == 0 || word_is_listed(text, " null none nil undefined false ");
}
