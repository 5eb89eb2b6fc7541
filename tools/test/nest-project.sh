#!/bin/sh
# nest-project.sh FOLDER creates a new project with the Nest CLI, as a user would, and adds the packages of the examples and guides.
# After a change of the packages, give the folder a new name in needs.mjs, so that the machines of the tests create it again.
set -eu
folder=$1
rm -rf "$folder.new"
mkdir -p "$folder.new"
trap 'rm -rf "$folder.new"' EXIT
cd "$folder.new"
npx --yes @nestjs/cli@12.1.0 new app --package-manager npm --skip-git --skip-install </dev/null
cd app
npm install --no-audit --no-fund @nestjs/config@12.1.2 sharp@0.35.6 \
  @nestjs/typeorm@12.0.4 typeorm@1.1.4 pg@8.23.1 class-transformer@0.5.1 csv-parse@7.0.3
chmod -R a+rX .
mv "$folder.new/app" "$folder"
