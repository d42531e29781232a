// The console's entry point. Renders the page that the URL fragment selects, and keeps it up to date.
//
// A page is a module with title(path) and view(state, path, changed), where path is the array of the fragment's
// segments after the page's name. A page that loads data itself also has open(changed, path, state) and close().

import { forgetToken, hasToken } from "./api.js";
import { h, show } from "./dom.js";
import { capitalize, plural } from "./format.js";
import { follow, state } from "./live.js";
import { emptyState, pageHeader, proxyConsole } from "./parts.js";
import * as bookies from "./bookies.js";
import * as consumers from "./consumers.js";
import * as ledgers from "./ledgers.js";
import * as nodes from "./nodes.js";
import * as operations from "./operations.js";
import * as overview from "./overview.js";
import * as repair from "./repair.js";
import * as stream from "./stream.js";
import * as streams from "./streams.js";
import * as topic from "./topic.js";

// Only a proxy serves the data pages.
const DATA_PAGES = new Map(Object.entries({ streams, consumers }));
const CLUSTER_PAGES = new Map(Object.entries({ overview, nodes, bookies, ledgers, repair, operations }));

const loading = { title: () => "Loading", view: () => emptyState("Loading…") };
const notFound = {
  title: () => "Page not found",
  view: () => [pageHeader("Page not found"), h("p", null, "This page does not exist. ", h("a", { href: "#/" }, "Go to the start page"))],
};
const needsProxy = {
  title: () => "Streams",
  view() {
    const proxy = proxyConsole(state.nodes);
    const advice = proxy ? h("a", { href: proxy + location.hash }, "Open this page on a proxy") : "No proxy is running. Start one with: daybook proxy start";
    return [pageHeader("Streams"), emptyState(["This is the console of a bookie. Only the console of a proxy shows streams. ", advice])];
  },
};

const top = document.getElementById("top");
const banner = document.getElementById("banner");
const main = document.getElementById("main");
let current = { name: "", page: loading, path: [] };
// The id of the requested animation frame, or 0 if none is pending.
let pendingFrame = 0;

/** Parses the URL fragment, which has the form #/page/segment/…. */
function target() {
  // The first overview event says whether this server is a proxy, which determines the pages.
  if (!state.overview) return { name: "", page: loading, path: [] };
  const [first, ...rest] = location.hash.replace(/^#\/?/, "").split("/").map(decode);
  // Topics are listed among the streams.
  const name = first === "topics" ? "streams" : first || (state.overview.streams ? "streams" : "overview");
  const path = rest.filter(Boolean);
  if (!DATA_PAGES.has(name)) return { name, path, page: CLUSTER_PAGES.get(name) ?? notFound };
  const details = first === "topics" ? topic : stream;
  return { name, path, page: !state.overview.streams ? needsProxy : name === "streams" && path.length > 0 ? details : DATA_PAGES.get(name) };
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
  const { name, page, path } = current;
  const problems = (state.overview?.findings ?? []).filter((finding) => finding.severity !== "NOTE");
  // The browser tab shows the number of problems.
  document.title = `${problems.length > 0 ? `(${problems.length}) ` : ""}${page.title(path)} – Daybook`;
  show(top, h("a.brand", { href: "#/" }, "Daybook"), navigation(name), h("div.session", null, connection(), hasToken() && h("button", { onclick: signOut }, "Forget token")));
  show(banner, !state.connected && state.overview ? outageBanner() : problems.length > 0 && name !== "overview" && problemBanner(problems));
  // The key prevents one page from inheriting the text that was typed into another.
  show(main, h("div.page", { "data-key": `${page === topic ? "topics" : name}/${path[0]}` }, page.view(state, path, changed)));
}

function navigation(name) {
  const links = (pages, base) => [...pages.keys()].map((each) => h("a", { href: `${base}#/${each}`, "aria-current": each === name && "page" }, capitalize(each)));
  const dataBase = state.overview?.streams ? "" : (proxyConsole(state.nodes) ?? "");
  return h("nav", { "aria-label": "Pages" }, h("p", null, "Data"), links(DATA_PAGES, dataBase), h("p", null, "Cluster"), links(CLUSTER_PAGES, ""));
}

function connection() {
  const label = !state.connected ? "Connection lost. Reconnecting…" : state.overview ? "Live" : "Connecting…";
  return h(`p.connection${!state.connected ? ".away" : state.overview ? "" : ".waiting"}`, { role: "status" }, label);
}

const outageBanner = () => h("p.banner.critical", { role: "alert" }, "This server is not responding. The page shows the last known state.");

/** Renders the most severe problem. */
const problemBanner = (problems) =>
  h(`p.banner.${problems[0].severity.toLowerCase()}`, { role: "alert" }, h("strong", null, `${capitalize(plural(problems.length, "problem"))}. `), problems[0].sentence, " ", h("a", { href: "#/overview" }, "Show details"));

/** Reloads the page, so that no data that needed the token stays on the screen. */
function signOut() {
  forgetToken();
  location.reload();
}

function navigate() {
  const next = target();
  if (next.page !== current.page) current.page.close?.();
  current = next;
  current.page.open?.(changed, current.path, state);
  draw();
}

addEventListener("hashchange", () => {
  navigate();
  // Move the keyboard focus, so that the next Tab key press goes to the new page.
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
// Following the link would replace the URL fragment, which selects the page.
document.querySelector(".skip").onclick = (event) => {
  event.preventDefault();
  main.focus();
};
navigate();
follow(() => (current.page === loading && state.overview ? navigate() : changed()));
