// A stamp records that a linter accepted a file. It holds a digest of all that the verdict depended on.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';

/** @type {(data: string | Buffer) => string} */
const digest = (data) => createHash('sha256').update(data).digest('hex');

export class Stamp {
    #file;
    #inputs;
    #linter;
    #digest;

    /**
     * @param {string} name of the linter and the file
     * @param {unknown} linter its version and options
     * @param {string[]} inputs files
     */
    constructor(name, linter, inputs) {
        this.#file = path.join(process.env.QUEEN_TEST_LINT_STAMPS ?? 'build/lint', encodeURIComponent(name));
        this.#inputs = inputs;
        this.#linter = linter;
        this.#digest = this.#digestNow();
    }

    /** @returns {string} */
    #digestNow() {
        return digest(JSON.stringify([this.#linter, this.#inputs.map((file) => [file, fs.existsSync(file) && digest(fs.readFileSync(file))])]));
    }

    /** @returns {boolean} */
    isCurrent() {
        return fs.existsSync(this.#file) && fs.readFileSync(this.#file, 'utf8') === this.#digest;
    }

    /** Writes nothing if an input was edited while the linter ran. */
    write() {
        if (this.#digestNow() !== this.#digest) return;
        fs.mkdirSync(path.dirname(this.#file), { recursive: true });
        fs.writeFileSync(this.#file, this.#digest);
    }
}
