// Reads and replaces the second-level sections of a Markdown page.
const split = (/** @type {string} */ page) => page.split(/^(?=## )/m);

/** @param {string} page @param {string} heading the whole line @returns {string} */
export function sectionOf(page, heading) {
  const section = split(page).find((text) => text.startsWith(`${heading}\n`));
  if (!section) throw new Error(`the page has no section "${heading}"`);
  return section.trimEnd();
}

/** @param {string} page @param {string} section replaces the one with the same heading @returns {string} */
export const withSection = (page, section) => page.replace(sectionOf(page, section.split('\n')[0]), () => section.trimEnd());

/** The header and rows of a section's table, if it has one.
 * @param {string} page @param {string} heading @param {number} [index] of the table in the section @returns {string[][]} */
export function tableOf(page, heading, index = 0) {
  const lines = sectionOf(page, heading).match(/^\|.*(\n\|.*)+/gm)?.[index]?.split('\n') ?? [];
  return lines.filter((_, i) => i !== 1).map((row) => row.slice(2, -2).split(' | '));
}

export const NO_TABLE = 'Not measured for this version.';

/** Replaces a section's tables, each with the caption below it. @param {string} page @param {string} heading @param {string[]} tables */
export function withTables(page, heading, tables) {
  const texts = sectionOf(page, heading).split(new RegExp(`^(?:\\|.*\n)+\n\\*.*\\*$|^${NO_TABLE}$`, 'm'));
  if (texts.length !== tables.length + 1) throw new Error(`the section "${heading}" must have ${tables.length} tables with captions`);
  return withSection(page, texts.map((text, i) => text + (tables[i] ?? '')).join(''));
}
