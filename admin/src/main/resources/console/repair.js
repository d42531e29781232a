// Ledgers that lack copies, and how far the cluster is with making them anew.

import { h } from "./dom.js";
import { count, time } from "./format.js";
import { bookieLink, facts, ledgerLink, nothing, progress, table } from "./parts.js";

export const title = () => "Repair";

export function view({ repair }) {
  return [h("h1", null, "Repair"), repair?.on === undefined ? nothing("Waiting for the first answer of this server…") : page(repair)];
}

function page(repair) {
  return [
    facts(
      ["Repairs", repair.on ? "on" : h("strong.word.warning", null, "off")],
      ["Auditor", repair.auditor ? bookieLink(repair.auditor) : "none at the moment"],
      ["Ledgers to repair", count(repair.ledgers)],
    ),
    repair.risks.length > 0 &&
      table(
        "Bookies whose copies are at risk",
        [{ title: "Bookie" }, { title: "Problem" }],
        repair.risks.map((risk) => ({ key: `${risk.bookie} ${risk.kind}`, cells: [bookieLink(risk.bookie), risk.problem] })),
      ),
    repair.ledgers === 0
      ? nothing(unmarked(repair))
      : [
          progress(repair.progress, "ledger"),
          table(
            "Ledgers to repair",
            [{ title: "Ledger", number: true }, { title: "Why" }, { title: "Since" }],
            repair.marks.map((mark) => ({
              key: String(mark.ledger),
              cells: [ledgerLink(mark.ledger), mark.missing.map((each) => h("div", null, "Bookie ", bookieLink(each.bookie), " ", each.reasons.join(" and ") || "lacks copies")), mark.since ? time(mark.since) : "–"],
            })),
          ),
          repair.marks.length < repair.ledgers && h("p.quiet", null, `These are the first ${count(repair.marks.length)}.`),
        ],
  ];
}

/** The absence of marks proves nothing while a bookie is at risk or the metadata store is unavailable. */
function unmarked(repair) {
  if (repair.allCopies) return "Every ledger has all its copies, as far as the cluster knows.";
  if (repair.risks.length > 0) return "No ledger is marked for repair, but the ledgers on these bookies lack copies.";
  if (repair.hintedLedgers > 0) return "Missing copies were reported. They are repaired once their fragment is sealed.";
  return "The metadata store does not respond, so the state of the copies is unknown.";
}
