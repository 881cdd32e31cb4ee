import { describe, test } from "vitest";
import { expectReaderKeepsPlace } from "../support/team-chat/scroll-position.js";
import { useTeamChat } from "../support/team-chat/team-chat.js";
import { browserNames, useBrowser } from "./browsers.js";

describe("the team chat", () => {
  const server = useTeamChat();

  describe.each(browserNames)("%s", (name) => {
    const browser = useBrowser(name);

    test("keeps the place of a reader who has scrolled back", async () => {
      const page = {
        goto: (url: string) => browser().get(url),
        evaluate: (expression: string) => browser().executeScript(`return ${expression}`),
      };
      await expectReaderKeepsPlace(page, server.port);
    });
  });
});
