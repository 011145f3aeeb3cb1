// One tenant's members, whom an admin can add and remove.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { useState } from "react";
import { api, demoUsers } from "./api.js";
import { Button } from "./button.js";
import { Table } from "./table.js";

interface Member {
  user_id: string;
  role: string;
}

export function Members({ client, tenant }: { client: CollectionClient; tenant: string }) {
  const members = useCollection<Member>(streamName("members.{tenant}", { tenant }), { client });
  const [rejection, setRejection] = useState<Error>();
  const memberIds = [...members.rows.values()].map((member) => member.user_id);
  const candidates = members.isReady ? demoUsers.filter((user) => !memberIds.includes(user)) : [];

  function add(user: string) {
    setRejection(undefined);
    api("PUT", ["tenants", tenant, "members", user]).catch(setRejection);
  }

  function remove(member: Member, key: string) {
    setRejection(undefined);
    const write = () => api("DELETE", ["tenants", tenant, "members", member.user_id]);
    members.remove(key, { write }).catch(setRejection);
  }

  return (
    <>
      <Table title="Members" view={members} rejection={rejection}>
        {(member, key) => (
          <>
            <th scope="row">{member.user_id}</th>
            <td>
              {member.role === "admin" ? (
                "Admin"
              ) : (
                <Button onClick={() => remove(member, key)}>Remove</Button>
              )}
            </td>
          </>
        )}
      </Table>
      {candidates.map((user) => (
        <Button key={user} onClick={() => add(user)}>
          Add {user}
        </Button>
      ))}
    </>
  );
}
