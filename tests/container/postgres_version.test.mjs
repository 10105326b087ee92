// The manual's move of the standalone image from PostgreSQL 15 to a newer version.
// Each test goes on from the state that the one before has left.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { scratchDirectory } from '../deploy/lib/setup.mjs';
import { freePort, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { psql } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { Container, launcher, makeVolumes, mountImage } from './container.mjs';

const dir = scratchDirectory();
const env = {
    QUEEN_BIND: '127.0.0.1',
    QUEEN_PORT: await freePort(),
    PGPORT: await freePort(),
    APP_DATABASE_PASSWORD: 'secret',
};
const queen = new Queen({ url: `http://127.0.0.1:${env.QUEEN_PORT}` });
const user = { uid: 10001, gid: 0 };
const oldImage = await mountImage('localhost/queen-standalone-old');
const newImage = await mountImage('localhost/queen-standalone');
const oldVolumes = await makeVolumes(0);
const newVolumes = await makeVolumes(0);
let container;

/** @param {string} text @param {string} [database] */
function asApplication(text, database = 'queen') {
    return psql(`postgresql://app:secret@127.0.0.1:${env.PGPORT}/${database}`, text);
}

/** @param {object} image @param {object} volumes */
async function start(image, volumes) {
    container = new Container(image, { ...user, volumes, env });
    await container.logged(/Queen is up/);
}

/** Runs the manual's commands, with a shell function in place of Docker. */
async function followManual() {
    const block = blocksOf('docs/containers.md').find(({ text }) => text.includes('queen import'));
    const exec = await container.entry();
    const launch = launcher(newImage, { ...user, volumes: newVolumes, env: {} });
    const docker = `docker() {
        case $* in
        'exec queen '*) '${exec.join("' '")}' "\${@:3}" ;;
        'stop queen') kill ${await container.pid()} ;;
        'run --rm -i -v queen-new:/var/lib/queen queen-standalone '*)
            '${launch.join("' '")}' "\${@:7}" ;;
        *) false ;;
        esac
    }`;
    return run('bash', ['-ec', `${docker}\n${block.text}`], { cwd: dir });
}

before(async () => {
    await start(oldImage, oldVolumes);
    await asApplication('create table orders (id serial); insert into orders default values');
    await asApplication('create database reports');
    await asApplication('create table totals as select 30', 'reports');
    await queen.push('mail', ['done', 'waiting']);
    await (await queen.take('mail', ['done'], { batch: 1 })).complete();
    await container.stop('SIGTERM');
});
after(async () => {
    queen.close();
    await container.stop('SIGKILL');
    await Promise.all([oldImage, newImage, oldVolumes, newVolumes].map((part) => part.remove()));
    fs.rmSync(dir, { recursive: true });
});

const hasSameVersion = fs.existsSync(`${newImage.root}/usr/lib/postgresql/15`);

it('the new image refuses the old volume, and names the steps', { skip: hasSameVersion }, async () => {
    container = new Container(newImage, { ...user, volumes: oldVolumes, env });
    await container.logged(/PostgreSQL 15, .*queen import.*"A new PostgreSQL version"/);
    assert.equal(await container.ended, 1);
    assert.doesNotMatch(container.stdout, /install postgresql/);
});

it("the steps carry the messages, and the application's tables and databases", async () => {
    await start(oldImage, oldVolumes);
    assert.match(await followManual(), /^imported/m);
    assert.equal(await container.ended, 0);

    await start(newImage, newVolumes);
    await queen.take('mail', ['waiting'], { batch: 10 });
    await asApplication("insert into orders default values; select queen.add('new', '1')");
    assert.equal(await asApplication('table orders order by id'), '1\n2');
    assert.equal(await asApplication('table totals', 'reports'), '30');
    await assert.rejects(asApplication('delete from queen.schema_migrations'), /permission denied/);
});
