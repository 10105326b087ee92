// The files of the project on which a linter's verdict on one file depends. Naming too many costs only time.
import fs from 'node:fs';
import path from 'node:path';

/**
 * @param {string} folder
 * @returns {string[]}
 */
export function filesBelow(folder) {
    return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
        const file = path.join(folder, entry.name);
        if (entry.isDirectory()) return ['node_modules', '__pycache__', 'dist'].includes(entry.name) ? [] : filesBelow(file);
        return entry.isFile() ? [file] : [];
    });
}

/**
 * @param {string[]} files
 * @param {RegExp} reference its first group is the name of another file
 * @param {string[]} folders where a name is looked for, after the folder of the file that has it
 * @returns {string[]} the files, and all that they refer to directly or through others
 */
function withReferences(files, reference, folders) {
    const found = new Set(files);
    for (const file of found) {
        for (const [, name] of fs.readFileSync(file, 'utf8').matchAll(reference)) {
            const candidates = [path.dirname(file), ...folders].map((folder) => path.relative('.', path.resolve(folder, name)));
            for (const candidate of candidates) if (fs.statSync(candidate, { throwIfNoEntry: false })?.isFile()) found.add(candidate);
        }
    }
    return [...found];
}

/** @type {(file: string, includeFolders: string[]) => string[]} */
export const withHeaders = (file, includeFolders) => withReferences([file], /^\s*#\s*include\s*["<]([^">]+)/gm, includeFolders);

/** @type {(file: string) => string[]} */
export const withSourcedScripts = (file) => withReferences([file], /(?:shellcheck source=|^\s*(?:\.|source) +"?)([\w./-]+)/gm, ['.']);

/** @type {(tsconfig: string) => string[]} */
export const projectFiles = (tsconfig) => withReferences(filesBelow(path.dirname(tsconfig)), /["']([./][\w./-]+\.(?:m?js|ts|json))["']/g, []);

/**
 * @param {string} file
 * @param {string} name of a linter's configuration
 * @returns {string[]} the files of that name in the folders above the file
 */
export function configurationsAbove(file, name) {
    const folder = path.dirname(file);
    return folder === file ? [] : [path.join(folder, name)].filter(fs.existsSync).concat(configurationsAbove(folder, name));
}
