// base64.ts
export const toText = (bytes: Uint8Array) =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

export const toBytes = (text: string) =>
  Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
