/** The application to which the test adds the files of the manual. */
import { readFile } from "node:fs/promises";
import { Controller, Module, Post } from "@nestjs/common";
import { RealtimeService } from "./realtime.service.js";

@Controller("orders")
class OrdersController {
  constructor(private readonly realtime: RealtimeService) {}

  @Post()
  create(): void {
    this.realtime.endpoint.broadcast("chat:lobby", "said", { body: "a new order" });
  }
}

/** Nest waits for this provider, as for a database, so `listen` is called after the import has ended. */
const settings = { provide: "settings", useFactory: () => readFile("package.json", "utf8") };

@Module({ controllers: [OrdersController], providers: [RealtimeService, settings] })
export class AppModule {}
