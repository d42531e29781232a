// The dialogs that reset the offsets of a Kafka consumer group: one for the position, and one that confirms the offsets.

import { request, topicPath } from "./api.js";
import { field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { table } from "./parts.js";

/** Renders the button for a group in a topic, or in one of its partitions. Calls refresh() after a reset. */
export const resetButton = (topic, group, refresh, partition) => h("button", { onclick: () => choosePosition(topic, group, refresh, partition) }, "Reset offsets");

const send = (topic, body) => request(topicPath(topic, "/reset-offsets"), { method: "POST", body });

const choosePosition = (topic, group, refresh, partition) =>
  openDialog({
    heading: `Reset the offsets of ${group} in ${topic.name}`,
    fields: () => [
      h("p", null, "The group's consumers must be stopped. The next step shows the new offsets before they are committed."),
      field("to", "Position", { required: true, help: "head, tail, an offset, or a time such as 2026-01-31T12:00:00Z, which is compared with the records' Kafka timestamps." }),
      field("partition", "Partition", { value: partition, placeholder: "all partitions", inputmode: "numeric" }),
    ],
    action: "Show offsets",
    async submit(values) {
      const body = { group, to: values.to.trim(), partition: values.partition.trim() || undefined };
      const { offsets } = await send(topic, { ...body, dryRun: true });
      confirmOffsets(topic, body, offsets, refresh);
    },
  });

const confirmOffsets = (topic, body, offsets, refresh) =>
  openDialog({
    heading: `Reset the offsets of ${body.group} in ${topic.name}`,
    fields: () => [
      h("p", null, "With a lower offset the group reads records again, and with a higher offset it skips records. The position is looked up again when you confirm, so a reset to the tail also skips the records that arrive until then."),
      table(
        "New offsets",
        ["Partition", "Committed offset", "New offset"].map((title) => ({ title, number: true })),
        offsets.map(({ partition, previous = "none", offset }) => ({ key: String(partition), cells: [partition, previous, offset] })),
      ),
    ],
    action: "Reset",
    destructive: true,
    submit: () => send(topic, body).then(refresh),
  });
