/**
 * What this release sends only because 0.7 reads it, during a deploy or in a page that is still open. This release reads none of these values,
 * so the release after 0.8 deletes this file.
 */
export const forLastRelease = {
  /** In a node's status. Without it, 0.7 logs that its peer runs 0.3 or older. */
  status: { scopesIds: true },
  /** In the announcement of a node with rooms. Without it, 0.7 doesn't count the node as an owner of rooms. */
  announcement: { protocol: 2 },
  /** Among a channel's capabilities. Without it, 0.7 sends the node no call with `only`. */
  capability: "phx_only",
  /** In a presence's changes. Without it, 0.7 sends every cursor to every node. */
  presenceChanges: { readsMoves: true },
  /** On a mesh link, from a node with history. 0.7 ignores it, but without it may send that node a second copy of each stored message. */
  historyFrame: '\0\0\0\x24{"topic":"","frame":{"kind":"keep"}}',
  /** After a topic's name on Redis, subscribed by a node with history. Without it, 0.7 publishes a copy that its own nodes deliver too. */
  keeperSuffix: ".keeper",
  /** In the reply to the first heartbeat. Without it, the client of 0.7 turns off rooms and cursors. */
  hello: { revision: 4 },
  /** In the request of `simurgh deploy`. Without it, `simurgh up` of 0.7 refuses a change of the secret. */
  launchContext: { readsAcceptedSecrets: true },
  /** The result of a deploy. Without it, `simurgh deploy` of 0.7 warns that its variables were ignored. */
  deployResult: { hasAppliedVariables: true },
} as const;
