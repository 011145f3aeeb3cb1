// Creates the tables, and inserts the sample rows that are missing.

import { type Sql, transaction } from "./database.ts";

async function setUp(sql: Sql) {
  await sql(`CREATE TABLE IF NOT EXISTS members (
    user_id TEXT NOT NULL,
    tenant_id TEXT NOT NULL,
    role TEXT NOT NULL,
    PRIMARY KEY (user_id, tenant_id)
  )`);
  await sql(`CREATE TABLE IF NOT EXISTS orders (
    id TEXT NOT NULL PRIMARY KEY,
    tenant_id TEXT NOT NULL,
    item TEXT NOT NULL,
    quantity INTEGER NOT NULL
  )`);
  await sql(`CREATE TABLE IF NOT EXISTS order_items (
    id TEXT NOT NULL PRIMARY KEY,
    order_id TEXT NOT NULL,
    product TEXT NOT NULL
  )`);
  await sql(`INSERT INTO members (user_id, tenant_id, role)
    VALUES ('manager', 'north', 'admin'), ('north-clerk', 'north', 'member'),
           ('manager', 'south', 'admin'), ('south-clerk', 'south', 'member')
    ON CONFLICT DO NOTHING`);
  await sql(`INSERT INTO orders (id, tenant_id, item, quantity)
    VALUES ('order-1', 'north', 'Tea', 2), ('order-2', 'north', 'Milk', 10),
           ('order-3', 'south', 'Coffee', 5), ('order-4', 'south', 'Sugar', 1)
    ON CONFLICT DO NOTHING`);
  await sql(`INSERT INTO order_items (id, order_id, product)
    VALUES ('item-1', 'order-1', 'Assam'), ('item-2', 'order-1', 'Sencha'),
           ('item-3', 'order-2', 'Oat'), ('item-4', 'order-3', 'Mocha'),
           ('item-5', 'order-4', 'Cane')
    ON CONFLICT DO NOTHING`);
}

await transaction(setUp).catch((error) => {
  console.error(`Cannot set up the database: ${error.message || error.code}`);
  process.exit(1);
});
