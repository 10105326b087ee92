// Users' JSON or text, whole or as one line that opens the whole.
import { jsonText } from '../core/json.js';
import { show } from './dialog.js';
import { el, fill } from './dom.js';
import { button } from './parts.js';

const PREVIEW_LENGTH = 400;
const BLOCK_LENGTH = 100_000; // more takes a browser seconds to lay out

/** @param {string} text */
export function codeBlock(text) {
    const block = el('pre', '', text.slice(0, BLOCK_LENGTH));
    if (text.length > BLOCK_LENGTH) block.append('…\n', button('Show all', () => fill(block, text)));
    return block;
}

/** @template {object} T @param {T} holder @param {keyof T & string} key */
export const payload = (holder, key) => codeBlock(jsonText(holder, key, 2));

/** @template {object} T @param {T} holder @param {keyof T & string} key */
export function payloadPreview(holder, key, title = 'Payload') {
    const line = jsonText(holder, key, 1).slice(0, PREVIEW_LENGTH).replace(/\n */g, ' ');
    return button(line, () => show(title, payload(holder, key)), 'preview');
}

/** @param {string} text @param {string} title */
export const textPreview = (text, title) => button(text.slice(0, PREVIEW_LENGTH), () => show(title, codeBlock(text)), 'preview');
