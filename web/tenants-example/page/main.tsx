// Shows the login, or the tenants of the user who is logged in.

import { createClient } from "@streamld/client";
import { createRoot } from "react-dom/client";
import { api, demoUsers, isLoggedIn, logIn, logOut } from "./api.js";
import { Tenants } from "./tenants.js";

interface Account {
  user: string;
  gatewayUrl: string;
}

const root = createRoot(document.querySelector("main") as HTMLElement);
const showError = (error: Error) => root.render(<p role="alert">{error.message}</p>);

if (isLoggedIn()) api<Account>("GET", ["account"]).then(showAccount, showError);
else showLogin();

function showLogin() {
  root.render(
    <section className="login">
      <h1>Log in</h1>
      <p>This demo has no passwords. Open a second tab to log in as another user.</p>
      {demoUsers.map((user) => (
        <button key={user} type="button" onClick={() => logIn(user).catch(showError)}>
          {user}
        </button>
      ))}
    </section>,
  );
}

function showAccount({ user, gatewayUrl }: Account) {
  const authorize = (names: string[]) => api<string>("POST", ["token"], { names });
  const client = createClient({ url: gatewayUrl, authorize });
  root.render(
    <>
      <header>
        <h1>Orders</h1>
        {user}
        <button type="button" onClick={logOut}>
          Log out
        </button>
      </header>
      <Tenants client={client} user={user} />
    </>,
  );
}
