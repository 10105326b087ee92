/* Whether the processes of an instance run the programs that are installed.
 *
 * Nothing is recorded: each process's executable is compared with the file that has its name now.
 * So the answer holds for processes of any release, and however an upgrade has ended. */
#ifndef SHM_UPGRADE_H
#define SHM_UPGRADE_H

#include <stddef.h>
#include <sys/types.h>

enum { UPGRADE_PROGRAMS = 3 };
extern const char *const upgrade_programs[UPGRADE_PROGRAMS];

/* For each program, what the processes noted so far run. Starts as zero. */
struct upgrade {
    bool installed[UPGRADE_PROGRAMS], replaced[UPGRADE_PROGRAMS];
};

/* Ignores a process that has ended, is another user's, or runs another program. */
void upgrade_note(struct upgrade *upgrade, pid_t pid);

/* One process of the installed program suffices: after a reload, old workers finish their polls. */
bool upgrade_lacks(const struct upgrade *upgrade, size_t program);
bool upgrade_is_unfinished(const struct upgrade *upgrade);

/* Whether the segment of that name has a layout that this build cannot use (shm.c). */
bool upgrade_needs_restart(const char *segment);

#endif
