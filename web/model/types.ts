// The form of the model's description.

/** JSON Schema. Keywords that are not named here reach the schemas alone. */
export interface Schema {
  $ref?: string;
  type?: string | string[];
  const?: string | boolean;
  enum?: string[];
  oneOf?: Schema[];
  items?: Schema;
  minimum?: number;
  [keyword: string]: unknown;
}

export interface WireRecord {
  type: string;
  typeMayBeIri?: boolean;
  /** A term, or a term with the value that it has here. Of two with one name the later holds. */
  members: (string | [string, Schema])[];
  required?: string[];
  /** All members of at least one of these lists are there too. */
  either?: string[][];
  /** The gateway refuses members that it does not know. */
  fromClient?: boolean;
}
