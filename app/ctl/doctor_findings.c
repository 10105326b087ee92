/* Prints the findings of queenctl doctor. */
#include "ctl/doctor_findings.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

void finding(struct findings *f, enum severity severity, const char *fmt, ...)
{
    static const char *const labels[] = {"ok:", "warning:", "error:"};
    char text[1024];
    f->count[severity]++;
    if (f->quiet && severity == SEVERITY_OK)
        return;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    /* Names and messages from the database must not control the terminal. */
    for (char *p = text; *p != '\0'; p++)
        if (iscntrl((unsigned char)*p))
            *p = ' ';
    (void)printf("%-8s %s: %s\n", labels[severity], f->check, text);
}

void finding_unchecked(struct findings *f, const struct err *err)
{
    finding(f, SEVERITY_WARNING, "cannot be checked: %s", err->text);
}
