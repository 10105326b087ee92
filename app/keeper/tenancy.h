/* Notes in the database that its broker has tenants. The job packages read the note to decide
 * whether an add in a transaction must ask the broker for its tenant. */
#ifndef KEEPER_TENANCY_H
#define KEEPER_TENANCY_H

#include "keeper/keeper.h"

struct tenancy_note;

/* A host without tenants writes nothing, and leaves another host's note as it is. */
struct tenancy_note *tenancy_note_new(struct keeper *keeper);
/* After the lane is gone. */
void tenancy_note_free(struct tenancy_note *note);

#endif
