// Renders the bytes of a record as JSON, text, hex or base64. Every view consists only of text nodes.

import { h } from "./dom.js";

// A longer value is cut until the user asks for all of it, and then has no syntax colours, so that the page stays fast.
const CHARACTERS_SHOWN = 16384;
const HEX_BYTES_SHOWN = 2048;
const PREVIEW_CHARACTERS = 200;
const INDENT_DEPTH_MAX = 32;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

// The formats of each record, and its last rendered view. The page is redrawn every second.
const formatCache = new WeakMap();
const viewCache = new WeakMap();

export const decode = (base64) => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));

export const byteLength = (base64) => (base64.length / 4) * 3 - (base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0);

const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** Renders the start of a field that the API sends as text if it is UTF-8, and otherwise in base64. */
export function preview(text, base64) {
  if (text !== undefined && !isBinary(text)) return text.length > PREVIEW_CHARACTERS ? `${text.slice(0, PREVIEW_CHARACTERS)}…` : text;
  const bytes = text === undefined ? decode(base64.slice(0, 88)) : new TextEncoder().encode(text.slice(0, 65));
  return [h("span.word", null, "hex"), ` ${hex(bytes.subarray(0, 64))}${bytes.length > 64 ? "…" : ""}`];
}

/** Renders all of a key or header, in hex if it is binary. */
export const whole = (text, base64) =>
  text !== undefined && !isBinary(text) ? text : [h("span.word", null, "hex"), ` ${hex(text === undefined ? decode(base64) : new TextEncoder().encode(text))}`];

/** Small binary numbers are valid UTF-8, but consist of control characters. */
const isBinary = (text) => /[\x00-\x08\x0e-\x1a]/.test(text.slice(0, PREVIEW_CHARACTERS));

/** Returns the formats in which a record's value can be shown, the best one first. */
export function formats(record) {
  if (!formatCache.has(record)) {
    const { text } = record;
    formatCache.set(record, text === undefined ? ["Hex", "Base64"] : isBinary(text) ? ["Hex", "Text", "Base64"] : [...(isJson(text) ? ["JSON"] : []), "Text", "Hex", "Base64"]);
  }
  return formatCache.get(record);
}

function isJson(text) {
  try {
    JSON.parse(text);
    return /^\s*[{[]/.test(text);
  } catch {
    return false;
  }
}

/** Returns { nodes, cut }: the content of a pre element, and whether it is only the start of the value. */
export function valueView(record, format, showAll) {
  const cached = viewCache.get(record);
  if (cached?.format === format && cached.showAll === showAll) return cached;
  const view = { format, showAll, ...render(record, format, showAll) };
  viewCache.set(record, view);
  return view;
}

function render(record, format, showAll) {
  const limit = showAll ? Infinity : format === "Hex" ? HEX_BYTES_SHOWN : CHARACTERS_SHOWN;
  if (format === "JSON") return jsonView(record.text, limit);
  if (format === "Hex") return { nodes: [hexDump(decode(record.value).subarray(0, limit))], cut: byteLength(record.value) > limit };
  const text = format === "Text" ? record.text : record.value;
  return { nodes: [text.slice(0, limit)], cut: text.length > limit };
}

/** Indents valid JSON token by token. Parsing it would round large numbers and drop repeated keys. */
function jsonView(text, limit) {
  const parts = [];
  let length = 0;
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, INDENT_DEPTH_MAX))}`;
  for (const [token] of text.matchAll(JSON_TOKEN)) {
    const opens = token === "{" || token === "[";
    const closes = token === "}" || token === "]";
    depth += opens ? 1 : closes ? -1 : 0;
    if (token === ":") parts.at(-1).kind = "key";
    const shown = opens || token === "," ? token + newLine() : closes ? newLine() + token : token === ":" ? ": " : token;
    parts.push({ text: shown.slice(0, limit - length), kind: token.startsWith('"') ? "string" : /^[-\w]/.test(token) && "literal" });
    length += shown.length;
    if (length > limit) break;
  }
  const nodes = limit === Infinity ? [parts.map((part) => part.text).join("")] : parts.map((part) => (part.kind ? h(`span.json-${part.kind}`, null, part.text) : part.text));
  return { nodes, cut: length > limit };
}

function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.subarray(at, at + 16);
    const printable = Array.from(row, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".")).join("");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${hex(row).padEnd(47)}  ${printable}`);
  }
  return lines.join("\n");
}
