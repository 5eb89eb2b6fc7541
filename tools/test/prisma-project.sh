#!/bin/sh
# prisma-project.sh FOLDER installs Prisma, and generates its clients as a user would.
# After a change of this file, give the folder a new name in needs.mjs, so that the machines of the tests create it again.
set -eu
folder=$1
rm -rf "$folder.new"
mkdir -p "$folder.new"
trap 'rm -rf "$folder.new"' EXIT
cd "$folder.new"
echo '{"type":"module"}' >package.json
cat >schema.prisma <<'END'
generator client {
  provider = "prisma-client"
  output   = "generated"
}
// Projects from the time of Prisma 6 have this generator, which writes to node_modules/.prisma.
generator older {
  provider = "prisma-client-js"
}
datasource db {
  provider = "postgresql"
}
model Customer {
  id     Int    @id
  tenant String
}
END
# The install script and the command would download the engine for migrations, which a client does not use.
npm install --no-audit --no-fund --ignore-scripts prisma@7.11.0 @prisma/client@7.11.0 @prisma/adapter-pg@7.10.1
CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/bin/false npx prisma generate
chmod -R a+rX .
mv "$folder.new" "$folder"
