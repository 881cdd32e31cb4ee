/**
 * What an error of a server means. The folder of each server has one function `errorClassOf`, which decides it.
 * - `again`: the request has collided with another one, and can be repeated at once.
 * - `refused`: the server works, but does not do this request. The connection stays.
 * - `away`: the connection is of no use any more, and the outcome of the request is unknown.
 */
export type ErrorClass = "again" | "refused" | "unreachable";
