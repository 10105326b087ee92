// The package's upgrade must not delete a file that the host's nginx needs for its next start.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { useIncludes } from './lib/site.mjs';

const dir = useIncludes();
const REMOVED = ['server', 'sqs', 'dashboard'].map((name) => `${dir}/nginx/queen-${name}.conf`);
for (const file of REMOVED) fs.writeFileSync(file, '');

// The script finds the real nginx, with a configuration in the scratch directory.
fs.writeFileSync(`${dir}/preinst`, fs.readFileSync(`${checkout}/deploy/debian/preinst`, 'utf8').replaceAll('/usr/share/queen', dir));
fs.mkdirSync(`${dir}/bin`);
fs.writeFileSync(`${dir}/bin/nginx`, `#!/bin/sh\nexec /usr/sbin/nginx -e stderr -p ${dir} -c nginx.conf "$@"\n`, { mode: 0o755 });

function upgradeWith(directives, PATH = `${dir}/bin:/usr/bin`) {
    fs.writeFileSync(`${dir}/nginx.conf`, `pid nginx.pid; events { }
        http {
            access_log off;
            ${['client_body', 'fastcgi', 'proxy', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
            include ${dir}/nginx/queen-http.conf;
            server { listen unix:${dir}/site.sock; ${directives} }
        }`);
    return spawnSync('/bin/sh', [`${dir}/preinst`, 'upgrade', '1.2.0'], { env: { PATH }, encoding: 'utf8' });
}

it('the upgrade stops and names each removed file that nginx includes', () => {
    for (const file of REMOVED) {
        fs.symlinkSync(file, `${file}.link`);
        for (const path of [file, `${file}.link`]) {
            const { status, stderr } = upgradeWith(`include ${path};`);
            assert.equal(status, 1);
            assert.deepEqual(REMOVED.filter((each) => stderr.includes(each)), [file]);
        }
    }
});

it('the upgrade goes on with the files for locations', () => {
    const { status, stderr } = upgradeWith(`# include ${REMOVED[0]};\nlocation / { include ${dir}/nginx/location/api.conf; fastcgi_pass queen_workers; }`);
    assert.deepEqual([status, stderr], [0, '']);
});

it('the upgrade goes on without nginx', () => {
    const { status, stderr } = upgradeWith('', '/usr/bin');
    assert.deepEqual([status, stderr], [0, '']);
});
