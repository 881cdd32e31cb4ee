/** Measures the load of this process. The simulator replaces it. */
export interface ProcessLoad {
  /**
   * Share of time that the event loop was busy since the last measurement, from 0 to 1. MAY repeat a recent
   * measurement.
   */
  eventLoop(): number;
  rssBytes(): number;
}
