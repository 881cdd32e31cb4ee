/** JSON Web Tokens, for the `auth` of a socket. Needs the package `jose`. */

export type { JwtAlgorithm } from "./auth/jwt/algorithms.js";
export type { JwtSurroundings } from "./auth/jwt/surroundings.js";
export type { JwtOptions, PublicKey } from "./options/jwt-options.js";
export { jwt, type SystemJwtOptions } from "./system/jwt.js";
