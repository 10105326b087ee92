/* Notes in the database that its broker has tenants. */
#include "keeper/tenancy.h"

#include "pg/periodic.h"

#include <stdlib.h>

/* The note is repeated, because the database may be replaced while the host runs. */
enum { RETRY_MS = 1000, REPEAT_MS = 60000 };

struct tenancy_note {
    struct pg_periodic periodic;
};

PG_STATEMENT(note_statement, "tenancy_note", "select queen.tenancy_note_v1()");

static uint64_t note_done(struct pg_job *, const struct pg_outcome *outcome)
{
    return outcome->status == PG_DONE ? REPEAT_MS : RETRY_MS;
}

struct tenancy_note *tenancy_note_new(struct keeper *keeper)
{
    static const struct pg_step step = {&note_statement, NULL, note_done,
                                        "cannot note in the database that tenants are on"};
    if (!settings_have_tenants(&keeper->settings))
        return NULL;
    struct tenancy_note *note = mem_zalloc(sizeof *note);
    note->periodic = (struct pg_periodic){.first = &step, .component = "upkeep"};
    pg_periodic_start(&note->periodic, keeper->loop, keeper->lane);
    return note;
}

void tenancy_note_free(struct tenancy_note *note)
{
    if (note == NULL)
        return;
    pg_periodic_stop(&note->periodic);
    free(note);
}
