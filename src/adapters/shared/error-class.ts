/**
 * The class of a server's error. The folder of each server has one function `errorClassOf`, which decides it.
 * - `again`: the request has collided with another one, and can be retried at once.
 * - `refused`: the server works, but does not do this request. The connection stays.
 * - `unreachable`: the connection is of no use any more, and the outcome of the request is unknown.
 */
export type ErrorClass = "again" | "refused" | "unreachable";
