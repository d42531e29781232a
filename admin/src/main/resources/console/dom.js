// Creates and updates DOM elements. Data is only ever inserted as text nodes and attributes, never parsed as HTML.

const HANDLERS = ["onclick", "oninput", "onsubmit", "onchange", "onkeydown"];
// Updates skip these attributes: an expanded details element stays open, and styles are copied separately.
const SKIPPED_ATTRIBUTES = new Set(["open", "style"]);

/**
 * Creates an element, as in h("td.number", {title: "…"}, "text", child). Null, undefined and false are skipped. The
 * property "paint" is a function that manages the element's content itself; show() calls it with the displayed element.
 */
export function h(name, properties, ...children) {
  const element = document.createElement(name.split(".")[0]);
  const classes = name.split(".").slice(1).join(" ");
  if (classes) element.setAttribute("class", classes);
  for (const [key, value] of Object.entries(properties ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (HANDLERS.includes(key)) element[key] = value;
    else if (key === "paint") Object.assign(element, { paint: value }).dataset.painted = "";
    else if (key === "style") for (const [property, text] of Object.entries(value)) element.style.setProperty(property, text);
    else element.setAttribute(key, value === true ? "" : value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

/** Updates the content of parent to match children. Reuses existing elements, to keep focus, selection and typed text. */
export function show(parent, ...children) {
  update(parent, h("div", null, ...children));
  for (const element of parent.querySelectorAll("[data-painted]")) element.paint(element);
}

function update(parent, template) {
  let existing = parent.firstChild;
  for (const desired of [...template.childNodes]) {
    const match = existing && sibling(existing, desired);
    if (!match) {
      parent.insertBefore(desired, existing);
      continue;
    }
    while (existing !== match) {
      const skipped = existing;
      existing = existing.nextSibling;
      skipped.remove();
    }
    morph(existing, desired);
    existing = existing.nextSibling;
  }
  while (existing) {
    const rest = existing;
    existing = existing.nextSibling;
    rest.remove();
  }
}

/**
 * Finds an existing node that can be reused for the desired one. If the desired node has a data-key, this is the next
 * sibling with that key. Otherwise only the given node is considered.
 */
function sibling(existing, desired) {
  const key = desired.dataset?.key;
  if (key === undefined) return existing.nodeName === desired.nodeName && existing.dataset?.key === undefined ? existing : null;
  for (let node = existing; node; node = node.nextSibling) {
    if (node.nodeName === desired.nodeName && node.dataset?.key === key) return node;
  }
  return null;
}

function morph(existing, desired) {
  if (existing.nodeType === Node.TEXT_NODE) {
    if (existing.data !== desired.data) existing.data = desired.data;
    return;
  }
  for (const { name, value } of [...desired.attributes]) {
    if (!SKIPPED_ATTRIBUTES.has(name) && existing.getAttribute(name) !== value) existing.setAttribute(name, value);
  }
  for (const { name } of [...existing.attributes]) {
    if (!SKIPPED_ATTRIBUTES.has(name) && !desired.hasAttribute(name)) existing.removeAttribute(name);
  }
  if (existing.style.cssText !== desired.style.cssText) existing.style.cssText = desired.style.cssText;
  for (const handler of HANDLERS) existing[handler] = desired[handler];
  existing.paint = desired.paint;
  if (!desired.paint) update(existing, desired);
}
