// A text as Windows programs save it: with a byte order mark.

/** @type {Record<string, (text: string) => Buffer>} */
export const ENCODINGS = {
    utf8: (text) => Buffer.from(`\ufeff${text}`),
    utf16le: (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    utf16be: (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
};
