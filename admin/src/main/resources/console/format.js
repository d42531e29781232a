// Formats numbers and times for display, always in English, like the rest of the console.

import { h } from "./dom.js";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const oneDecimal = new Intl.NumberFormat("en", { minimumFractionDigits: 1, maximumFractionDigits: 1 });
const absolute = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "long", hour12: false });
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const SPANS = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];

export const count = (number) => (number === undefined ? "–" : whole.format(number));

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

export const percent = (part, all) => (all > 0 ? `${Math.floor((100 * part) / all)} %` : "–");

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
