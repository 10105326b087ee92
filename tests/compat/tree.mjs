// The directory in which a release's tests run: its own source, with links to the current product.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { extractRelease } from '../lib/release.mjs';
import { applyPatches, readPatches } from './patches.mjs';
import { CURRENT_FOLDERS, CURRENT_PACKAGES } from './selection.mjs';

/**
 * The released test of the OpenAPI file refuses any field that the file does not name, but an answer may gain fields.
 * @param {string} tree
 */
async function allowNewFields(tree) {
    const file = path.join(tree, 'docs/openapi.yaml');
    if (!fs.existsSync(file)) return;
    const { default: YAML } = await import('yaml'); // not installed where the run is skipped
    /** @type {(key: string, node: any) => unknown} */
    const open = (key, node) => (node?.properties && key !== 'properties' ? { additionalProperties: true, ...node } : node);
    fs.writeFileSync(file, JSON.stringify(YAML.parse(fs.readFileSync(file, 'utf8')), open));
}

/**
 * The same for the released check of an ack's result, which still needs its own fields first and in order.
 * @param {string} tree
 */
function allowNewAckFields(tree) {
    for (const file of ['tests/lib/queen.mjs', 'tests/e2e/lib/queen.mjs'].map((name) => path.join(tree, name)).filter(fs.existsSync)) {
        fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('Object.keys(result), ACK_KEYS', 'Object.keys(result).slice(0, ACK_KEYS.length), ACK_KEYS'));
    }
}

/**
 * @param {string} release
 * @param {string} tree an empty directory
 * @param {boolean} forPackages whether the tests of the packages run there
 */
export async function prepareTree(release, tree, forPackages) {
    await extractRelease(release, tree);
    applyPatches(readPatches(), release, tree);
    await allowNewFields(tree);
    allowNewAckFields(tree);
    for (const name of [...CURRENT_FOLDERS, ...(forPackages ? CURRENT_PACKAGES : [])]) {
        fs.rmSync(path.join(tree, name), { recursive: true, force: true });
        fs.mkdirSync(path.dirname(path.join(tree, name)), { recursive: true });
        fs.symlinkSync(path.join(checkout, name), path.join(tree, name));
    }
}
