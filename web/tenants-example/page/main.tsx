// Shows the login, or the tenants of the user who is logged in.

import { createClient } from "@streamld/client";
import { createRoot } from "react-dom/client";
import { api, demoUsers, isLoggedIn, logIn, logOut } from "./api.js";
import { Button } from "./button.js";
import { Tenants } from "./tenants.js";

interface Account {
  user: string;
  gatewayUrl: string;
}

const root = createRoot(document.querySelector("main") as HTMLElement);
const showError = (error: Error) => root.render(<p role="alert">{error.message}</p>);

// The Back button can restore this page as it was, even after a logout or another user's login.
addEventListener("pagehide", () => document.body.replaceChildren());
addEventListener("pageshow", (event) => event.persisted && location.reload());

if (isLoggedIn()) api<Account>("GET", ["account"]).then(showAccount, showError);
else showLogin();

function showLogin(warning?: string) {
  root.render(
    <section className="login">
      <h1>Log in</h1>
      {warning && <p role="alert">{warning}</p>}
      <p>This demo has no passwords. Open a second tab to log in as another user.</p>
      {demoUsers.map((user) => (
        <Button key={user} onClick={() => logIn(user).catch(showError)}>
          {user}
        </Button>
      ))}
    </section>,
  );
}

function showAccount({ user, gatewayUrl }: Account) {
  const authorize = (names: string[]) => api<string>("POST", ["token"], { names });
  const client = createClient({ url: gatewayUrl, authorize });

  function leave() {
    client.close();
    root.render(<p role="status">Logging out…</p>);
    logOut().then(
      () => showLogin(),
      (error) => showLogin(`This tab is logged out, but its session may remain. ${error.message}`),
    );
  }

  root.render(
    <>
      <header>
        <h1>Orders</h1>
        {user}
        <Button onClick={leave}>Log out</Button>
      </header>
      <Tenants client={client} user={user} />
    </>,
  );
}
