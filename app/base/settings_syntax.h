/* The syntax of a settings file. This is its only parser: the scripts ask `queenctl exec`.
 *
 * A line is NAME=value, a # comment, or blank. The value is the rest of the line without blanks,
 * a comment and one pair of quotes around it; nothing in it is expanded. Only quoted PEM text may
 * span lines. */
#ifndef BASE_SETTINGS_SYNTAX_H
#define BASE_SETTINGS_SYNTAX_H

#include "base/err.h"
#include "base/slice.h"

struct assignment {
    struct assignment *next;
    unsigned line;
    const char *doubt; /* a literal that says why the value may not be what was meant, or NULL */
    bool comment_only; /* a comment stands where the value belongs */
    const char *value; /* behind the name */
    char name[];
};

/* Puts the file's assignments at the head of the list, the last one first. Release each with
 * free(). An error begins with the line's number and never holds a value. */
[[nodiscard]] bool settings_syntax_parse(struct slice text, struct assignment **list,
                                         struct err *err);

/* Whether the text has a byte order mark of UTF-16, or begins with ASCII in that encoding. */
bool settings_syntax_is_utf16(struct slice text);

/* Whether the value holds something that a shell would replace, such as $(command). */
bool settings_syntax_expects_shell(const char *value);

#define SETTINGS_BOM            "\xef\xbb\xbf"
#define SETTINGS_NO_BREAK_SPACE "\xc2\xa0"

#endif
