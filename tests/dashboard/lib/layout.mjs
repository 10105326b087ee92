// Measures what a user would see as a broken layout.

/**
 * Runs in the page. Describes each text that overprints another, and each text or control that is cut off.
 * It looks at the open dialog, or else at the page. An ellipsis and a block of code may cut their own text.
 * @returns {string[]}
 */
export function layoutFaults() {
    const root = document.querySelector('dialog') ?? document.querySelector('main');
    const SLACK = 1.5, faults = new Set(), boxes = [];
    const describe = (node) => `"${(node.textContent || node.name || node.ariaLabel || '').slice(0, 30)}"`;

    function measure(node, { left, right, top, bottom }) {
        for (let parent = node.parentElement; parent; parent = parent.parentElement) {
            const style = window.getComputedStyle(parent), edge = parent.getBoundingClientRect();
            if (style.overflowX === 'visible' && parent !== document.documentElement) continue;
            const mayCut = style.textOverflow === 'ellipsis' || parent.matches('pre');
            if (!mayCut && (right > edge.right + SLACK || left < edge.left - SLACK)) faults.add(`${describe(node)} is cut off`);
            right = Math.min(right, edge.right);
            if (mayCut) [top, bottom] = [Math.max(top, edge.top), Math.min(bottom, edge.bottom)];
        }
        // A dialog's footer stays above the form that scrolls beneath it.
        if (!node.parentElement.closest('dialog footer')) boxes.push({ node, left, right, top, bottom });
    }

    const walker = document.createTreeWalker(root), range = document.createRange();
    while (walker.nextNode()) {
        const node = walker.currentNode;
        if (node.matches?.('button, input, select, textarea, progress')) {
            if (node.checkVisibility()) [...node.getClientRects()].forEach((box) => measure(node, box));
        } else if (node.nodeName === '#text' && node.data.trim() && !node.parentElement.closest('button, select, textarea')) {
            range.selectNode(node);
            [...range.getClientRects()].forEach((box) => measure(node, box));
        }
    }
    boxes.forEach((a, i) => {
        for (const b of boxes.slice(i + 1)) {
            const width = Math.min(a.right, b.right) - Math.max(a.left, b.left), height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
            if (a.node !== b.node && width > SLACK && height > 4) faults.add(`${describe(a.node)} overprints ${describe(b.node)}`);
        }
    });
    return [...faults];
}
