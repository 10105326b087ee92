/* An unsorted list, which is empty while the handler is healthy. */
#include "ctl/work/suspects.h"

#include "base/buf.h"

#include <stdlib.h>

struct suspect *suspects_find(const struct suspects *suspects, uint64_t id)
{
    for (size_t i = 0; i < suspects->count; i++)
        if (suspects->all[i].id == id)
            return &suspects->all[i];
    return NULL;
}

/* Forgetting the oldest would forget every job of a longer cycle before it returns. */
struct suspect *suspects_get(struct suspects *suspects, uint64_t id, uint64_t since_ms)
{
    struct suspect *suspect = suspects_find(suspects, id);
    if (suspect != NULL)
        return suspect;
    if (suspects->all == NULL)
        suspects->all = mem_zalloc(SUSPECTS_MAX * sizeof *suspects->all);
    size_t at = suspects->count < SUSPECTS_MAX ? suspects->count++ : (id ^ since_ms) % SUSPECTS_MAX;
    suspects->all[at] = (struct suspect){.id = id, .since_ms = since_ms, .only_in_outage = true};
    return &suspects->all[at];
}

void suspects_remove(struct suspects *suspects, uint64_t id)
{
    struct suspect *suspect = suspects_find(suspects, id);
    if (suspect != NULL)
        *suspect = suspects->all[--suspects->count];
}

void suspects_add_evidence(struct suspects *suspects, uint64_t number)
{
    for (size_t i = 0; i < suspects->count; i++)
        suspects->all[i].evidence += number > suspects->all[i].newest;
}

void suspects_excuse_outage(struct suspects *suspects)
{
    for (size_t i = 0; i < suspects->count; i++)
        if (suspects->all[i].only_in_outage) {
            suspects->all[i].number = 0;
            suspects->all[i].shared_crashes = 0;
        }
}

void suspects_free(struct suspects *suspects)
{
    free(suspects->all);
}
