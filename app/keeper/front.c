/* Reads nginx's file of refusals. */
#include "keeper/front.h"

#include "base/logger.h"
#include "shm/refusals.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void front_count_line(struct shm *shm, char *line)
{
    line[strcspn(line, "\n")] = '\0';
    if (strcmp(line, refusal_reason_names[REFUSED_BACKLOG]) == 0)
        refusals_add(shm, CLASS_PRODUCING, REFUSED_BACKLOG);
    for (enum request_class kind = 0; kind < REQUEST_CLASSES; kind++)
        if (strcmp(line, request_class_names[kind]) == 0)
            refusals_add(shm, kind, REFUSED_FRONT);
}

void front_count_refusals(struct keeper *k)
{
    char path[PATH_MAX], line[32];
    struct stat status;
    (void)snprintf(path, sizeof path, "%s/nginx/refusals", k->settings.run_dir);
    if (stat(path, &status) != 0 || status.st_size == 0)
        return;
    FILE *file = fopen(path, "r+e");
    if (file == NULL) {
        logger_warn("keeper", "cannot open %s: %s", path, strerror(errno));
        return;
    }
    while (fgets(line, sizeof line, file) != NULL)
        front_count_line(k->shm, line);
    /* Lines that nginx appends between the last read and this call are not counted. */
    if (ftruncate(fileno(file), 0) != 0)
        logger_warn("keeper", "cannot empty %s: %s", path, strerror(errno));
    (void)fclose(file);
}
