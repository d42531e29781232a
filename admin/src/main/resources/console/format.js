// Formats numbers and times for display, always in English, like the rest of the console.

import { h } from "./dom.js";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const oneDecimal = new Intl.NumberFormat("en", { minimumFractionDigits: 1, maximumFractionDigits: 1 });
const twoDigits = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const absolute = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "long", hour12: false });
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const SPANS = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];

export const count = (number) => (number === undefined ? "–" : whole.format(number));

/** Formats a rate, with decimal places if it is low. */
export const rate = (number) => (number === undefined ? "–" : number > 0 && number < 10 ? twoDigits.format(number) : whole.format(number));

/** Formats a number in a few characters, such as "1.2M". */
export const compact = (number) => short.format(number);

export const plural = (number, word) => `${number === 1 ? "one" : count(number)} ${word}${number === 1 ? "" : "s"}`;

export function bytes(number) {
  if (number === undefined) return "–";
  let unit = 0;
  let value = number;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 && unit > 0 ? oneDecimal.format(value) : whole.format(value)} ${UNITS[unit]}`;
}

/** Formats milliseconds, with one decimal place below 10 ms. */
export const millis = (time) => (time === undefined ? "–" : `${(time < 10 ? oneDecimal : whole).format(time)} ms`);

export const percent = (part, all) => (all > 0 ? `${Math.round((100 * part) / all)}%` : "–");

export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Formats milliseconds exactly, in the largest unit that divides them, such as "36 h". */
export function exactSpan(time) {
  const [size, unit] = SPANS.find(([seconds]) => time % (seconds * 1000) === 0) ?? [];
  return unit ? `${count(time / size / 1000)} ${unit}` : `${count(time)} ms`;
}

/** Formats a time in the browser's time zone, such as "2026-01-31 12:00:00.000". */
export function localTime(when) {
  const shifted = new Date(when - new Date(when).getTimezoneOffset() * 60000);
  return shifted.toISOString().slice(0, -1).replace("T", " ");
}

/** Formats a number of seconds in the largest unit that fits, such as "3 min". */
export function span(seconds) {
  const rounded = Math.max(0, Math.round(seconds));
  const [size, unit] = SPANS.find(([each]) => rounded >= each) ?? [1, "s"];
  return `${Math.floor(rounded / size)} ${unit}`;
}

/** Renders a relative time, such as "3 min ago" or "in 2 h". The tooltip shows the exact time. */
export const time = (when) =>
  timeElement(when, (seconds) => (Math.abs(seconds) < 1 ? "now" : seconds > 0 ? `${span(seconds)} ago` : `in ${span(-seconds)}`));

/** Renders the time elapsed since an event, such as "for 3 min". The tooltip shows the start time. */
export const duration = (since, orLonger) => timeElement(since, (seconds) => `for ${orLonger ? "more than " : ""}${span(seconds)}`);

function timeElement(when, describe) {
  const at = new Date(when);
  return h("time", { datetime: at.toISOString(), title: absolute.format(at) }, describe((Date.now() - at.getTime()) / 1000));
}
