// No example of the manual or of deploy/ has a secret that works as printed. tests/failover starts Patroni without its own.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout } from '../../lib/instance.mjs';
import { blocksOf, readPage } from '../../lib/markdown.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen();
// A release cannot change queen.env. Its one password is in a comment, for a database that the user has made.
const EXEMPT = ['docs/changelog.md', 'deploy/queen.env'];
const files = fs.globSync(['README.md', 'docs/**/*.md', 'deploy/**/*'], { cwd: checkout })
    .filter((file) => !EXEMPT.includes(file) && fs.statSync(`${checkout}/${file}`).isFile());

/** A value that a shell or Compose computes is not printed, and nor is one that ends in "...". */
const PRINTED = [
    /\b\w*(?:PASSWORD|SECRET|ENCRYPTION_KEY)(?:=|: )(?!["']?[$%]|\S*\.\.\.)["']?[\w+/-]+/g,
    /\bpassword '[^']*'/gi,
    /:\/\/\w+:(?!\$|\w*PASSWORD@)[^@/\s]+@/g,
];

it('no example prints a password, a secret or a key', () => {
    const printed = files.flatMap((file) => PRINTED.flatMap((pattern) => readPage(file).match(pattern) ?? []).map((text) => `${file}: ${text}`));
    assert.deepEqual(printed, []);
});

it("the runner refuses the secrets of its service's examples", async () => {
    const examples = [blocksOf('docs/runner.md').find(({ language }) => language === 'ini').text, readPage('deploy/systemd/queen-work@.service')];
    for (const example of examples) {
        const env = { QUEENCTL_WORK_SECRET: /QUEENCTL_WORK_SECRET=(.*)/.exec(example)[1] };
        const { err } = await finish(c, ['work', unique(), '--group', 'g', '--until-empty', '--post', c.instance.url], { code: 2, env });
        assert.match(err, /QUEENCTL_WORK_SECRET(: the secret must be base64| is empty)/);
    }
});
