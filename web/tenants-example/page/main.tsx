// Shows the login, or the tenants of the user who is logged in.

import { createClient } from "@streamld/client";
import { createRoot } from "react-dom/client";
import { api, isLoggedIn, logIn, logOut } from "./api.js";
import { Members } from "./members.js";
import { Orders } from "./orders.js";

interface Account {
  user: string;
  memberships: { tenant: string; role: string }[];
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
      {["manager", "north-clerk", "south-clerk"].map((user) => (
        <button key={user} type="button" onClick={() => logIn(user).catch(showError)}>
          {user}
        </button>
      ))}
    </section>,
  );
}

function showAccount({ user, memberships, gatewayUrl }: Account) {
  const client = createClient({ url: gatewayUrl, token: () => api<string>("POST", ["token"]) });
  const tenants = memberships.map(({ tenant }) => tenant);
  root.render(
    <>
      <header>
        <h1>Orders</h1>
        {user}
        <button type="button" onClick={logOut}>
          Log out
        </button>
      </header>
      {tenants.length === 0 && <p>You are not a member of any tenant.</p>}
      {memberships.map(({ tenant, role }) => (
        <section key={tenant} aria-label={tenant}>
          <h2>{tenant}</h2>
          <Orders client={client} tenant={tenant} others={tenants.filter((t) => t !== tenant)} />
          {role === "admin" && <Members client={client} tenant={tenant} />}
        </section>
      ))}
    </>,
  );
}
