/** Browsers hide the response to a refused handshake. So a client can ask to be refused with a close frame instead. */

/** The param of the handshake with which it asks. */
export const REFUSAL_PARAM = "phx_refusal";

/** The param with which a page says which user it expects. Empty: none. */
export const USER_PARAM = "phx_user";

/** Why the server refuses such a page, and why the client rejects a push of the previous user. */
export const OTHER_USER = "another user has signed in";

/** The code of a refusal's close frame. Its reason is the one that the application has given, or empty. */
export const REFUSED_CODE = 4403;
