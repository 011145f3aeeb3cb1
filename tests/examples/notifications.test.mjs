// engines: sqlite
// builds: release
// tools: chromium
//
// Runs docs/guides/notifications.md, and uses its page in Chromium.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { shows } from "../support/web_page.mjs";
import { openGuideWithFiles } from "./support/guide_with_files.mjs";

const path = "docs/guides/notifications.md";

describe("the guide to notifications", () => {
  const open = sharedBrowser();
  const showsInbox = (page, ...texts) => shows(page, "[role=status], li", ...texts);

  it("keeps the unread state of a user's devices equal until the user is revoked", async (t) => {
    const guide = await openGuideWithFiles(t, path, "notifications");
    await guide.run({ until: "Withdraw a notification" });
    await guide.listening(3000);
    const printUrl = namedBlock(path, "page-url").replace("http://127.0.0.1:3000", guide.url(3000));
    const visit = async (user) => open(t, (await guide.shell(printUrl.replaceAll("alice", user))).trim());
    const [laptop, phone, bob] = [await visit("alice"), await visit("alice"), await visit("bob@example.org")];
    await showsInbox(phone, "2 unread", "Please review", "The build passed");

    await laptop.getByRole("button", { name: "The build passed" }).click();
    await showsInbox(phone, "1 unread", "Please review", "The build passed");
    await laptop.reload();
    await guide.run();
    for (const page of [laptop, phone]) await showsInbox(page, "0 unread", "The build passed");

    await guide.shell("streamld publish revocations '{}' --key alice");
    for (const page of [laptop, phone]) await showsInbox(page, "Logged out");
    await guide.shell("streamld publish user.alice.inbox 1 --close");
    const errors = await guide.shell("node notify.mjs 10 '<b>Hello</b>' alice bob@example.org", { fails: true });
    assert.equal(errors, "user.alice.inbox /problems/stream-closed\n");
    await showsInbox(bob, "2 unread", "<b>Hello</b>", "The build passed");
  });
});
