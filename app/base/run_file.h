/* Small files in the run directory, by which the programs and the scripts tell each other a state.
 */
#ifndef BASE_RUN_FILE_H
#define BASE_RUN_FILE_H

#include "base/settings.h"

/* Exists while the host drains. */
#define RUN_FILE_DRAINING "draining"
/* Exists once a balancer has sent a request. The scripts then drain before they stop the host. */
#define RUN_FILE_BALANCED "balanced"
/* Exists once the keeper has tried to look for other hosts. queen up waits for it. */
#define RUN_FILE_KEEPER_READY "keeper-ready"
/* Where the workers listen: a path, or ADDRESS:PORT. */
#define RUN_FILE_LISTENING "listening"
/* Exists if the last worker that started required tokens. It outlasts a stop. */
#define RUN_FILE_TOKENS "requires-tokens"

bool run_file_exists(const struct settings *s, const char *name);

/* Replaces the file in one step. */
[[nodiscard]] bool run_file_write(const struct settings *s, const char *name, const char *text,
                                  struct err *err);

/* Copies its text, cut to fit. False if it is missing or empty. */
[[nodiscard]] bool run_file_read(const struct settings *s, const char *name, char *out,
                                 size_t size);

void run_file_remove(const struct settings *s, const char *name);

#endif
