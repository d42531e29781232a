// Shows the page that the address names, and keeps it up to date.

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
let drawn = 0; // number of the frame that is asked for, 0 for none

/** What the address says: #/page/detail. */
function target() {
  const [name = "", detail] = location.hash.replace(/^#\/?/, "").split("/").map(decode);
  return { name, detail: detail || undefined, page: PAGES[name] };
}

function decode(step) {
  try {
    return decodeURIComponent(step);
  } catch {
    return step;
  }
}

/** Draws with the next frame, however many changes come before it. */
function changed() {
  drawn ||= requestAnimationFrame(draw);
}

function draw() {
  drawn = 0;
  const { name, page, detail } = current;
  const wrong = (state.overview?.findings ?? []).filter((finding) => finding.severity !== "NOTE").length;
  document.title = `${wrong > 0 ? `(${wrong}) ` : ""}${page ? page.title(detail) : "Nothing here"} – Daybook`; // seen on the tab
  show(top, h("a.brand", { href: "#/" }, "Daybook"), navigation(name), connection());
  show(main, page ? page.view(state, detail, changed) : [h("h1", null, "Nothing here"), h("p", null, "This page does not exist. ", h("a", { href: "#/" }, "Go to the overview"))]);
}

function navigation(name) {
  const links = LINKS.filter(([each]) => each !== "streams" || state.overview?.streams || name === "streams");
  return h("nav", { "aria-label": "Pages" }, links.map(([each, words]) => h("a", { href: `#/${each}`, "aria-current": each === name && "page" }, words)));
}

function connection() {
  const words = !state.connected ? "No connection to this server; trying again" : state.overview ? "Live" : "Connecting…";
  return h(`p.connection${!state.connected ? ".away" : state.overview ? "" : ".waiting"}`, { role: "status" }, words);
}

function go() {
  current.page?.close?.();
  current = target();
  draw();
  current.page?.open?.(changed, current.detail);
}

addEventListener("hashchange", () => {
  go();
  main.focus({ preventScroll: true }); // the next Tab goes to the new page
  scrollTo(0, 0);
});
go();
follow(changed);
