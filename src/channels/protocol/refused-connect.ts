/** Browsers hide the response to a refused handshake. So a client can ask to be refused with a close frame instead. */

/** The param of the handshake with which it asks. */
export const REFUSAL_PARAM = "phx_refusal";

/** The code of that close frame. Its reason is the one that the application has given, or empty. */
export const REFUSED_CODE = 4403;
