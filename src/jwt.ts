/** JSON Web Tokens, for the `auth` of a socket. Needs the package `jose`. */

export type { JwtAlgorithm } from "./auth/jwt/algorithms.js";
export type { JwtOptions, JwtSurroundings, PublicKey } from "./auth/jwt/options.js";
export { jwt, type SystemJwtOptions } from "./system/jwt.js";
