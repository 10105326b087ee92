// Every relative link of the manual and the READMEs leads to a file, and to a heading if it names one.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout, run } from '../../lib/instance.mjs';
import { anchorsOf, relativeLinksOf } from '../../lib/markdown.mjs';

function pagesBelow(folder) {
    return fs.readdirSync(path.join(checkout, folder), { withFileTypes: true }).flatMap((entry) => {
        const name = path.join(folder, entry.name);
        if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : pagesBelow(name);
        return name.endsWith('.md') ? [name] : [];
    });
}

function targetOf(page, link) {
    const [file, anchor] = link.split('#');
    return { file: file === '' ? page : path.join(path.dirname(page), file), anchor };
}

function resolves({ file, anchor }) {
    return fs.existsSync(path.join(checkout, file)) && (anchor === undefined || anchorsOf(file).includes(anchor));
}

describe('the links of', () => {
    for (const page of ['README.md', ...['app', 'deploy', 'docs', 'nginx', 'sql', 'tests'].flatMap(pagesBelow)]) {
        it(`${page} resolve`, () => {
            assert.deepEqual(relativeLinksOf(page).filter((link) => !resolves(targetOf(page, link))), []);
        });
    }

    it('the installed manual resolve within it', async (t) => {
        const stage = fs.mkdtempSync(`${checkout}/build/docs-`);
        t.after(() => fs.rmSync(stage, { recursive: true }));
        await run('make', ['-C', checkout, 'install-docs', `DESTDIR=${stage}`, 'PREFIX=/usr'], { env: { PATH: process.env.PATH } });
        const root = path.relative(checkout, `${stage}/usr/share/doc/queen`);
        const targets = pagesBelow(root).flatMap((page) => relativeLinksOf(page).map((link) => ({ page, ...targetOf(page, link) })));
        assert.deepEqual(targets.filter((target) => !target.file.startsWith(`${root}/`) || !resolves(target)), []);
        assert.ok(targets.some(({ file }) => file === `${root}/changelog.md`));
    });

    it('README.md reach every page of the manual', () => {
        const linked = relativeLinksOf('README.md').map((link) => targetOf('README.md', link).file);
        const manual = pagesBelow('docs').filter((page) => path.dirname(page) === 'docs');
        assert.deepEqual(manual.filter((page) => !linked.includes(page)), []);
    });

    it("the users' manual lead to no README of the code, except a package's reference", () => {
        const forContributors = ['docs/architecture.md', 'docs/development.md', 'docs/performance.md'];
        const forUsers = /^(README\.md|docs\/.*|app\/clients\/\w+\/README\.md)$/;
        const pages = ['README.md', ...pagesBelow('docs')].filter((page) => !forContributors.includes(page));
        const links = pages.flatMap((page) => relativeLinksOf(page).map((link) => ({ page, file: targetOf(page, link).file })));
        assert.deepEqual(links.filter(({ file }) => !forUsers.test(file)), []);
    });

    it('docs/recipes/README.md reach every recipe', () => {
        const index = 'docs/recipes/README.md';
        const linked = [index, ...relativeLinksOf(index).map((link) => targetOf(index, link).file)];
        assert.deepEqual(pagesBelow('docs/recipes').filter((page) => !linked.includes(page)), []);
    });
});
