/* The working directory of commands. It follows a symbolic link that a deploy moves. */
#ifndef CTL_WORK_DIRECTORY_H
#define CTL_WORK_DIRECTORY_H

#include "base/err.h"

/* Call it once, before any command starts. It warns of a link that it cannot follow. */
void directory_prepare(void);

/* Opens the directory for one command. *fd is AT_FDCWD for the worker's own; close any other. */
[[nodiscard]] bool directory_open(int *fd, struct err *err);

#endif
