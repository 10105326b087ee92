/* Prints an array of JSON objects as an aligned table. */
#ifndef CTL_REMOTE_COLUMNS_H
#define CTL_REMOTE_COLUMNS_H

#include "wire/json.h"

enum column_kind {
    COLUMN_NAME,
    COLUMN_GROUP,
    COLUMN_PROSE, /* shortened if long */
    COLUMN_JSON,  /* shortened if long */
    COLUMN_DATA,  /* the payload of the message at this path, shortened if long */
    COLUMN_FIRST, /* the first element of an array */
    COLUMN_MARKS, /* words such as "paused"; left out if no row has one */
    COLUMN_NAMES, /* an array, shortened if long; left out like COLUMN_MARKS */
    COLUMN_NUMBER,
    COLUMN_SECONDS,
};

/* Scripts count the columns of a table, so a new one goes last. */
struct column {
    const char *title; /* NULL ends the list */
    const char *path;  /* as for answer_get() */
    enum column_kind kind;
};

/* Returns the number of rows. Prints nothing if there is none. */
long long columns_print(const struct column *columns, struct json_iter rows);

#endif
