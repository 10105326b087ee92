// Files of Node.js tests as jobs.
import fs from 'node:fs';

/** For the jobs that install packages. The pool takes the variable from all others. */
export const CERTIFICATES = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS };

/**
 * A file that is not seen to ask for a shared instance starts one of its own.
 * @param {string} source
 * @returns {import('./pool.mjs').Job['instance']}
 */
function instanceKind(source) {
    if (/useQueen\(\)|shared: true/.test(source)) return 'shared';
    if (source.includes('useSqs()')) return 'sqs';
    return /useQueen|useSqs|startInstance|withTwoHosts/.test(source) ? 'own' : undefined;
}

/**
 * @param {string} file
 * @param {string[]} options for Node.js
 * @param {string} suite
 * @returns {import('./pool.mjs').Job}
 */
export function testFileJob(file, options, suite) {
    const source = fs.readFileSync(file, 'utf8');
    const name = file.replace(/^.*\/tests\//, 'tests/');
    return {
        name,
        suite,
        command: [process.execPath, ...options, file],
        instance: instanceKind(source),
        startsPostgres: source.includes('startPostgres('),
        ...(name.startsWith('tests/clients/') && { installs: true, env: CERTIFICATES }),
    };
}
