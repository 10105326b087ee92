/* The kernel forgets the link by which a directory was entered. Only PWD still names it. */
#include "ctl/work/directory.h"

#include "ctl/remote/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *followed; /* NULL = no link leads to the working directory */
static _Atomic ino_t last_inode;

void directory_prepare(void)
{
    char own[PATH_MAX], target[PATH_MAX];
    const char *named = getenv("PWD");
    if (getcwd(own, sizeof own) == NULL)
        return;
    if (named == NULL || *named != '/' || realpath(named, target) == NULL ||
        strcmp(target, own) != 0)
        terminal_note("queenctl: jobs start in %s; if you deploy by symbolic link, set PWD to the "
                      "link, so that they follow it",
                      own);
    else if (strcmp(named, own) != 0)
        followed = named;
}

bool directory_open(int *fd, struct err *err)
{
    *fd = followed == NULL ? AT_FDCWD : open(followed, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (followed == NULL)
        return true;
    if (*fd < 0)
        return err_set(err, "the working directory %s: %s", followed, strerror(errno));
    struct stat now;
    char target[PATH_MAX];
    if (fstat(*fd, &now) == 0 && atomic_exchange(&last_inode, now.st_ino) != now.st_ino &&
        realpath(followed, target) != NULL)
        terminal_note("queenctl: jobs start in %s, which is now %s", followed, target);
    return true;
}
