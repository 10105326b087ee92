/* Secrets that are read from the file that NAME_FILE names. */
#ifndef BASE_SETTINGS_SECRET_H
#define BASE_SETTINGS_SECRET_H

#include "base/buf.h"
#include "base/err.h"

/* Reads the file into storage as a C string, without the line break at its end. */
[[nodiscard]] bool settings_secret_read(const char *path, struct buf *storage, struct err *err);

/* What the content of the secret's file has that was probably not meant, or NULL. Such bytes stay
 * in the secret, because removing them would change a key that is in use. */
const char *settings_secret_stray(const char *name, const char *content);

/* Whether a secret's value is only a comment, as Docker's --env-file passes one on. */
bool settings_secret_is_comment(const char *value);

/* Whether a secret's value is the path of an existing file, or has the shape of one. */
bool settings_secret_names_file(const char *value);

#endif
