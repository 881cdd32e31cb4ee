export enum Word {
  greeting = "Hello",
}
