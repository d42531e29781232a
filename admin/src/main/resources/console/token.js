// The forms that prompt for the admin token.

import { setToken } from "./api.js";
import { h } from "./dom.js";
import { emptyState, errorMessage } from "./parts.js";

/** Renders the input for the token. The failure is that of the request that needed the token, if one was sent. */
export const tokenField = (failure) =>
  h(
    "div.field",
    { "data-key": "token" },
    h("label", { for: "token" }, "Admin token"),
    h("input", { id: "token", name: "token", type: "password", required: true, pattern: "\\s*[ -~]+\\s*", autocomplete: "off", "aria-describedby": "token-help" }),
    h("p.help", { id: "token-help" }, "The token is in the file ", h("code", null, "admin-token"), " in this proxy's ", h("code", null, "proxy.admin.folder"), "; ", h("code", null, "daybook dev"), " prints its path. This tab keeps the token until it is closed."),
    failure?.tokenRejected && h("p.failed", { role: "alert" }, "This is not the admin token of this proxy."),
  );

/** Renders render(data) for a source from poll(), or else the loading state, the failure or the prompt for the token. */
export function whenLoaded(source, render) {
  const { data, failure } = source;
  if (failure?.status !== 401) return [failure && errorMessage(failure), data ? render(data) : !failure && emptyState("Loading…")];
  const onSubmit = (event) => {
    event.preventDefault();
    setToken(new FormData(event.target).get("token").trim());
    event.target.reset();
    source.refresh();
  };
  return h(
    "form.card.sign-in",
    { onsubmit: onSubmit },
    h("h2", null, "Admin token required"),
    h("p", null, "Authentication is on, so streams, records and consumers are shown only with the admin token."),
    tokenField(failure),
    h("button.primary", null, "Continue"),
  );
}
