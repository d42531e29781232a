// Sends requests to the server that served the console. Prompts the user for a token if the server requires one.

import { askForToken } from "./token.js";

// The token is kept only until the tab is closed.
let token = sessionStorage.getItem("token");
// The open token dialog, which all requests that wait for a token share.
let pendingPrompt;

/** Fetches JSON. A failure has a message that can be displayed, and status 401 if the user cancelled the token dialog. */
export async function request(path, options = {}) {
  const response = await open(path, options);
  const text = await response.text();
  return text ? JSON.parse(text) : {};
}

/**
 * Calls onEvent(name, data) for each server-sent event until the signal is aborted or the server ends the response.
 * The first call is onEvent("open"), when the response begins.
 */
export async function events(path, signal, onEvent) {
  const response = await open(path, { headers: { Accept: "text/event-stream" }, signal });
  onEvent("open");
  const texts = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let { done, value } = await texts.read(); !done; { done, value } = await texts.read()) {
    const blocks = (rest + value).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks) {
      const fields = Object.fromEntries(block.split("\n").map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trimStart()]));
      if (fields.data) onEvent(fields.event ?? "message", JSON.parse(fields.data));
    }
  }
}

async function open(path, options) {
  for (;;) {
    const sent = token;
    const response = await send(path, sent ? { ...options, headers: { ...options.headers, Authorization: `Bearer ${sent}` } } : options);
    if (response.ok) return response;
    const failure = await toError(response);
    if (response.status !== 401) throw failure;
    if (sent === token) {
      pendingPrompt ??= askForToken(failure.message).finally(() => (pendingPrompt = undefined));
      const entered = await pendingPrompt;
      if (entered === null) throw failure;
      token = entered;
      sessionStorage.setItem("token", entered);
    }
  }
}

async function send(path, options) {
  try {
    return await fetch(path, options);
  } catch (failure) {
    if (failure.name === "AbortError") throw failure;
    throw new Error("Cannot send this server. The console of any other bookie or proxy shows the same cluster.");
  }
}

async function toError(response) {
  // A reverse proxy may respond with an HTML page instead of JSON.
  const body = await response.json().catch(() => ({}));
  const text = body.detail ?? `the server responded with status ${response.status}`;
  return Object.assign(new Error(text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".")), { status: response.status });
}
