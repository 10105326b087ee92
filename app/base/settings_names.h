/* Finds variables in the environment that look like settings and have no effect. */
#ifndef BASE_SETTINGS_NAMES_H
#define BASE_SETTINGS_NAMES_H

#include "base/settings.h"

/* Calls warn for each such variable, with a text that names the setting to use instead. */
void settings_names_check(void (*warn)(const char *text));

/* Logs those warnings, and the ones of settings_warn(). */
void settings_log_warnings(const struct settings *s);

/* Fails when DATABASE_URL is set, or a variable looks like a misspelled QUEEN_DATABASE_URL. */
[[nodiscard]] bool settings_names_check_database(struct err *err);

#endif
