/** What a failed backup can leave, as shells and editors save it. */
export const blankInputs: Readonly<Record<string, Buffer>> = {
  "no bytes": Buffer.alloc(0),
  "a line feed": Buffer.from("\n"),
  whitespace: Buffer.from(" \t\r\n\r\n"),
  "a UTF-8 byte order mark": Buffer.from("\ufeff"),
  "a UTF-8 byte order mark and a line end": Buffer.from("\ufeff\r\n"),
  "a UTF-16 byte order mark": Buffer.from("\ufeff", "utf16le"),
  "an empty line in UTF-16": Buffer.from("\ufeff\r\n", "utf16le"),
  "an empty line in big-endian UTF-16": Buffer.from("\ufeff\r\n", "utf16le").swap16(),
};
