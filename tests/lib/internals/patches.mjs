// Changes the text of an SQL function in a test's database.

/* The line that opens a PL/pgSQL function's outermost block. */
export const BODY_BEGIN = /^begin$/m;

/* Replaces the one match of a pattern with replace(match), and resolves to a function that undoes that.
 * Any other number of matches is an error, because the test would otherwise run without its fault. */
export async function patchFunction(server, name, pattern, replace) {
    const original = await server.psql(`select pg_get_functiondef('queen.${name}'::regproc)`);
    const matches = [...original.matchAll(new RegExp(pattern, `${pattern.flags}g`))].length;
    if (matches !== 1) throw new Error(`cannot patch queen.${name}: ${pattern} matches ${matches} times, not once`);
    await server.psql(original.replace(pattern, replace));
    return () => server.psql(original);
}

/* Runs a "create or replace function" statement. It fails if the function does not exist, or has other parameters. */
export async function replaceFunction(server, signature, statement) {
    await server.psql(`select 'queen.${signature}'::regprocedure`);
    await server.psql(statement);
}
