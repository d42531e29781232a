// Time series charts of the last hour, drawn with uPlot.

import { h } from "./dom.js";
import { bytes, compact, localTime, millis, rate } from "./format.js";

const HEIGHT = 190;
// A server that has just started has few samples. The time axis grows with them, from five minutes to one hour.
const WINDOW_SECONDS_MIN = 300;
const WINDOW_SECONDS_MAX = 3600;
const COLOURS = ["--series-1", "--series-2"];

// How each unit is shown in the legend and on the axis. Byte axes have ticks at powers of two.
const POWERS_OF_TWO = Array.from({ length: 56 }, (_, exponent) => 2 ** exponent);
const UNITS = {
  number: { legend: rate, axis: compact },
  millis: { legend: millis, axis: (value) => `${compact(value)} ms` },
  bytes: { legend: bytes, axis: bytes, steps: POWERS_OF_TWO },
  percent: { legend: (value) => `${Math.round(value)}%`, axis: (value) => `${value}%`, max: 100 },
};

const darkScheme = matchMedia("(prefers-color-scheme: dark)");
// The plots by their container elements.
const plots = new Map();
// Only a proxy has the library and the history, so the library is loaded when the first chart is shown.
let library;

/** Describes a chart. Each series is [field of a sample, label]. */
export const chart = (heading, note, unit, ...series) => ({ heading, note, unit: UNITS[unit], series });

/** Renders charts of a history, which has the samples and the server's current time. */
export const charts = (history, ...all) =>
  h(
    "div.charts",
    null,
    all.map((each) =>
      h(
        "figure.card",
        { "data-key": each.heading },
        h("figcaption", null, h("strong", null, each.heading), " ", h("span.quiet", null, each.note)),
        history.samples.some((sample) => each.series.some(([field]) => sample[field] !== undefined))
          ? h("div.plot", { paint: (element) => paint(element, each, history) })
          : h("p.quiet.no-samples", null, "No samples yet"),
      )),
  );

function loadLibrary() {
  const styles = new Promise((resolve) => document.head.prepend(Object.assign(h("link", { rel: "stylesheet", href: "uplot/uPlot.min.css" }), { onload: resolve })));
  return Promise.all([import("./uplot/uPlot.esm.js"), styles]).then(([module]) => module.default);
}

async function paint(element, description, history) {
  const uPlot = await (library ??= loadLibrary());
  for (const [container, { plot, dark }] of plots) {
    if (container.isConnected && dark === darkScheme.matches) continue;
    plot.destroy();
    plots.delete(container);
  }
  if (!element.isConnected) return;
  if (!plots.has(element)) plots.set(element, { plot: new uPlot(options(description, element.clientWidth), [[]], element), dark: darkScheme.matches });
  const entry = plots.get(element);
  const { plot } = entry;
  if (plot.width !== element.clientWidth) plot.setSize({ width: element.clientWidth, height: HEIGHT });
  if (entry.samples === history.samples) return;
  entry.samples = history.samples;
  // uPlot needs ascending times, which a step of the server's clock can break.
  const samples = history.samples.toSorted((a, b) => a.time - b.time);
  const now = history.time / 1000;
  const seconds = Math.min(WINDOW_SECONDS_MAX, Math.max(WINDOW_SECONDS_MIN, now - samples[0].time / 1000));
  plot.batch(() => {
    plot.setData([samples.map((sample) => sample.time / 1000), ...description.series.map(([field]) => samples.map((sample) => sample[field] ?? null))]);
    plot.setScale("x", { min: now - seconds, max: now });
  });
}

function options({ unit, series }, width) {
  const style = getComputedStyle(document.documentElement);
  const colour = (name) => style.getPropertyValue(name).trim();
  const axis = { stroke: colour("--quiet"), font: `12px ${style.fontFamily}`, grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false } };
  const clock = (seconds, length) => localTime(seconds * 1000).slice(11, 11 + length);
  // The legend shows the sample under the pointer, or else the latest sample.
  const legend = (format) => (plot, value, index, position) => {
    const shown = position === null || position === undefined ? plot.data[index]?.at(-1) : value;
    return shown === null || shown === undefined ? "–" : format(shown);
  };
  return {
    width,
    height: HEIGHT,
    padding: [10, 14, 0, 0],
    cursor: { drag: { x: false, y: false }, y: false, sync: { key: "page" } },
    scales: { y: { range: (plot, min, max) => [0, unit.max ?? Math.max(unit.steps ? 4 : 1, (max ?? 0) * 1.15)] } },
    axes: [
      { ...axis, size: 26, space: 70, incrs: [60, 120, 300, 600, 900, 1800], values: (plot, ticks) => ticks.map((tick) => clock(tick, 5)) },
      { ...axis, size: unit.steps ? 64 : 54, space: 28, ...(unit.steps && { incrs: unit.steps }), values: (plot, ticks) => ticks.map(unit.axis) },
    ],
    series: [
      { label: "Time", value: legend((seconds) => clock(seconds, 8)) },
      ...series.map(([, label], i) => ({ label, value: legend(unit.legend), stroke: colour(COLOURS[i]), width: 2, points: { size: 4, show: (plot) => plot.data[0].length < 8 }, ...(series.length === 1 && { fill: `${colour(COLOURS[i])}22` }) })),
    ],
  };
}
