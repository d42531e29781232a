// The console's entry point. Renders the page that the URL fragment selects, and keeps it up to date.

import { h, show } from "./dom.js";
import { follow, state } from "./live.js";
import * as bookies from "./bookies.js";
import * as ledgers from "./ledgers.js";
import * as operations from "./operations.js";
import * as overview from "./overview.js";
import * as repair from "./repair.js";
import * as streams from "./streams.js";

const PAGES = { "": overview, bookies, ledgers, repair, operations, streams };
const LINKS = [["", "Overview"], ["bookies", "Bookies"], ["ledgers", "Ledgers"], ["repair", "Repair"], ["operations", "Operations"], ["streams", "Streams"]];

const top = document.getElementById("top");
const main = document.getElementById("main");
let current = { name: "", page: overview, detail: undefined };
// The id of the requested animation frame, or 0 if none is pending.
let pendingFrame = 0;

/** Parses the URL fragment, which has the form #/page/detail. */
function target() {
  const [name = "", detail] = location.hash.replace(/^#\/?/, "").split("/").map(decode);
  return { name, detail: detail || undefined, page: PAGES[name] };
}

function decode(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** Schedules a redraw. All changes before the next animation frame share one redraw. */
function changed() {
  pendingFrame ||= requestAnimationFrame(draw);
}

function draw() {
  pendingFrame = 0;
  const { name, page, detail } = current;
  const problems = (state.overview?.findings ?? []).filter((finding) => finding.severity !== "NOTE").length;
  // The browser tab shows the number of problems.
  document.title = `${problems > 0 ? `(${problems}) ` : ""}${page ? page.title(detail) : "Page not found"} – Daybook`;
  show(top, h("a.brand", { href: "#/" }, "Daybook"), navigation(name), connection());
  show(main, page ? page.view(state, detail, changed) : [h("h1", null, "Page not found"), h("p", null, "This page does not exist. ", h("a", { href: "#/" }, "Go to the overview"))]);
}

function navigation(name) {
  const links = LINKS.filter(([each]) => each !== "streams" || state.overview?.streams || name === "streams");
  return h("nav", { "aria-label": "Pages" }, links.map(([each, label]) => h("a", { href: `#/${each}`, "aria-current": each === name && "page" }, label)));
}

function connection() {
  const label = !state.connected ? "Connection lost. Reconnecting…" : state.overview ? "Live" : "Connecting…";
  return h(`p.connection${!state.connected ? ".away" : state.overview ? "" : ".waiting"}`, { role: "status" }, label);
}

function navigate() {
  current.page?.close?.();
  current = target();
  draw();
  current.page?.open?.(changed, current.detail);
}

addEventListener("hashchange", () => {
  navigate();
  // Move the keyboard focus, so that the next Tab key press goes to the new page.
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
navigate();
follow(changed);
