// Creating a format is slow, and each message needs one.
const time = new Intl.DateTimeFormat([], { timeStyle: "short" });
const dateAndTime = new Intl.DateTimeFormat([], { dateStyle: "medium", timeStyle: "short" });

/** The time of day, with the date unless that is today. */
export function formatTime(ms: number): string {
  const isToday = new Date(ms).toDateString() === new Date().toDateString();
  return (isToday ? time : dateAndTime).format(ms);
}
