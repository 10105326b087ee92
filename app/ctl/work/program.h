/* Finds a command's file, and explains why it does not start. */
#ifndef CTL_WORK_PROGRAM_H
#define CTL_WORK_PROGRAM_H

#include "base/buf.h"

struct program {
    int directory;   /* where it starts: a descriptor or AT_FDCWD */
    struct buf path; /* a C string; it may be relative to that directory */
};

/* Looks for an executable file, by itself or on the PATH. Call program_close() either way. */
[[nodiscard]] bool program_open(struct program *program, const char *name, struct err *err);

/* False for "#!/usr/bin/env NAME" if NAME is missing. Such a script starts, but never runs. */
[[nodiscard]] bool program_check_env(const struct program *program, struct err *err);

/* Says what the errno of a failed start means. Returns false. */
bool program_explain(const struct program *program, int error, struct err *err);

void program_close(struct program *program);

#endif
