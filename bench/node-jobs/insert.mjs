// The bulk insert that the loop and the workers call.
import pg from 'pg';

export const database = new pg.Pool({ connectionString: process.env.POSTGRES_URL, max: 1 });

export async function insert(rows) {
  const columns = ['id', 'email', 'name', 'cents'].map((name) => rows.map((row) => row[name]));
  await database.query(
    'insert into customers select * from unnest($1::int[], $2::text[], $3::text[], $4::int[])',
    columns,
  );
}
