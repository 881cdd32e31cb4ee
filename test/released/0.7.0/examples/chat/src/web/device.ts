import type { Device } from "../people.js";

const isTouched = matchMedia("(pointer: coarse)").matches;
// Independent of the orientation. Tablets are wider.
const isNarrow = Math.min(screen.width, screen.height) < 600;

/** The type of this device. */
export const thisDevice: Device = isTouched && isNarrow ? "phone" : "desktop";
