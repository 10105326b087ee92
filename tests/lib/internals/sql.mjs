// This folder holds what end-to-end tests know about tables and functions.

/* A value as an SQL literal. */
export const literal = (value) => (value === null ? 'null' : `'${String(value).replaceAll("'", "''")}'`);
