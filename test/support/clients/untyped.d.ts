/** The client of 2022 has no types. Its interface is the same for the tests. */
declare module "phoenix16" {
  export * from "phoenix";
}
