// One tenant's members, whom an admin can remove.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { useState } from "react";
import { api } from "./api.js";
import { Table } from "./table.js";

interface Member {
  user_id: string;
  role: string;
}

export function Members({ client, tenant }: { client: CollectionClient; tenant: string }) {
  const members = useCollection<Member>(streamName("members.{tenant}", { tenant }), { client });
  const [rejection, setRejection] = useState<Error>();

  function remove(member: Member, key: string) {
    setRejection(undefined);
    const write = () => api("DELETE", ["tenants", tenant, "members", member.user_id]);
    members.remove(key, { write }).catch(setRejection);
  }

  return (
    <Table title="Members" view={members} rejection={rejection}>
      {(member, key) => (
        <>
          <th scope="row">{member.user_id}</th>
          <td>
            {member.role === "admin" ? (
              "Admin"
            ) : (
              <button type="button" onClick={() => remove(member, key)}>
                Remove
              </button>
            )}
          </td>
        </>
      )}
    </Table>
  );
}
