// This folder holds what end-to-end tests know about tables and functions. Released tests run with its current version,
// so the schema may change, but an export keeps its name and meaning. Its modules import no other helpers.

/* A value as an SQL literal. */
export const literal = (value) => (value === null ? 'null' : `'${String(value).replaceAll("'", "''")}'`);
