// Finds the SQL functions that source files name.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../../lib/instance.mjs';

export const readAll = (folder, pattern) => fs.readdirSync(path.join(checkout, folder), { recursive: true })
    .filter((name) => pattern.test(name)).map((name) => fs.readFileSync(path.join(checkout, folder, name), 'utf8')).join('\n');
/* A statement in C may get the name of its function from a macro, without the schema. One that defines a function does not call it. */
export const namedInC = (text) => text.replace(/\/\*[^]*?\*\//g, '').match(/(?<=(?<!replace function )queen\.)\w+|(?<=")\w+_v\d+(?=")/g);
export const namedInSql = (text) => text.replace(/--.*/g, '').match(/(?<=queen\.)\w+/g) ?? [];

/** Each call of a function in SQL text, as its name and its number of arguments. */
export function callsInSql(text) {
    const calls = [], open = [];
    for (const [token, name, empty] of text.matchAll(/--.*|'[^']*'|(?<!function )queen\.(\w+_v\d+)\((?=(\))?)|[()[\],]/g)) {
        if (name || '(['.includes(token)) open.push({ name, count: empty ? 0 : 1 });
        else if (token === ',' && open.length > 0) open.at(-1).count++;
        else if (')]'.includes(token)) calls.push(open.pop());
    }
    return calls.filter((call) => call.name);
}
