/* The files of sql/, compiled into queenctl: a release is one binary, and cannot meet the SQL of
 * another release. */
#ifndef CTL_SQL_FILES_H
#define CTL_SQL_FILES_H

struct sql_file {
    const char *path; /* below sql/: "migrations/0001_tables.sql", "functions/pop/log_pop_v1.sql" */
    const char *text;
};

/* Ends with a NULL path. */
extern const struct sql_file sql_files[];

enum { SQL_CHECKSUM_SIZE = 33 };

/* In hexadecimal, with a NUL. */
void sql_file_checksum(const char *text, char out[SQL_CHECKSUM_SIZE]);

#endif
