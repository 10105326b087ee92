// Makes the OpenSSL of a test's PostgreSQL server refuse MD5, as it does in FIPS mode.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { checkout, run } from './instance.mjs';

/** Restarts the server. @param {Awaited<ReturnType<import('./postgres.mjs').startPostgres>>} server */
export async function refuseMd5(server) {
    const provider = `${server.dir}/without_md5.so`, configuration = `${server.dir}/openssl.cnf`;
    await run('cc', ['-shared', '-fPIC', '-o', provider, `${checkout}/tests/lib/without_md5.c`]);
    fs.writeFileSync(configuration, ['openssl_conf = main', '[main]', 'providers = providers', '[providers]', 'filter = filter',
        '[filter]', `module = ${provider}`, 'activate = 1', ''].join('\n'));
    for (const file of [provider, configuration]) fs.chmodSync(file, 0o755);

    // Only pg_ctl starts while the variable is set.
    const usual = process.env;
    process.env = { ...usual, OPENSSL_CONF: configuration };
    const restarted = server.ctl('restart');
    process.env = usual;
    await restarted;
    await assert.rejects(server.psql("select md5('a')"), /MD5/);
}
