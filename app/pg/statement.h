/* The statement that a connection runs. Private to app/pg. */
#ifndef PG_STATEMENT_H
#define PG_STATEMENT_H

#include "pg/connection.h"

/* Sends the statement of the connection's job, after preparing it if needed. */
void statement_start(struct connection *c);

/* Takes the results that are complete, and ends the job after the last one. Returns true when the
 * answer to the session's set-up is complete instead. */
[[nodiscard]] bool statement_read(struct connection *c);

/* Drops what the server has said so far. */
void statement_forget(struct connection *c);

/* One line, cut to size; libpq's texts end in newlines and have several. */
void statement_text_copy(char out[256], const char *text);

#endif
