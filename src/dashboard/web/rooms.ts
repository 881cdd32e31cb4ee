import type { RankedRoom } from "../protocol.js";
import { countText, find, make, update } from "./dom.js";
import type { FleetRooms } from "./fleet-rooms.js";

/** Shows the busiest and the largest rooms, if a channel has state. */
export function showRooms(rooms: FleetRooms | undefined): void {
  find("rooms", HTMLElement).hidden = rooms === undefined;
  if (rooms === undefined) return;

  const rateText = (perSecond: number) => `${perSecond < 100 ? perSecond : countText(perSecond)}\u00a0/s`;
  showList("busiest-rooms", rooms.busiest, rateText, "No actions in the last few seconds.");
  showList("largest-rooms", rooms.largest, countText, "No room is in use.");
}

function showList(
  id: string,
  rooms: readonly RankedRoom[],
  format: (value: number) => string,
  ifEmpty: string,
): void {
  const rows = rooms.map(({ topic, value }) =>
    make("tr", {}, make("th", { scope: "row" }, topic), make("td", {}, format(value))),
  );
  if (rows.length === 0) rows.push(make("tr", {}, make("td", { colSpan: 2 }, ifEmpty)));

  update(find(id, HTMLTableSectionElement), rows);
}
