/* `queenctl token`: prints a token that is signed with JWT_SECRET. */
#ifndef CTL_MINT_H
#define CTL_MINT_H

#include "base/settings.h"

int mint_command(const struct settings *settings, int argc, char **argv);

#endif
