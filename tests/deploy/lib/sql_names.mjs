// Finds the SQL functions that source files name.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../../lib/instance.mjs';

export const readAll = (folder, pattern) => fs.readdirSync(path.join(checkout, folder), { recursive: true })
    .filter((name) => pattern.test(name)).map((name) => fs.readFileSync(path.join(checkout, folder, name), 'utf8')).join('\n');
/* A statement in C may get the name of its function from a macro, without the schema. One that defines a function does not call it. */
export const namedInC = (text) => text.replace(/\/\*[^]*?\*\//g, '').match(/(?<=(?<!replace function )queen\.)\w+|(?<=")\w+_v\d+(?=")/g);
export const namedInSql = (text) => text.replace(/--.*/g, '').match(/(?<=queen\.)\w+/g) ?? [];
